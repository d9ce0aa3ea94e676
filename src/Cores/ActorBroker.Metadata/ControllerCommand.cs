using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>Something asked of the controller. What was added after version 0.1.0 is <c>default</c> in commands of that version, whatever its initial value, and has to bear that.</summary>
public abstract record ControllerCommand
{
    /// <summary>Gets the header of a forwarded command; null on a standalone node and from earlier releases.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ForwardingHeader? Forwarding { get; init; }
}

/// <summary>A command that can create, change or delete a topic that has an owner.</summary>
internal interface ITopicCommand
{
    /// <summary>
    /// Gets whether the owners' protection applies. It is false for the node's own services, and in commands of earlier releases,
    /// which do not distinguish their services from clients.
    /// </summary>
    bool RespectsOwners { get; }
}

/// <summary>A topic to create.</summary>
/// <param name="Partitions">-1: the broker's default, or as many as there are assignments.</param>
/// <param name="ReplicationFactor">-1: the broker's default, or that of the assignments.</param>
/// <param name="Assignments">Replicas of each partition by index; empty: the controller places them.</param>
public sealed record NewTopic(
    string Name,
    TopicId Id,
    int Partitions,
    short ReplicationFactor,
    ImmutableSortedDictionary<int, ImmutableArray<NodeId>> Assignments,
    ImmutableSortedDictionary<string, string?> Configs);

/// <summary>Create topics, each for itself. With <paramref name="ValidateOnly"/> nothing is created.</summary>
public sealed record CreateTopics(ImmutableArray<NewTopic> Topics, bool ValidateOnly) : ControllerCommand, ITopicCommand
{
    /// <summary>Gets whether the sender may change quotas, and so may choose against whose limits a topic counts.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool MayAssignCreators { get; init; }

    /// <inheritdoc/>
    public bool RespectsOwners { get; init; } = true;

    /// <summary>Whose quota the partitions count for; null for nobody's.</summary>
    public MutatingClient? Client { get; init; }
}

/// <summary>A topic by its name, or by its id when the name is null.</summary>
public sealed record TopicReference(string? Name, TopicId TopicId);

public sealed record DeleteTopics(ImmutableArray<TopicReference> Topics) : ControllerCommand, ITopicCommand
{
    /// <summary>Gets the period in which the topics can be undeleted; null to destroy them.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal UndeleteWindow? Window { get; init; }

    /// <inheritdoc/>
    public bool RespectsOwners { get; init; } = true;

    /// <inheritdoc cref="CreateTopics.Client"/>
    public MutatingClient? Client { get; init; }
}

/// <summary>Grow a topic to <paramref name="Count"/> partitions in all.</summary>
/// <param name="Assignments">Replicas of each new partition in order; null: the controller places them.</param>
public sealed record MorePartitions(string Topic, int Count, ImmutableArray<ImmutableArray<NodeId>>? Assignments);

public sealed record CreatePartitions(ImmutableArray<MorePartitions> Topics, bool ValidateOnly) : ControllerCommand, ITopicCommand
{
    /// <inheritdoc/>
    public bool RespectsOwners { get; init; } = true;

    /// <inheritdoc cref="CreateTopics.Client"/>
    public MutatingClient? Client { get; init; }
}

/// <summary>What to do to one setting, with Kafka's numbers (KIP-339).</summary>
public enum ConfigOperation : sbyte
{
    Set = 0,
    Delete = 1,
    Append = 2,
    Subtract = 3,
}

public sealed record ConfigEdit(string Name, ConfigOperation Operation, string? Value)
{
    /// <summary>What comes of a setting; null for none.</summary>
    /// <param name="before">Its value, or its default where it has none.</param>
    public string? Apply(string? before) => Operation switch
    {
        ConfigOperation.Delete => null,
        ConfigOperation.Append => string.Join(',', Elements(before).Union(Elements(Value))),
        ConfigOperation.Subtract => string.Join(',', Elements(before).Except(Elements(Value))),
        _ => Value,
    };

    private static string[] Elements(string? list) => (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}

/// <summary>Edits to one resource: all are made or none.</summary>
/// <param name="Replace">The resource's settings become exactly these (the old AlterConfigs).</param>
public sealed record ResourceEdits(ConfigResource Resource, ImmutableArray<ConfigEdit> Edits, bool Replace)
{
    /// <summary>What settings have to be before, or none is changed: their own values, null where they have none. Null: whatever they are.</summary>
    public ImmutableSortedDictionary<string, string?>? Expected { get; init; }
}

public sealed record AlterConfigs(ImmutableArray<ResourceEdits> Resources, bool ValidateOnly) : ControllerCommand, ITopicCommand
{
    /// <inheritdoc cref="CreateTopics.MayAssignCreators"/>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool MayAssignCreators { get; init; }

    /// <inheritdoc/>
    public bool RespectsOwners { get; init; } = true;
}

/// <summary>Give a broker a block of producer ids. Answered with <see cref="ProducerIdBlock"/>, or with <see cref="VerdictReply"/> when it is not registered with that epoch.</summary>
public sealed record AllocateProducerIds(NodeId Broker, BrokerEpoch BrokerEpoch) : ControllerCommand;

/// <summary>A broker has started. Answered with <see cref="BrokerRegistration"/>.</summary>
/// <param name="IncarnationId">New for every start of the process. The same one again keeps its epoch: a registration may be repeated.</param>
public sealed partial record RegisterBroker(NodeId Id, Guid IncarnationId, ImmutableArray<BrokerEndpoint> Endpoints, string? Rack) : ControllerCommand
{
    /// <summary>The cluster that the broker's data belongs to; null when it has none yet.</summary>
    public string? ClusterId { get; init; }

    /// <summary>The epoch with which it was registered when it stopped cleanly the last time; -1 after any other end (KIP-966).</summary>
    public BrokerEpoch PreviousEpoch { get; init; } = new(-1);

    /// <summary>The ids of its log directories that are online.</summary>
    public ImmutableArray<Guid> LogDirs { get; init; } = [];

    /// <summary>Those of them that are to get no new replicas.</summary>
    public ImmutableArray<Guid> CordonedDirs { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <inheritdoc cref="BrokerImage.Features"/>
    public ImmutableArray<FeatureRange> Features { get; init => field = value.IsDefault ? [] : value; } = [];
}

/// <summary>A registered broker is alive. Answered with <see cref="BrokerHeartbeatReply"/>.</summary>
/// <param name="MetadataVersion">The <see cref="ClusterImage.Version"/> that it has applied.</param>
/// <param name="WantFence">It asks to be fenced, or to stay fenced.</param>
/// <param name="WantShutdown">It wants to stop, and asks that its leaders move away first.</param>
/// <param name="OfflineDirs">The ids of its log directories that failed.</param>
public sealed record BrokerHeartbeat(
    NodeId Id, BrokerEpoch Epoch, long MetadataVersion, bool WantFence, bool WantShutdown, ImmutableArray<Guid> OfflineDirs) : ControllerCommand
{
    /// <summary>None of its log directories has room: others are to lead where they can.</summary>
    public bool IsFull { get; init; }

    /// <summary>Gets the state of its disks and clock; null from a standalone node and from earlier releases.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal HealthReport? Health { get; init; }

    /// <inheritdoc cref="RegisterBroker.CordonedDirs"/>
    public ImmutableArray<Guid> CordonedDirs { get; init => field = value.IsDefault ? [] : value; } = [];

    /// <inheritdoc cref="BrokerImage.Features"/>
    public ImmutableArray<FeatureRange> Features { get; init => field = value.IsDefault ? [] : value; } = [];
}

/// <summary>A broker was found to be unreachable. Answered with <see cref="VerdictReply"/>; a fenced broker is unfenced by its next heartbeat.</summary>
/// <param name="Reason">For the log.</param>
public sealed record FenceBroker(NodeId Id, BrokerEpoch Epoch, string Reason) : ControllerCommand;

/// <summary>Fence the brokers whose heartbeats stayed out; asked regularly by the controller's shell. Answered with <see cref="ExpireSessionsReply"/>.</summary>
public sealed record ExpireSessions : ControllerCommand;

/// <summary>Forget a broker that will not come back. Answered with <see cref="VerdictReply"/>.</summary>
public sealed record UnregisterBroker(NodeId Id) : ControllerCommand;

/// <summary>
/// Unregisters a controller, or reverts that. The sender checks the id and the metadata level, because older controllers do
/// not know this command. The reply is a <see cref="VerdictReply"/>.
/// </summary>
internal sealed record SetControllerRegistration(NodeId Id, bool IsRegistered) : ControllerCommand;

/// <summary>In which direction a feature's level is to go, with Kafka's numbers.</summary>
public enum FeatureChange : sbyte
{
    Upgrade = 1,

    /// <summary>Nothing may be lost by it.</summary>
    SafeDowngrade = 2,

    UnsafeDowngrade = 3,
}

/// <summary>A level for a feature; 0 for one that the cluster does without.</summary>
public sealed record FeatureUpdate(string Name, short Level, FeatureChange Change);

/// <summary>Change the levels of features: all or none. Answered with <see cref="VerdictReply"/>.</summary>
public sealed record UpdateFeatures(ImmutableArray<FeatureUpdate> Updates, bool ValidateOnly) : ControllerCommand
{
    /// <summary>
    /// Gets the levels that the controllers and workers support; empty for a node that is down or reports none. The active
    /// controller adds them.
    /// </summary>
    internal IReadOnlyDictionary<NodeId, ImmutableArray<FeatureRange>>? OtherNodes { get; init; }
}

/// <summary>A member of a proposed ISR.</summary>
/// <param name="Epoch">The epoch with which it fetched from or acknowledged to the leader; -1: unknown, not checked (KIP-903).</param>
public sealed record IsrMember(NodeId Id, BrokerEpoch Epoch);

/// <summary>A leader's proposal of a new ISR, valid only in the epochs that it was made in (KIP-497).</summary>
public sealed record IsrChange(
    TopicId Topic,
    int Index,
    LeaderEpoch LeaderEpoch,
    PartitionEpoch PartitionEpoch,
    ImmutableArray<IsrMember> NewIsr,
    LeaderRecoveryState LeaderRecoveryState = LeaderRecoveryState.Recovered);

/// <summary>Proposals of one leader. Answered with <see cref="AlterPartitionReply"/>.</summary>
public sealed record AlterPartition(NodeId BrokerId, BrokerEpoch BrokerEpoch, ImmutableArray<IsrChange> Partitions) : ControllerCommand;

/// <summary>
/// A broker's replicas that it cannot serve any more, since their log directory failed: they leave the ISR and lead nothing, as if the broker
/// were gone for them. Answered with <see cref="VerdictReply"/>; partitions that are not there, or not on that broker, are passed over.
/// </summary>
public sealed record FailReplicas(NodeId BrokerId, BrokerEpoch BrokerEpoch, ImmutableArray<TopicIdPartition> Partitions) : ControllerCommand
{
    /// <summary>
    /// Gets the conditions under which a working replica withdraws; null if the replicas have failed. A controller of an earlier
    /// release ignores them, and treats the replica as failed.
    /// </summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ReplicaWithdrawal? Withdrawal { get; init; }
}

/// <summary>A working replica's request to be replaced. It is valid only in <paramref name="LeaderEpoch"/>.</summary>
/// <param name="Successor">
/// The replica to which the elected sender yields, because it has a better log. Null if the sender wants to leave the ISR to copy
/// damaged records again, which is granted only if enough other replicas are in sync.
/// </param>
/// <param name="LeavesIsr">Whether the sender stops being a candidate.</param>
internal sealed record ReplicaWithdrawal(LeaderEpoch LeaderEpoch, IsrMember? Successor, bool LeavesIsr);

/// <summary>Kinds of elections, with Kafka's numbers (KIP-183, KIP-460).</summary>
public enum ElectionType : sbyte
{
    Preferred = 0,
    Unclean = 1,
}

/// <summary>Answered with <see cref="ElectLeadersReply"/>.</summary>
/// <param name="Partitions">Null: all; then those that need no election are left out of the answer.</param>
public sealed record ElectLeaders(ElectionType Type, ImmutableArray<TopicPartition>? Partitions) : ControllerCommand;

/// <param name="Replicas">The replicas wanted, preferred leader first; null: cancel the reassignment in progress.</param>
public sealed record Reassignment(TopicPartition Partition, ImmutableArray<NodeId>? Replicas);

/// <summary>Move replicas (KIP-455). Answered with <see cref="AlterPartitionReassignmentsReply"/>.</summary>
public sealed record AlterPartitionReassignments(ImmutableArray<Reassignment> Partitions) : ControllerCommand
{
    /// <summary>Whether the number of replicas may change.</summary>
    public bool AllowReplicationFactorChange { get; init; } = true;
}

/// <summary>Give partitions back to their preferred leaders where a broker's share of them is led elsewhere; asked regularly. Answered with <see cref="BalanceLeadersReply"/>.</summary>
public sealed record BalanceLeaders : ControllerCommand;
