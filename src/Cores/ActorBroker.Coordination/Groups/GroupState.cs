namespace ActorBroker.Coordination.Groups;

/// <summary>The states of groups; their names are what clients are shown.</summary>
public enum GroupState
{
    /// <summary>No members; offsets may remain.</summary>
    Empty,

    /// <summary>Waiting for the members to join the next generation.</summary>
    PreparingRebalance,

    /// <summary>Waiting for the leader's assignment.</summary>
    CompletingRebalance,

    /// <summary>Every member can have its assignment, or has it.</summary>
    Stable,

    /// <summary>Topics that the members need are missing, or have the wrong number of partitions; a state of streams groups only.</summary>
    NotReady,

    /// <summary>The coordinator has not assigned yet for the members and topics that there are now; no state of a classic group.</summary>
    Assigning,

    /// <summary>Members still give up or wait for partitions; no state of a classic group.</summary>
    Reconciling,

    /// <summary>Being removed; whoever still asks looks for the coordinator again.</summary>
    Dead,
}

/// <summary>One line of a list of groups.</summary>
public sealed record GroupOverview(string GroupId, string ProtocolType, GroupState State, GroupType Type = GroupType.Classic) : CoordinatorOverview
{
    internal override CoordinatorOverview ToCategory() => new GroupOverview("", "", State, Type);
}
