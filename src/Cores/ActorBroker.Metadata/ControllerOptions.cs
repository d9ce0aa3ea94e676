using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata;

/// <summary>The controller's rules that come from its configuration.</summary>
/// <param name="DefaultPartitions">Partitions of a topic that does not say (<c>num.partitions</c>).</param>
/// <param name="DefaultReplicationFactor">Replicas of a topic that does not say (<c>default.replication.factor</c>).</param>
/// <param name="TopicConfigProblem">Null when a topic setting is legal, else what is wrong with it. The value may be null.</param>
/// <param name="BrokerConfigProblem">The same for a broker setting changed at run time.</param>
public sealed record ControllerOptions(
    int DefaultPartitions,
    short DefaultReplicationFactor,
    Func<string, string?, string?> TopicConfigProblem,
    Func<string, string?, string?> BrokerConfigProblem)
{
    /// <summary>Most partitions that one request may create, over all its topics, so that a slip of the keyboard cannot exhaust the cluster. The number is Kafka's.</summary>
    public int MaxPartitionsPerRequest { get; init; } = 10_000;

    /// <summary>Null when a group may have all of these settings together, else what is wrong with them. The second ones are those that were made for all brokers.</summary>
    public Func<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>, string?> GroupConfigProblem { get; init; } = static (_, _) => null;

    /// <summary>Null when a broker may have all of these settings together, else what is wrong with them. The second ones are those that were made for all brokers.</summary>
    public Func<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>, string?> BrokerConfigsProblem { get; init; } = static (_, _) => null;

    /// <summary>Broker settings that each broker has for itself, so that there is none for all.</summary>
    public Func<string, bool> IsOfSingleBrokers { get; init; } = static _ => false;

    /// <summary>A topic setting's value while nobody has set it; lists are appended to it.</summary>
    public Func<string, string?> TopicConfigDefault { get; init; } = static _ => null;

    /// <summary>Topic settings that hold lists, which may be appended to and subtracted from.</summary>
    public Func<string, bool> IsListConfig { get; init; } = static name => name == "cleanup.policy";

    /// <summary>The cluster's id, which brokers that register must not contradict; null: not checked.</summary>
    public string? ClusterId { get; init; }

    /// <summary>How long a broker may be silent before it is fenced, milliseconds (<c>broker.session.timeout.ms</c>; the default is Kafka's).</summary>
    public int BrokerSessionTimeoutMs { get; init; } = 9_000;

    /// <summary>Whether eligible leader replicas are kept (KIP-966). Without them the last member of an ISR stays in it when it is fenced.</summary>
    public bool EligibleLeaderReplicas { get; init; } = true;

    /// <summary>The share of the partitions that prefer a broker which others may lead before balancing, percent (<c>leader.imbalance.per.broker.percentage</c>; the default is Kafka's).</summary>
    public int LeaderImbalancePerBrokerPercentage { get; init; } = 10;

    /// <summary>Most leaders that one round of balancing moves, so that clients are not all sent elsewhere at once. The number is Kafka's.</summary>
    public int MaxMovesOfRound { get; init; } = 1_000;

    /// <summary>For how long clients save up partitions that they may create or delete, milliseconds (<c>controller.quota.window.num</c> windows; the default is Kafka's).</summary>
    public long MutationBurstMs { get; init; } = 11_000;

    /// <summary>When a broker that comes and goes is not given leaders back.</summary>
    public FlappingRule Flapping { get; init; } = FlappingRule.Default;

    /// <summary>Gets the limits beyond which a broker's disk or clock is considered faulty.</summary>
    internal HealthOptions Health { get; init; } = new();

    /// <summary>Gets whether preferred leaders take over automatically (<c>auto.leader.rebalance.enable</c>).</summary>
    internal bool AutoLeaderRebalance { get; init; } = true;

    /// <summary>Gets whether this node's disk ignores case, so that topic names must differ by more than that.</summary>
    internal bool DiskIgnoresCase { get; init; }

    /// <summary>Gets whether a store for tiered storage is configured, so that the topic settings for it take effect.</summary>
    internal bool HasRemoteStore { get; init; }

    /// <summary>Gets the maximum number of segments in the catalog of tiered storage, which every node holds in memory.</summary>
    internal int MaxRemoteSegments { get; init; } = 1_000_000;

    /// <summary>Gets the services, whose state topics get an owner however they are created.</summary>
    internal Inventory Services { get; init; } = new([]);

    /// <summary>Gets what this node's settings leave to the cluster; null to always use <see cref="DefaultReplicationFactor"/>.</summary>
    internal ReplicationDefaults? Replication { get; init; }

    /// <summary>Gets whether a cluster that this controller creates gets the built-in defaults of a cluster.</summary>
    internal bool HasClusterProfile { get; init; }

    /// <summary>Gets whether a new cluster records that it has an audit log by default.</summary>
    internal bool HasDefaultAudit { get; init; }

    /// <summary>Gets whether a new cluster records that its deleted topics can be undeleted by default.</summary>
    internal bool HasDeletedRetention { get; init; }
}
