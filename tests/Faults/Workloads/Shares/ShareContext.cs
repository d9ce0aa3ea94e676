using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What all clients of one load with share groups share.</summary>
internal sealed class ShareContext(Workload workload, ProcessCluster cluster, LoadTopics topics) : LoadNotes(workload, cluster)
{
    private static readonly CompressionCodec[] Codecs = [CompressionCodec.None, CompressionCodec.None, CompressionCodec.Lz4, CompressionCodec.Zstd];

    public override LoadTopics Topics => topics;

    public override ShareHistory History { get; } = new([.. topics.All.Select(static partition => partition.ToString())]);

    /// <summary>Settings of one producer: others for each, so that batches and retries meet faults in many ways.</summary>
    public ProducerOptions ProducerOptions(string name, Random random) => new()
    {
        BootstrapServers = Cluster.Client.Bootstrap,
        ClientId = name,
        LingerMs = random.Next(20),
        BatchSizeBytes = Choose(random, 200, 2_000, 16_384),
        Compression = Choose(random, Codecs),
        RequestTimeoutMs = Choose(random, 2_000, 5_000, 30_000),
        AllowAutoCreateTopics = false,
    };

    /// <summary>Settings of one member, likewise.</summary>
    public ShareConsumerOptions MemberOptions(string groupId, string name, Random random) => new()
    {
        BootstrapServers = Cluster.Client.Bootstrap,
        ClientId = name,
        GroupId = groupId,
        AcknowledgementMode = ShareAcknowledgementMode.Explicit,
        AcquireMode = Choose(random, ShareAcquireMode.BatchOptimized, ShareAcquireMode.RecordLimit),
        MaxPollRecords = Choose(random, 1, 10, 100, 500),
        FetchMaxWaitMs = Choose(random, 50, 500),
        FetchMaxBytes = Choose(random, 5_000, 100_000, 50_000_000),
        RequestTimeoutMs = Choose(random, 2_000, 5_000, 30_000),
        AllowAutoCreateTopics = false,
    };
}
