using ActorBroker.Metadata.Balancing;

namespace ActorBroker.Metadata.ContinuousBalancing;

/// <summary>The result of one round of the balancer.</summary>
/// <param name="Pending">The number of planned moves that have steps left to start.</param>
/// <param name="Refusals">The required moves that the current plan found impossible.</param>
/// <param name="Restriction">Why the balancer does not even out the cluster now, or null if it does.</param>
internal sealed record BalancerRound(
    TakeBalancerSteps Command, int Pending, IReadOnlyList<BalanceRefusal> Refusals, string? Restriction);
