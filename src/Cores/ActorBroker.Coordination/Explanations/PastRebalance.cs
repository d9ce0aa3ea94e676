namespace ActorBroker.Coordination.Explanations;

/// <param name="BeganMs">Milliseconds since 1970.</param>
/// <param name="EndedMs">Milliseconds since 1970; null while it lasts.</param>
/// <param name="IsInterrupted">Another one began before all members were done.</param>
/// <param name="MemberIds">Whose coming or going was the cause, a few of them.</param>
/// <param name="Members">How many the group had in the end.</param>
public sealed record PastRebalance(RebalanceCause Cause, IReadOnlyList<string> MemberIds, long BeganMs, long? EndedMs, bool IsInterrupted, int Members);
