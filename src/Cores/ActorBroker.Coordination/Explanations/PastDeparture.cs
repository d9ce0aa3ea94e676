namespace ActorBroker.Coordination.Explanations;

/// <summary>A member that went, as its coordinator decided it.</summary>
/// <param name="AtMs">Milliseconds since 1970.</param>
public sealed record PastDeparture(string MemberId, RebalanceCause Cause, long AtMs);
