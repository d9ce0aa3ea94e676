using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>What is asked of a share group's coordinator.</summary>
public abstract record ShareGroupRequest(RequestToken Token) : ModernGroupRequest(Token, GroupType.Share)
{
    /// <param name="MemberEpoch">0 to join, -1 to leave.</param>
    /// <param name="Topics">Null: as before.</param>
    public sealed record MemberHeartbeat(RequestToken Token, string MemberId, int MemberEpoch, string? RackId, IReadOnlyList<string>? Topics, string ClientId, string ClientHost) : ShareGroupRequest(Token)
    {
        public override bool CreatesGroup => MemberEpoch == 0;
    }

    public sealed record DescribeGroup(RequestToken Token) : ShareGroupRequest(Token);

    /// <summary>Asks for an epoch in which the states of partitions can be begun anew, of a group without members.</summary>
    public sealed record Reset(RequestToken Token) : ShareGroupRequest(Token)
    {
        public override bool CreatesGroup => true;
    }

    /// <summary>An administrator had the states of partitions made: members may read them.</summary>
    /// <param name="Names">Of the topics, by id.</param>
    public sealed record Begun(RequestToken Token, PartitionSet Partitions, ImmutableDictionary<TopicId, string> Names) : ShareGroupRequest(Token);

    /// <summary>Lets go of partitions, of a group without members. They are gone when their states are.</summary>
    /// <param name="Topics">Null for all.</param>
    public sealed record EndStates(RequestToken Token, IReadOnlySet<TopicId>? Topics) : ShareGroupRequest(Token);

    /// <summary>The states of these topics are deleted.</summary>
    public sealed record Ended(RequestToken Token, IReadOnlySet<TopicId> Topics) : ShareGroupRequest(Token);

    public sealed override ModernGroupReply Refuse(CoordinatorError error) => this switch
    {
        MemberHeartbeat => new ShareGroupReply.MemberHeartbeat(error, 0, 0, null),
        DescribeGroup => new ShareGroupReply.DescribeGroup(error, null),
        Reset or EndStates => new ShareGroupReply.States(error, 0, PartitionSet.Empty),
        _ => new ShareGroupReply.Done(error),
    };
}

/// <summary>The answer to a <see cref="ShareGroupRequest"/>.</summary>
public abstract record ShareGroupReply(CoordinatorError Error) : ModernGroupReply(Error)
{
    public sealed record Done(CoordinatorError Error) : ShareGroupReply(Error);

    /// <param name="Assignment">Null: as before.</param>
    public sealed record MemberHeartbeat(CoordinatorError Error, int MemberEpoch, int IntervalMs, PartitionSet? Assignment) : ShareGroupReply(Error);

    public sealed record DescribeGroup(CoordinatorError Error, ShareGroupDescription? Group) : ShareGroupReply(Error);

    /// <summary>The partitions whose states are to be deleted.</summary>
    /// <param name="StateEpoch">For states that are made.</param>
    public sealed record States(CoordinatorError Error, int StateEpoch, PartitionSet Partitions) : ShareGroupReply(Error);

    public sealed override ModernGroupReply Refuse(CoordinatorError error) => this switch
    {
        MemberHeartbeat => new MemberHeartbeat(error, 0, 0, null),
        DescribeGroup => new DescribeGroup(error, null),
        States => new States(error, 0, PartitionSet.Empty),
        _ => new Done(error),
    };
}

/// <summary>A share group as administrators see it.</summary>
/// <param name="States">Which partitions it has begun.</param>
public sealed record ShareGroupDescription(GroupState State, int Epoch, int AssignmentEpoch, IReadOnlyList<DescribedShareMember> Members, SharePartitionStates States);

public sealed record DescribedShareMember(string MemberId, int Epoch, ShareMember Member, PartitionSet Assigned);

/// <summary>Has the states of partitions begun. Answered with <see cref="ShareStatesBegun"/>.</summary>
public sealed record BeginShareStates(string GroupId, int StateEpoch, PartitionSet Partitions) : CoordinatorTask
{
    internal PartitionSet Added { get; init; } = PartitionSet.Empty;

    /// <summary>
    /// Returns 0 for a partition that was added to a topic that the group already reads. Otherwise, returns
    /// <see cref="Offset.Unknown"/>, and the partition's leader applies <c>share.auto.offset.reset</c>.
    /// </summary>
    public Offset StartOffsetOf(TopicIdPartition partition) => Added.Contains(partition) ? new Offset(0) : Offset.Unknown;
}

/// <param name="Partitions">Those that members can read now. The others are tried again later.</param>
public sealed record ShareStatesBegun(PartitionSet Partitions) : ModernGroupEvent;
