using System.Net;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Idempotent producers at full speed on raw sockets, without our client. Half use acks=1, and half acks=all. A message is a batch, and
/// a lane is a producer's partition.
/// </summary>
internal sealed class PipelinedWorkload(Nodes nodes, Random random) : Workload(Topic)
{
    public const string Topic = "pipelined";
    public const int Partitions = 6;

    private const int Producers = 4;

    private readonly IPEndPoint address = IPEndPoint.Parse(nodes.Bootstrap);
    private readonly TaskCompletionSource stopped = new();
    private volatile bool isAudited;

    protected override Promise Promise => new() { StoresOnce = true, Order = Order.Sent, HasReceivers = false };

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => Enumerable.Range(0, Producers * Partitions);

    public override Task CreateAsync()
    {
        Dictionary<string, string> settings = new() { ["segment.bytes"] = "4194304", ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };
        BrokerCalls.CreateTopic(address, Topic, Partitions, settings);
        return Task.CompletedTask;
    }

    public override async Task RunAsync(CancellationToken stop)
    {
        var producers = Enumerable.Range(0, Producers).Select(id => new PipelinedProducer(id, address, History, random.Next())).ToList();
        await Task.WhenAll(producers.Select(producer =>
            Task.Factory.StartNew(
                () => producer.Run(() => isAudited, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        stopped.SetResult();
    }

    /// <summary>Stops the producers first, because the reader could not catch up with them.</summary>
    public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync()
    {
        isAudited = true;
        await stopped.Task;
        using var connection = new WireConnection(address, 60_000);
        return [.. Enumerable.Range(0, Partitions).SelectMany(partition =>
            ReadBatches(BrokerCalls.ReadToEnd(connection, Topic, partition, 0), partition, OnAudited))];
    }

    /// <summary>A record that is changed, misplaced or missing from its batch gets an id that no producer has sent.</summary>
    public static IEnumerable<(string Id, long? Offset)> ReadBatches(IEnumerable<(long, byte[])> records, int partition, Action? onBatch)
    {
        var expected = new Queue<byte[]>();
        foreach (var (index, (offset, value)) in records.Index())
        {
            if (expected.Count == 0 && PipelinedProducer.BatchOf(value, partition) is { } id)
            {
                expected = new(PipelinedProducer.ValuesOf(id));
                onBatch?.Invoke();
                yield return (id, offset);
            }

            if (offset != index || !expected.TryDequeue(out var sent) || !sent.AsSpan().SequenceEqual(value))
            {
                expected.Clear();
                yield return ($"the record at offset {offset} of partition {partition}", offset);
            }
        }

        if (expected.Count > 0)
        {
            yield return ($"a part of a batch at the end of partition {partition}", null);
        }
    }
}
