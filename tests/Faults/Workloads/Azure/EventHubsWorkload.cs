using System.Collections.Concurrent;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Producer;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Event Hubs producers, and readers that own their partitions. A batch must be stored whole or not at all.
/// </summary>
/// <param name="readerNode">The node through which all producers' one shared partition is read; 0 for a partition for each node.</param>
internal sealed class EventHubsWorkload(SecuredCluster cluster, int batchSize = 1, int readerNode = 0)
    : TopicWorkload(cluster, readerNode == 0 ? "event-hubs" : $"event-hubs-{readerNode}")
{
    private static readonly EventHubsRetryOptions NoRetries = new() { MaximumRetries = 0, TryTimeout = RequestTimeout };

    private readonly SecuredCluster secured = cluster;
    private readonly ConcurrentQueue<string[]> batches = [];

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Acknowledged };

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) =>
        readerNode == 0 || available.Contains(readerNode) ? base.LanesOf(available) : [];

    public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync()
    {
        List<(string Id, long? Offset)> stored = [.. (await base.ReadStoredAsync())!];
        var ids = stored.Select(static record => record.Id).ToHashSet();
        History.ExpectNone(batches.Where(batch => batch.Any(ids.Contains)).SelectMany(batch => batch.Where(id => !ids.Contains(id))),
            "events are missing from their stored batches");
        return stored;
    }

    protected override bool IsPermanent(Exception error) => BusWorkload.IsPermanentForAzure(error);

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var producer = new EventHubProducerClient(
            secured.AzureConnectionOf(node), Name, new EventHubProducerClientOptions { RetryOptions = NoRetries });
        var options = new SendEventOptions { PartitionId = $"{(readerNode == 0 ? node : readerNode) - 1}" };
        await SendBatchesAsync(node, batchSize, SendBatchAsync, stop);

        Task SendBatchAsync(string[] ids)
        {
            batches.Enqueue(ids);
            return producer.SendAsync(ids.Select(static id => new EventData(id)), options, stop);
        }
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
            History.Expect(read.Data.SequenceNumber == NextOffsets[index], $"partition {index} skipped event {NextOffsets[index]}");
            History.Deliver(read.Data.EventBody.ToString());
            NextOffsets[index] = read.Data.SequenceNumber + 1;
        }
    }
}
