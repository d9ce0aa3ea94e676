using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>The groups of a load, whose members come and go.</summary>
internal sealed class LoadGroups(LoadContext context, Random random)
{
    private const int Members = 2;

    /// <summary>Runs all members until they are told to stop.</summary>
    public IEnumerable<Func<CancellationToken, Task>> Create()
    {
        var toRight = Add("left-to-right", true);
        var toLeft = Add("right-to-left", true);
        var readers = Add("readers", false);
        for (var member = 1; member <= Members; member++)
        {
            yield return context.Place(new Transformer(context, toRight, context.Topics.Left, PartitionAssignor.Range, $"{toRight.Name}-{member}", random.Next()).LiveAsync, random);
            yield return context.Place(new Transformer(context, toLeft, context.Topics.Right, PartitionAssignor.CooperativeSticky, $"{toLeft.Name}-{member}", random.Next()).LiveAsync, random);
            yield return context.Place(new GroupReader(context, readers, $"{readers.Name}-{member}", random.Next()).LiveAsync, random);
        }
    }

    /// <summary>The partitions that a group reads.</summary>
    public static IEnumerable<int> PartitionsOf(GroupHistory group, TransactionTopics topics)
    {
        var all = Enumerable.Range(0, topics.Count);
        return group.Transforms ? all.Where(partition => topics[partition].Topic == (group.Name.StartsWith("left", StringComparison.Ordinal) ? topics.Left : topics.Right)) : all;
    }

    private GroupHistory Add(string name, bool transforms)
    {
        var group = new GroupHistory(name, transforms);
        context.History.Groups.Add(group);
        return group;
    }
}
