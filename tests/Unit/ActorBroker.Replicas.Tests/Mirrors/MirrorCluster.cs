using System.Text;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Tests.Streams;

namespace ActorBroker.Replicas.Tests.Mirrors;

/// <summary>A replicated mirror partition. The test plays the controller and the cluster link.</summary>
internal sealed class MirrorCluster : IAsyncDisposable
{
    public const int SourceEpoch = 900;

    private static readonly ClusterLink Link = new(Guid.NewGuid(), "east", new ClusterLinkSettings("source:9092", ".*"), "source");

    private readonly TopicId topic;
    private MirrorPartition partition = MirrorPartition.Initial;

    private MirrorCluster(ReplicaCluster nodes) => (Nodes, topic) = (nodes, nodes[1].Partition.TopicId);

    public ReplicaCluster Nodes { get; }

    public Partition Leader => Nodes[Nodes.State.Leader.Value].Partition;

    public LeaderEpoch Epoch => Nodes.State.LeaderEpoch;

    public static async Task<MirrorCluster> Start(int nodes, params (string Name, string Value)[] configs)
    {
        var cluster = new MirrorCluster(new ReplicaCluster(nodes, null, configs));
        cluster.Nodes.Change(new ClusterLinkSet(Link));
        await cluster.Enter(MirrorState.Mirroring);
        return cluster;
    }

    /// <summary>Builds a batch of the source. The first letter of each value is its key.</summary>
    public static byte[] Batch(long offset, params string[] values) => Batch(new BatchProperties { BaseOffset = offset }, values);

    public static byte[] Batch(BatchProperties properties, params string[] values)
    {
        using var builder = new RecordBatchBuilder(properties with { LeaderEpoch = SourceEpoch });
        foreach (var value in values)
        {
            builder.Append(1000 + (10 * properties.BaseOffset), Encoding.UTF8.GetBytes(value[..1]), Encoding.UTF8.GetBytes(value));
        }

        return builder.BuildArray();
    }

    /// <summary>Builds a producer's first batch of an epoch.</summary>
    public static byte[] Produced(long offset, long producer, short epoch = 0, bool transactional = false) => Batch(
        new BatchProperties
        {
            BaseOffset = offset, ProducerId = producer, ProducerEpoch = epoch, BaseSequence = 0, IsTransactional = transactional,
        },
        "value");

    public Task Enter(MirrorState state)
    {
        partition = state == MirrorState.Sealing ? partition with { SealEpoch = Epoch.Value + 1 } : partition;
        Nodes.Change(
            new MirrorTopicSet(topic, Link.Id, "t", TopicId.Zero, state, IsFailover: false),
            new MirrorPartitionSet(topic, 0, partition),
            new PartitionChanged(topic, 0, Leader: Nodes.State.Leader));
        return HasLeader();
    }

    public Task Truncate(long offset)
    {
        partition = partition with { TruncateTo = offset, TruncateEpoch = Epoch.Value + 1 };
        return Enter(MirrorState.Mirroring);
    }

    public async Task Promote()
    {
        await Enter(MirrorState.Sealing);
        var seal = await Leader.SealMirrorAsync(Epoch);
        Assert.Equal(ReplicaError.None, seal.Error);
        partition = partition with { SwitchOffset = seal.SwitchOffset.Value, AbortedTransactions = seal.AbortedTransactions };
        await Enter(MirrorState.Stopped);
    }

    public Task Elect(int node)
    {
        Nodes.Elect(node);
        return HasLeader();
    }

    public async Task RestartAndElect(int node)
    {
        await Nodes.Kill(node);
        Nodes.Start(node);
        await Elect(node);
    }

    public Task<MirrorOutcome> TryAppend(long fetchOffset, params byte[][] batches) =>
        Leader.AppendMirroredAsync(batches.SelectMany(batch => batch).ToArray(), new Offset(fetchOffset), Epoch)
            .WaitAsync(TimeSpan.FromSeconds(60));

    public async Task Append(params byte[][] batches)
    {
        var outcome = await TryAppend(Leader.LogEndOffset.Value, batches);
        Assert.Equal(new MirrorOutcome(ReplicaError.None, Leader.LogEndOffset), outcome);
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    private Task HasLeader() => Eventually.Holds(() => Leader.LeaderEpoch == Epoch && Leader.IsServing);
}
