using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>What a controller has learned for the balancer during its term.</summary>
/// <param name="ManualChanges">The number of reassignments that clients have started or cancelled.</param>
internal sealed record BalancerInputs(
    ImmutableDictionary<NodeId, (ReportLoad Load, MonotonicTime At)> Reports, long ManualChanges, MonotonicTime? LastManualChangeAt)
{
    public static BalancerInputs None { get; } = new([], 0, null);
}
