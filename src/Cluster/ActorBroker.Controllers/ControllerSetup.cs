using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Controllers;

/// <summary>What a controller works with.</summary>
/// <param name="Node">The node that it runs on; it has a journal replica.</param>
/// <param name="Journals">The path of each voter's <see cref="JournalReplicaActor"/>, this node's included; with the address for those on other nodes.</param>
/// <param name="Journal">This node's journal, for reading.</param>
/// <param name="Cluster">This node's image: a new controller replays only what comes after it (<see cref="KnownImageStore"/>).</param>
/// <param name="Core">Makes the rules for a new term: what a core remembers of brokers' sessions belongs to one term.</param>
public sealed record ControllerSetup(
    NodeId Node,
    ImmutableDictionary<NodeId, string> Journals,
    MetadataJournal Journal,
    ClusterState Cluster,
    Func<ControllerCore> Core,
    TimeProvider Time)
{
    /// <summary>The path of the journal replica on its own node.</summary>
    public const string JournalPath = "/user/node/journal";

    /// <summary>The quorum's tick.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Commands that the controller gives itself regularly; each is made when it is due.</summary>
    public ImmutableArray<(Func<ControllerCommand> Command, TimeSpan Interval)> Regularly { get; init; } = [];

    /// <summary>Commands that may wait for a decision or for its commit; further ones are refused.</summary>
    public int MaxWaiting { get; init; } = 10_000;

    /// <summary>Batches that may be on their way to a majority; further decisions gather for the next.</summary>
    public int MaxBatchesInFlight { get; init; } = 8;

    /// <summary>Decisions are gathered into a batch up to about this many events.</summary>
    public int MaxEventsOfBatch { get; init; } = 2_000;

    /// <summary>The longest pause before a controller that ended starts again. One that has served for longer begins with short ones.</summary>
    public TimeSpan RestartMaxPause { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Counts what the controller does.</summary>
    public ControllerMetrics Metrics { get; init; } = new();

    /// <summary>Gets the most bytes of metadata that one client request may write.</summary>
    internal int MaxRequestBytes { get; init; } = ClientCommands.MaxMetadataBytes;

    /// <summary>Gets the source of the current balancing settings.</summary>
    internal Func<BalancingOptions> Balancing { get; init; } = static () => new BalancingOptions();

    /// <summary>Gets the source of <see cref="UpdateFeatures.OtherNodes"/>; null on a standalone node.</summary>
    internal Func<IReadOnlyDictionary<NodeId, ImmutableArray<FeatureRange>>>? OtherNodes { get; init; }

    /// <summary>Gets the source of the current replicas. Without one, they stay those of <see cref="Journals"/>.</summary>
    internal Func<JournalPaths>? FindPaths { get; init; }

    internal JournalPaths Paths => FindPaths?.Invoke() ?? new(Journals, Journals);

    /// <summary>The setup of a quorum of one.</summary>
    public static ControllerSetup Alone(NodeId node, MetadataJournal journal, ClusterState cluster, Func<ControllerCore> core, TimeProvider time) =>
        new(node, ImmutableDictionary<NodeId, string>.Empty.Add(node, JournalPath), journal, cluster, core, time)
        {
            MaxRequestBytes = ClientCommands.MaxStandaloneMetadataBytes,
        };
}
