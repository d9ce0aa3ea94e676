using System.Collections.Concurrent;
using System.Net;
using ActorBroker.Client;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests.Reading;

/// <summary>One node with a tiered topic. A segment holds ten records, and a chunk two.</summary>
public abstract class RemoteReadTestBase : IAsyncLifetime
{
    protected const string Topic = "orders";

    private protected TieredCluster Cluster { get; private set; } = null!;

    /// <summary>Gets the keys of the store's successful reads.</summary>
    protected ConcurrentQueue<string> Reads { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    protected static long[] OffsetsOf(FetchResponse.PartitionData data) =>
        [.. TestBatch.Parse(data.Records!.ToArray()).Select(static record => record.Offset)];

    /// <summary>Returns a fetch of partitions 0, 1 and so on, at one offset each.</summary>
    protected static FetchRequest FetchOf(params long[] offsets) => new()
    {
        Topics =
        [
            new()
            {
                Topic = Topic,
                Partitions =
                [
                    .. offsets.Select(static (offset, index) =>
                        new FetchRequest.FetchPartition { Partition = index, FetchOffset = offset, PartitionMaxBytes = 1 << 20 }),
                ],
            },
        ],
    };

    protected async Task StartAsync(int records, int partitions = 1, params (string Name, string Value)[] settings)
    {
        Cluster = await TieredCluster.StartAsync(configure: options =>
        {
            options.Config("tiering.fetch-max-wait", "50s");
            Array.ForEach(settings, setting => options.Config(setting.Name, setting.Value));
        });
        Cluster.Store.After = (access, key, _) =>
        {
            if (access == StoreAccess.Read)
            {
                Reads.Enqueue(key);
            }

            return Task.CompletedTask;
        };
        await Cluster.CreateTopicAsync(Topic, partitions, ("retention.ms", "-1"), ("segment.ms", $"{long.MaxValue}"));
        await Task.WhenAll(Enumerable.Range(0, partitions).Select(partition =>
            WriteAsync(records, static (record, _) => record, partition)));
    }

    /// <summary>Writes the first records of a partition, and waits until the full segments have left the disk.</summary>
    protected async Task WriteAsync(int count, Func<ProducerRecord, int, ProducerRecord> change, int partition = 0)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = Cluster.Kafka.BootstrapServers });
        for (var index = 0; index < count; index++)
        {
            await producer.ProduceAsync(change(new(Topic, null, TieredCluster.ValueOf(index)) { Partition = partition }, index));
        }

        await WhenRemoteAsync((count - 1) / 10 * 10, partition);
    }

    protected Partition? Replica(int partition = 0) => Cluster.Kafka.Nodes[0].Parts!.Broker.Partitions.Find(Topic, partition);

    protected Task WhenRemoteAsync(long end, int partition = 0) =>
        Eventually.Holds(() => Replica(partition) is { IsServing: true, Log.View: { } view } && view.LocalStartOffset.Value >= end);

    protected WireConnection Connect() => new(new IPEndPoint(IPAddress.Loopback, Cluster.Kafka.Nodes[0].Port), timeoutMs: 60_000);

    protected List<FetchResponse.PartitionData> Fetch(FetchRequest request, short version = 12)
    {
        using var connection = Connect();
        return connection.Call<FetchResponse>(request, version).Responses[0].Partitions;
    }

    protected FetchResponse.PartitionData Fetch(long offset) => Fetch(FetchOf(offset))[0];

    /// <summary>Makes the store's reads hang until the result is completed.</summary>
    protected TaskCompletionSource HoldReads()
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Cluster.Store.Before = (access, _, token) => access == StoreAccess.Read ? held.Task.WaitAsync(token) : Task.CompletedTask;
        return held;
    }

    protected Task DeleteRecordsAsync(long before) => Replica()!.DeleteRecordsAsync(new(before));
}
