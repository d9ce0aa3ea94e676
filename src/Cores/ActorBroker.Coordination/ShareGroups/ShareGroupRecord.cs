using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>A record of a share group in <c>__consumer_offsets</c>. Without a value: a tombstone.</summary>
public abstract record ShareGroupRecord(string GroupId) : ModernGroupRecord(GroupId, GroupType.Share)
{
    public sealed record Member(string GroupId, string MemberId, ShareMember? Value) : ShareGroupRecord<ShareMember>(GroupId, Value);

    public sealed record Epoch(string GroupId, GroupEpoch? Value) : ShareGroupRecord<GroupEpoch>(GroupId, Value);

    public sealed record TargetEpoch(string GroupId, TargetAssignmentEpoch? Value) : ShareGroupRecord<TargetAssignmentEpoch>(GroupId, Value);

    /// <summary>What a member is meant to have.</summary>
    public sealed record Target(string GroupId, string MemberId, PartitionSet? Value) : ShareGroupRecord<PartitionSet>(GroupId, Value);

    /// <summary>What a member was told that it has.</summary>
    public sealed record Assignment(string GroupId, string MemberId, ShareMemberAssignment? Value) : ShareGroupRecord<ShareMemberAssignment>(GroupId, Value);

    /// <summary>Which partitions have a state for the group.</summary>
    public sealed record States(string GroupId, SharePartitionStates? Value) : ShareGroupRecord<SharePartitionStates>(GroupId, Value);
}

/// <param name="Value">Null in a tombstone.</param>
public abstract record ShareGroupRecord<T>(string GroupId, T? Value) : ShareGroupRecord(GroupId)
    where T : class
{
    public override bool IsTombstone => Value is null;
}

/// <summary>What a member says of itself.</summary>
/// <param name="Topics">Names, in order, whether there are such topics or not.</param>
public sealed record ShareMember(string? RackId, string ClientId, string ClientHost, ImmutableArray<string> Topics)
{
    public bool Equals(ShareMember? other) =>
        other is not null && RackId == other.RackId && ClientId == other.ClientId && ClientHost == other.ClientHost && Topics.AsSpan().SequenceEqual(other.Topics.AsSpan());

    public override int GetHashCode() => HashCode.Combine(RackId, ClientId, ClientHost, Topics.Length);
}

/// <param name="Epoch">That of the assignment that the member has.</param>
/// <param name="PreviousEpoch">A member whose last answer was lost still has it.</param>
public sealed record ShareMemberAssignment(int Epoch, int PreviousEpoch, PartitionSet Partitions);

/// <summary>Which partitions have a state for a group.</summary>
/// <param name="Names">Of the topics, by id.</param>
/// <param name="Beginning">Their states are being made.</param>
/// <param name="Begun">Members can read them.</param>
/// <param name="Ending">Topics whose states are being deleted.</param>
public sealed record SharePartitionStates(ImmutableDictionary<TopicId, string> Names, PartitionSet Beginning, PartitionSet Begun, ImmutableHashSet<TopicId> Ending)
{
    public static SharePartitionStates Empty { get; } = new(ImmutableDictionary<TopicId, string>.Empty, PartitionSet.Empty, PartitionSet.Empty, []);
}
