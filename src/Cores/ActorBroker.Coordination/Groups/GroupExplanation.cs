using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>Why a group is as it is: what people want to know when it does not get on. Nothing of it is durable.</summary>
/// <param name="Epoch">The generation of a classic group.</param>
/// <param name="Rebalances">The last ones, newest first.</param>
public sealed record GroupExplanation(GroupType Type, GroupState State, int Epoch, IReadOnlyList<MemberExplanation> Members, IReadOnlyList<PastRebalance> Rebalances)
{
    /// <summary>The last members that went without being the cause of one of the rebalances, newest first.</summary>
    public IReadOnlyList<PastDeparture> Departures { get; init; } = [];

    /// <summary>What keeps all members from getting anything, for people; null when nothing does.</summary>
    public string? Obstacle { get; init; }
}
