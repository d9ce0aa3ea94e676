using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>A member goes, and why.</summary>
internal readonly record struct Departure(string MemberId, RebalanceCause Cause);
