using ActorBroker.Model;

namespace ActorBroker.Coordination.Assignors;

/// <param name="Members">By member id.</param>
/// <param name="PartitionCounts">How many partitions each topic has that exists, by topic id.</param>
public sealed record AssignorInput(IReadOnlyDictionary<string, AssignorMember> Members, IReadOnlyDictionary<TopicId, int> PartitionCounts)
{
    /// <summary>For share groups: the partitions that have a state, and can be read. Null means all.</summary>
    public PartitionSet? Offered { get; init; }
}
