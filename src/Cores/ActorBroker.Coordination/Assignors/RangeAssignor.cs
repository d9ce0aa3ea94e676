namespace ActorBroker.Coordination.Assignors;

/// <summary>
/// Gives each subscriber of a topic neighbouring partitions, always in the same order of members: topics with as many partitions and the same subscribers are
/// divided alike, so that whoever has a partition of one has the same of the other.
/// </summary>
public sealed class RangeAssignor : IGroupAssignor
{
    public string Name => "range";

    public IReadOnlyDictionary<string, PartitionSet> Assign(AssignorInput input)
    {
        var group = new NumberedGroup(input);
        var order = Order(group);
        var partitions = new List<int>[group.Members.Length];
        for (var member = 0; member < partitions.Length; member++)
        {
            partitions[member] = [];
        }

        int[] subscribers = [];
        int[] inOrder = [];
        foreach (var topic in group.Topics)
        {
            if (!ReferenceEquals(topic.Subscribers, subscribers))
            {
                subscribers = topic.Subscribers;
                inOrder = [.. subscribers.OrderBy(member => order[member])];
            }

            var (share, largerShares) = Math.DivRem(topic.Count, subscribers.Length);
            var next = topic.First;
            foreach (var member in inOrder)
            {
                var count = largerShares-- > 0 ? share + 1 : share;
                partitions[member].AddRange(Enumerable.Range(next, count));
                next += count;
            }
        }

        return group.Answer(partitions);
    }

    /// <returns>The place of each member: static ones by instance id, then the others by member id. A static member that comes back has its old place.</returns>
    private static int[] Order(NumberedGroup group)
    {
        var order = new int[group.Members.Length];
        var inOrder = Enumerable.Range(0, order.Length)
            .OrderBy(member => group.Members[member].InstanceId is null)
            .ThenBy(member => group.Members[member].InstanceId, StringComparer.Ordinal)
            .ThenBy(static member => member);
        var place = 0;
        foreach (var member in inOrder)
        {
            order[member] = place++;
        }

        return order;
    }
}
