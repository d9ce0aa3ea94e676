using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>A record of a consumer group (KIP-848), in the domain's terms. Where its value is null it is a tombstone.</summary>
public abstract record ConsumerGroupRecord(string GroupId) : ModernGroupRecord(GroupId, GroupType.Consumer)
{
    /// <summary>The group as a whole.</summary>
    public sealed record Group(string GroupId, GroupEpoch? Value) : ConsumerGroupRecord<GroupEpoch>(GroupId, Value);

    /// <summary>What a member says of itself.</summary>
    public sealed record Member(string GroupId, string MemberId, MemberDetails? Value) : ConsumerGroupRecord<MemberDetails>(GroupId, Value);

    /// <summary>For which epoch of the group the target assignment is; it follows the targets that it is about.</summary>
    public sealed record TargetEpoch(string GroupId, TargetAssignmentEpoch? Value) : ConsumerGroupRecord<TargetAssignmentEpoch>(GroupId, Value);

    /// <summary>What a member is to have in the end.</summary>
    public sealed record Target(string GroupId, string MemberId, PartitionSet? Value) : ConsumerGroupRecord<PartitionSet>(GroupId, Value);

    /// <summary>What a member has, and still has to give up.</summary>
    public sealed record Current(string GroupId, string MemberId, CurrentAssignment? Value) : ConsumerGroupRecord<CurrentAssignment>(GroupId, Value);

    /// <summary>The topics that a regular expression stood for.</summary>
    public sealed record Expression(string GroupId, string Text, ResolvedExpression? Value) : ConsumerGroupRecord<ResolvedExpression>(GroupId, Value);

    /// <summary>Takes back what Kafka before 4.2 wrote of the topics. Their hash is in <see cref="Group"/> now.</summary>
    public sealed record TopicsTombstone(string GroupId) : ConsumerGroupRecord(GroupId)
    {
        public override bool IsTombstone => true;
    }
}

/// <param name="Value">Null in a tombstone.</param>
public abstract record ConsumerGroupRecord<T>(string GroupId, T? Value) : ConsumerGroupRecord(GroupId)
    where T : class
{
    public override bool IsTombstone => Value is null;
}

/// <param name="Topics">Sorted.</param>
/// <param name="Version">Of the topics in which it was looked for.</param>
/// <param name="ResolvedAtMs">Milliseconds since 1970.</param>
public sealed record ResolvedExpression(ImmutableArray<string> Topics, long Version, long ResolvedAtMs);

/// <summary>How far a member is on its way to the target, with Kafka's numbers.</summary>
public enum MemberState : sbyte
{
    /// <summary>It has all that was meant for it in its epoch.</summary>
    Stable = 0,

    /// <summary>It has not yet given up what others are to have.</summary>
    UnrevokedPartitions = 1,

    /// <summary>It waits for partitions that others have not given up yet.</summary>
    UnreleasedPartitions = 2,

    /// <summary>One that a newer program wrote.</summary>
    Unknown = 127,
}

/// <summary>What a member has.</summary>
/// <param name="Epoch">The epoch of the target that the member reached; 0 before the first, -2 for a static member that is away for a while.</param>
/// <param name="PreviousEpoch">The one before, in which the member still believes to be when it did not hear of the last.</param>
/// <param name="Revoking">What it has to give up, and may still own.</param>
/// <param name="AssignedIn">In which epoch it got each partition of either (KIP-1251).</param>
public sealed record CurrentAssignment(
    int Epoch, int PreviousEpoch, MemberState State, PartitionSet Assigned, PartitionSet Revoking, ImmutableDictionary<TopicIdPartition, int> AssignedIn)
{
    public static CurrentAssignment None { get; } = new(0, -1, MemberState.Stable, PartitionSet.Empty, PartitionSet.Empty, ImmutableDictionary<TopicIdPartition, int>.Empty);

    /// <summary>The epochs of single partitions follow from the rest.</summary>
    public bool Equals(CurrentAssignment? other) => other is not null && Epoch == other.Epoch && PreviousEpoch == other.PreviousEpoch && State == other.State
        && Assigned.Equals(other.Assigned) && Revoking.Equals(other.Revoking);

    public override int GetHashCode() => HashCode.Combine(Epoch, PreviousEpoch, State, Assigned, Revoking);
}
