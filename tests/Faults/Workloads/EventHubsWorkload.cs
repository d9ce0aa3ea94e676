using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Producer;

namespace ActorBroker.FaultHarness;

/// <summary>Event Hubs producers, and readers that own their partitions.</summary>
internal sealed class EventHubsWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "event-hubs")
{
    private readonly SecuredCluster secured = cluster;

    private static readonly EventHubsRetryOptions NoRetries = new() { MaximumRetries = 0, TryTimeout = RequestTimeout };

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Acknowledged };

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var producer = new EventHubProducerClient(
            secured.AzureConnectionOf(node), Name, new EventHubProducerClientOptions { RetryOptions = NoRetries });
        var options = new SendEventOptions { PartitionId = $"{node - 1}" };
        await SendEachAsync(node, id => producer.SendAsync([new EventData(id)], options, stop), stop);
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var consumer = new EventHubConsumerClient(
            "drill", secured.AzureConnectionOf(node), Name, new EventHubConsumerClientOptions { RetryOptions = NoRetries });
        var index = node - 1;
        var start = NextOffsets[index] == 0
            ? EventPosition.Earliest
            : EventPosition.FromSequenceNumber(NextOffsets[index] - 1, isInclusive: false);
        await foreach (var read in consumer.ReadEventsFromPartitionAsync($"{index}", start, new ReadEventOptions { OwnerLevel = 1 }, stop))
        {
            History.Deliver(read.Data.EventBody.ToString());
            NextOffsets[index] = read.Data.SequenceNumber + 1;
        }
    }
}
