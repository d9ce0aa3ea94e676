namespace ActorBroker.Coordination.Assignors;

/// <summary>Gives all members the same number of partitions, as far as their subscriptions allow, and moves few.</summary>
public sealed class UniformAssignor : IGroupAssignor
{
    public string Name => "uniform";

    public IReadOnlyDictionary<string, PartitionSet> Assign(AssignorInput input)
    {
        var group = new NumberedGroup(input);
        return group.Answer(group.HaveSameTopics ? EqualShares.Of(group) : BalancedShares.Of(group));
    }
}
