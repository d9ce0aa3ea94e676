using ActorBroker.Model;

namespace ActorBroker.Coordination.Assignors;

/// <param name="InstanceId">Set for static members.</param>
/// <param name="RackId">Null where the member said none.</param>
/// <param name="Topics">What it subscribes to, as far as it exists.</param>
/// <param name="Assigned">What it was meant to have by the last target assignment.</param>
public sealed record AssignorMember(string? InstanceId, string? RackId, IReadOnlySet<TopicId> Topics, PartitionSet Assigned)
{
    /// <summary>The greater, the later the member will hear of its assignment. Only members that differ in nothing else are told apart by it.</summary>
    public long HearsAt { get; init; }
}
