using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Node.Lag;

/// <summary>What a coordinator knows about the progress of a group.</summary>
internal sealed record GroupProgress(string GroupId, GroupState State, IReadOnlyList<Position> Positions)
{
    /// <summary>Gets the recent rebalances, newest first.</summary>
    public IReadOnlyList<PastRebalance> Rebalances { get; init; } = [];

    /// <summary>Gets the partitions that the members read, and in which the group has no position.</summary>
    public IReadOnlyList<TopicPartition> Uncommitted { get; init; } = [];

    public GroupSteering? Steering { get; init; }

    /// <summary>Gets whether the group has neither members nor recent requests.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Gets whether the group belongs to a queue, a feed or an event hub, whose readers are not its members.</summary>
    public bool IsManaged { get; init; }

    /// <summary>Gets whether the cluster has had transactions, so that an offset may have been a marker or an aborted record.</summary>
    public bool MayHaveMarkers { get; init; }
}

/// <summary>A group's position in a partition.</summary>
/// <param name="IsSubscribed">Whether a member subscribes to the topic.</param>
/// <param name="WrittenMs">When the position was stored.</param>
internal sealed record Position(TopicPartition Partition, long Offset, bool IsSubscribed, long WrittenMs)
{
    /// <inheritdoc cref="BacklogQuery.Finished"/>
    public long[]? Finished { get; init; }

    /// <summary>Gets the number of further finished records, whose offsets are not in <see cref="Finished"/>.</summary>
    public long OtherFinished { get; init; }

    /// <summary>Gets a number that changes whenever the group makes progress.</summary>
    public long Progress { get; init; } = Offset;

    /// <summary>Gets whether waiting records are normal: in a read-only mirror, or in a share group with delivery times.</summary>
    public bool IsMeantToWait { get; init; }
}
