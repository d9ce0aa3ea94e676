namespace ActorBroker.Coordination.Assignors;

/// <summary>Decides which member of a group gets which partitions (Kafka's server-side assignors, KIP-848).</summary>
public interface IGroupAssignor
{
    /// <summary>As members ask for it: <c>uniform</c>, <c>range</c>.</summary>
    string Name { get; }

    /// <returns>The partitions of each member, by member id. Each member has an entry.</returns>
    IReadOnlyDictionary<string, PartitionSet> Assign(AssignorInput input);
}
