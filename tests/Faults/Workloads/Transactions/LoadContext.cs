using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What all clients of one load with transactions share.</summary>
/// <param name="isLight">Whether the clients leave most of the CPU to other workloads, and do not delay their steps.</param>
internal sealed class LoadContext(Workload workload, ProcessCluster cluster, TransactionTopics topics, bool isLight)
    : LoadNotes(workload, cluster)
{
    private static readonly CompressionCodec[] Codecs = [CompressionCodec.None, CompressionCodec.None, CompressionCodec.Gzip, CompressionCodec.Lz4, CompressionCodec.Zstd];

    public int Writers => WritersOf(isLight);

    /// <summary>Gets the longest delay between a writer's transactions, and between a group's commits.</summary>
    public int MaxDelayMs => isLight ? 2_000 : 60;

    public override TransactionTopics Topics => topics;

    public override TransactionTrace History { get; } = new([.. topics.All.Select(static partition => partition.ToString())]);

    public static int WritersOf(bool isLight) => isLight ? 2 : 4;

    /// <summary>Settings of one producer: others for each, so that timeouts, batches and retries meet faults in many ways.</summary>
    public ProducerOptions ProducerOptions(string transactionalId, Random random) => new()
    {
        BootstrapServers = Cluster.Client.Bootstrap,
        Security = Cluster.Client.Security,
        ClientId = transactionalId,
        TransactionalId = transactionalId,
        TransactionTimeoutMs = Choose(random, 5_000, 20_000, 60_000),
        LingerMs = random.Next(10),
        BatchSizeBytes = Choose(random, 200, 2_000, 16_384),
        Compression = Choose(random, Codecs),
        RequestTimeoutMs = Choose(random, 2_000, 5_000, isLight ? 3_000 : 30_000),
        RetryBackoffMs = Choose(random, 20, 100),
        AllowAutoCreateTopics = false,
    };

    /// <summary>Settings of one consumer, likewise.</summary>
    public ConsumerOptions ConsumerOptions(string name, bool readsCommitted, Random random, string? groupId = null, PartitionAssignor assignor = PartitionAssignor.Range) => new()
    {
        BootstrapServers = Cluster.Client.Bootstrap,
        Security = Cluster.Client.Security,
        ClientId = name,
        GroupId = groupId,
        GroupInstanceId = groupId is not null && random.Next(3) == 0 ? name : null, // then the next one takes over its partitions, or its group waits for it in vain
        Assignors = [assignor],
        AutoOffsetReset = groupId is null ? AutoOffsetReset.None : AutoOffsetReset.Earliest,
        EnableAutoCommit = false,
        ReadCommitted = readsCommitted,
        SessionTimeoutMs = 6_000,
        HeartbeatIntervalMs = Choose(random, isLight ? 1_000 : 300, 1_000),
        MaxPollIntervalMs = 15_000,
        FetchMaxWaitMs = Choose(random, isLight ? 500 : 50, 500),
        MaxPartitionFetchBytes = Choose(random, 1_000, 20_000, 1_048_576),
        RequestTimeoutMs = Choose(random, 2_000, 5_000, isLight ? 3_000 : 30_000),
        AllowAutoCreateTopics = false,
    };
}
