using Azure.Messaging.EventHubs;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A workload of Service Bus clients. They do not retry, so the outcome of a failed operation is unknown.
/// </summary>
internal abstract class BusWorkload(SecuredCluster cluster, string name) : NodeWorkload(cluster, name)
{
    protected static readonly TimeSpan LockDuration = TimeSpan.FromSeconds(5);
    protected static readonly TimeSpan ReceiveWait = TimeSpan.FromSeconds(1);

    private readonly SecuredCluster secured = cluster;

    protected ServiceBusAdministrationClient Administration => new(secured.AzureConnectionOf(1));

    [Workloads("azure")]
    public static Workload[] Create(SecuredCluster cluster)
    {
        var pace = TimeSpan.FromMilliseconds(60);
        return
        [
            new BusQueueWorkload(cluster) { Pace = pace }, new BusTransactionWorkload(cluster) { Pace = 3 * pace },
            new BusSessionWorkload(cluster, isAtomic: true) { Pace = 2 * pace },
            new BusSessionWorkload(cluster, isAtomic: false) { Pace = 2 * pace },
            .. cluster.Nodes.Ids.Select(reader => new EventHubsWorkload(cluster, batchSize: 3, reader) { Pace = 3 * pace }),
        ];
    }

    public static bool IsPermanentForAzure(Exception error) =>
        error is UnauthorizedAccessException or ArgumentException or NotSupportedException
            or ServiceBusException { Reason: ServiceBusFailureReason.MessagingEntityNotFound }
            or EventHubsException { Reason: EventHubsException.FailureReason.ResourceNotFound };

    protected static CreateQueueOptions QueueOf(string name) => new(name) { LockDuration = LockDuration, MaxDeliveryCount = 1_000_000 };

    /// <summary>Returns whether the broker has marked a delivery as a possible repeat.</summary>
    protected static bool IsFlagged(ServiceBusReceivedMessage message) => message.GetRawAmqpMessage().Header.FirstAcquirer is false;

    protected override bool IsPermanent(Exception error) => IsPermanentForAzure(error);

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var client = Connect(node);
        var sender = client.CreateSender(Name);
        await SendEachAsync(node, id => SendMessageAsync(sender, id, stop), stop);
    }

    protected virtual Task SendMessageAsync(ServiceBusSender sender, string id, CancellationToken stop) =>
        sender.SendMessageAsync(new(id), stop);

    protected ServiceBusClient Connect(int node, bool spansEntities = false) => new(
        secured.AzureConnectionOf(node),
        new ServiceBusClientOptions
        {
            EnableCrossEntityTransactions = spansEntities,
            RetryOptions = { MaxRetries = 0, TryTimeout = RequestTimeout },
        });

    protected async Task<List<ServiceBusReceivedMessage>> PeekAllAsync(string path)
    {
        await using var client = new ServiceBusClient(secured.AzureConnectionOf(1));
        var receiver = client.CreateReceiver(path);
        List<ServiceBusReceivedMessage> messages = [];
        while (await receiver.PeekMessagesAsync(1000) is [_, ..] page)
        {
            messages.AddRange(page);
        }

        return messages;
    }
}
