using System.Text.Json.Nodes;
using ActorBroker.FaultHarness;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Azure.Messaging.EventHubs.Producer;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Guarantees.Flows;

internal abstract class ServiceBusFlow(string name, string title, params string[] services)
    : Flow(name, title, FlowRoles.Store, ["amqp", "azure-administration", .. services])
{
    protected static readonly TimeSpan LockDuration = TimeSpan.FromSeconds(5);
    protected static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>Only sessions promise an order.</summary>
    protected override Promise Promise => Promise.AtLeastOnce;

    protected ServiceBusAdministrationClient Administration => new(Site.Entry.AzureConnectionString);

    protected virtual string ReceiverPath => Name;

    /// <summary>An attempt that has timed out may have created the entity.</summary>
    protected static async Task EnsureAsync(Task creation)
    {
        try
        {
            await creation;
        }
        catch (ServiceBusException error) when (error.Reason == ServiceBusFailureReason.MessagingEntityAlreadyExists)
        {
        }
    }

    protected override async Task WriteAsync(string body, CancellationToken cancellation)
    {
        var client = await ConnectAsync();
        await (await UseAsync(() => client.CreateSender(Name))).SendMessageAsync(new(body), cancellation);
    }

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        var receiver = await ReceiverAsync();
        foreach (var message in await receiver.ReceiveMessagesAsync(100, Backoff * 5, cancellation))
        {
            Recorder.Receive(BodyOf(message));
            await receiver.CompleteMessageAsync(message, cancellation);
        }
    }

    protected virtual string BodyOf(ServiceBusReceivedMessage message) => $"{message.Body}";

    protected async Task<ServiceBusReceiver> ReceiverAsync()
    {
        var client = await ConnectAsync();
        return await UseAsync(() => client.CreateReceiver(ReceiverPath));
    }

    private Task<ServiceBusClient> ConnectAsync() => UseAsync(() => new ServiceBusClient(
        Site.Entry.AzureConnectionString, new ServiceBusClientOptions { RetryOptions = { MaxRetries = 0, TryTimeout = RequestTimeout } }));
}

internal sealed class BusQueueFlow() : ServiceBusFlow("entity", "Service Bus queue with a TTL")
{
    public override string[] Topics => [$"queue.{Name}"];

    protected override Task CreateAsync(CancellationToken cancellation) => EnsureAsync(Administration.CreateQueueAsync(
        new CreateQueueOptions(Name) { LockDuration = LockDuration, DefaultMessageTimeToLive = Lifetime, AutoDeleteOnIdle = Lifetime },
        cancellation));

    protected override async Task<long?> CountAsync(CancellationToken cancellation) =>
        (await (await ReceiverAsync()).PeekMessagesAsync(100, 0, cancellation)).Count;
}

internal sealed class SubscriptionFlow() : ServiceBusFlow("events", "Service Bus subscription")
{
    private string[] topics = [];

    public override string[] Topics => topics;

    protected override string ReceiverPath => $"{Name}/Subscriptions/all";

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await EnsureAsync(Administration.CreateTopicAsync(Name, cancellation));
        await EnsureAsync(Administration.CreateSubscriptionAsync(
            new CreateSubscriptionOptions(Name, "all") { LockDuration = LockDuration }, cancellation));
        await Eventually.Holds(async () =>
        {
            var all = (await Site.Admin.ListTopicsAsync(cancellation: cancellation)).Select(topic => topic.Name);
            topics = [.. all.Where(topic => topic.StartsWith($"queue.{Name}", StringComparison.Ordinal)).OrderBy(topic => topic.Length)];
            return topics.Length == 2;
        });
    }
}

internal sealed class EventGridFlow() : ServiceBusFlow("grid", "Event Grid subscription", "event-grid")
{
    private string[] topics = [];

    public override string[] Topics => topics;

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await EnsureAsync(Administration.CreateQueueAsync(new CreateQueueOptions(Name) { LockDuration = LockDuration }, cancellation));
        object[] entries = [new { topic = Name, inputSchema = "CustomEventSchema" },
            new { topic = Name, subscription = "all", serviceBus = Name }];
        await Site.CallAsync("POST", $"{Site.Entry.AmqpManagementAddress}api/event-grid", entries, cancellation);
        var all = (await Site.Admin.ListTopicsAsync(cancellation: cancellation)).Select(topic => topic.Name);
        topics = [.. all.Where(topic => topic.StartsWith($"queue.{Name}.", StringComparison.Ordinal)).OrderBy(topic => topic.Length)];
        topics = topics.Length == 2
            ? [.. topics, $"queue.{Name}"] : throw new InvalidOperationException("The entities have no topics yet.");
    }

    protected override Task WriteAsync(string body, CancellationToken cancellation) =>
        Site.CallAsync("POST", $"{Site.Entry.EventGridAddress}{Name}/api/events", new[] { new { body } }, cancellation);

    protected override string BodyOf(ServiceBusReceivedMessage message) => $"{JsonNode.Parse(message.Body)!["body"]}";
}

internal sealed class HubProducerFlow() : Flow("hub_producer", "Event Hubs producer", FlowRoles.Writer, "amqp")
{
    protected override async Task WriteAsync(string body, CancellationToken cancellation)
    {
        var options = new EventHubProducerClientOptions { RetryOptions = { MaximumRetries = 0, TryTimeout = RequestTimeout } };
        var producer = await UseAsync(() => new EventHubProducerClient(Site.Entry.AzureConnectionString, Name, options));
        await producer.SendAsync([new EventData(body)], new SendEventOptions { PartitionId = $"{Partition}" }, cancellation);
    }
}

/// <summary>Continues after the offset of the last event, as a processor does with its checkpoint.</summary>
internal sealed class HubReaderFlow() : Flow("hub_reader", "Event Hubs reader", FlowRoles.Reader, "amqp")
{
    private readonly Dictionary<int, EventPosition> checkpoints = [];

    protected override Promise Promise => OnceInOrder;

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        try
        {
            for (var index = 0; index <= Partition; index++)
            {
                await ReadPartitionAsync(index, cancellation);
            }
        }
        catch (ArgumentException error)
        {
            throw new ReaderStoppedException(error.Message);
        }
    }

    private async Task ReadPartitionAsync(int index, CancellationToken cancellation)
    {
        var options = new PartitionReceiverOptions { RetryOptions = { MaximumRetries = 0, TryTimeout = RequestTimeout } };
        var start = checkpoints.GetValueOrDefault(index, EventPosition.Earliest);
        var receiver = await UseAsync(
            () => new PartitionReceiver("$Default", $"{index}", start, Site.Entry.AzureConnectionString, Name, options), key: $"{index}");
        foreach (var read in await receiver.ReceiveBatchAsync(100, Backoff, cancellation))
        {
            Recorder.Receive($"{read.EventBody}");
            checkpoints[index] = EventPosition.FromOffset(read.OffsetString, isInclusive: false);
        }
    }
}
