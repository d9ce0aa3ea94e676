using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.FaultHarness;

/// <summary>Senders to a Service Bus topic, and competing receivers of its subscription.</summary>
internal sealed class ServiceBusWorkload(SecuredCluster cluster) : NodeWorkload(cluster, "service-bus")
{
    private readonly SecuredCluster secured = cluster;

    private const string Subscription = "all";

    public override async Task CreateAsync()
    {
        var administration = new ServiceBusAdministrationClient(secured.AzureConnectionOf(1));
        await administration.CreateTopicAsync(Name);
        await administration.CreateSubscriptionAsync(
            new CreateSubscriptionOptions(Name, Subscription) { LockDuration = TimeSpan.FromSeconds(5), MaxDeliveryCount = 1000 });
    }

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var client = CreateClient(node);
        var sender = client.CreateSender(Name);
        await SendEachAsync(node, id => sender.SendMessageAsync(new(id), stop), stop);
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var client = CreateClient(node);
        var receiver = client.CreateReceiver(Name, Subscription);
        await foreach (var message in receiver.ReceiveMessagesAsync(stop))
        {
            History.Deliver(message.Body.ToString());
            await receiver.CompleteMessageAsync(message, stop);
        }
    }

    private ServiceBusClient CreateClient(int node) => new(
        secured.AzureConnectionOf(node), new ServiceBusClientOptions { RetryOptions = { MaxRetries = 0, TryTimeout = RequestTimeout } });
}
