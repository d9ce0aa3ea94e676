namespace ActorBroker.Coordination.Explanations;

/// <summary>Why a rebalance began, or why a member is not in its group any more.</summary>
public enum RebalanceCause
{
    MemberJoined,

    /// <summary>It said so.</summary>
    MemberLeft,

    /// <summary>Nothing was heard of it for a whole session.</summary>
    MemberSilent,

    /// <summary>It lives, but did not do its part of a rebalance in time.</summary>
    MemberLate,

    /// <summary>Another client came with its instance id, and has its place now (KIP-345).</summary>
    MemberFenced,

    /// <summary>Somebody else took it out of the group: an administrator.</summary>
    MemberRemoved,

    /// <summary>The group may have fewer members than it had.</summary>
    MemberRefused,

    /// <summary>It joined again, since its topics changed or it leads and there are new partitions.</summary>
    MemberChanged,

    /// <summary>Members subscribe to other topics, or these have other partitions.</summary>
    TopicsChanged,

    /// <summary>Another node coordinated the group before, and a rebalance was under way.</summary>
    CoordinatorStarted,

    /// <summary>Nobody can know whether an assignment is stored.</summary>
    NotStored,

    /// <summary>A streams group reassigned its tasks among the same members, for example because a warm-up task caught up.</summary>
    TasksReassigned,

    /// <summary>An operator paused, resumed or moved partitions.</summary>
    Steered,
}
