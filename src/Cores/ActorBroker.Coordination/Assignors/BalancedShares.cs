namespace ActorBroker.Coordination.Assignors;

/// <summary>
/// The uniform assignment of a group whose members subscribe to different topics. Members keep what they have; what is free goes to the subscribers with the fewest
/// partitions, beginning with topics that few can take; then subscribers with more hand over to those with fewer.
/// </summary>
internal sealed class BalancedShares
{
    /// <summary>After so many rounds over all topics the assignment is good enough.</summary>
    private const int MaxRounds = 16;

    private const int Nobody = -1;

    private readonly NumberedGroup group;
    private readonly int[] owners;
    private readonly int[] loads;

    /// <summary>The partitions of the topic that is balanced, in a stack for each member: the topmost by member, and what lies below by partition.</summary>
    private readonly int[] topmost;

    private readonly int[] below;

    private BalancedShares(NumberedGroup group)
    {
        this.group = group;
        owners = new int[group.PartitionCount];
        loads = new int[group.Members.Length];
        topmost = new int[group.Members.Length];
        below = new int[group.PartitionCount];
        Array.Fill(owners, Nobody);
    }

    /// <returns>The partitions of each member.</returns>
    public static List<int>[] Of(NumberedGroup group)
    {
        var shares = new BalancedShares(group);
        shares.KeepPrevious();
        SubscribedTopic[] topics =
        [
            .. group.Topics
                .OrderByDescending(static topic => (double)topic.Count / topic.Subscribers.Length)
                .ThenBy(static topic => topic.Subscribers.Length),
        ];
        foreach (var topic in topics)
        {
            shares.GiveFree(topic);
        }

        var isBalanced = false;
        for (var round = 0; round < MaxRounds && !isBalanced; round++)
        {
            isBalanced = true;
            foreach (var topic in topics)
            {
                isBalanced &= !shares.Balance(topic);
            }
        }

        return shares.Partitions();
    }

    private void KeepPrevious()
    {
        for (var member = 0; member < loads.Length; member++)
        {
            foreach (var partition in group.Previous(member).Where(partition => owners[partition] == Nobody))
            {
                owners[partition] = member;
                loads[member]++;
            }
        }
    }

    private void GiveFree(SubscribedTopic topic)
    {
        LoadOrder? order = null;
        for (var partition = topic.First; partition < topic.First + topic.Count; partition++)
        {
            if (owners[partition] == Nobody)
            {
                order ??= new LoadOrder(topic.Subscribers, loads);
                owners[partition] = order.NextTaker();
                loads[owners[partition]]++;
            }
        }
    }

    /// <summary>Moves the topic's partitions until nobody who has one has two more in all than another subscriber.</summary>
    /// <returns>Whether any moved.</returns>
    private bool Balance(SubscribedTopic topic)
    {
        if (MostOfOwners(topic) - LeastOfSubscribers(topic) < 2)
        {
            return false;
        }

        Stack(topic);
        var order = new LoadOrder(topic.Subscribers, loads);
        while (order.NextGiver(member => topmost[member] != Nobody) is { } giver)
        {
            var taker = order.NextTaker();
            if (loads[giver] - loads[taker] < 2)
            {
                break;
            }

            var partition = topmost[giver];
            (topmost[giver], below[partition], topmost[taker]) = (below[partition], topmost[taker], partition);
            owners[partition] = taker;
            loads[giver]--;
            loads[taker]++;
        }

        return true;
    }

    private int MostOfOwners(SubscribedTopic topic)
    {
        var most = 0;
        for (var partition = topic.First; partition < topic.First + topic.Count; partition++)
        {
            most = Math.Max(most, loads[owners[partition]]);
        }

        return most;
    }

    private int LeastOfSubscribers(SubscribedTopic topic)
    {
        var least = int.MaxValue;
        foreach (var member in topic.Subscribers)
        {
            least = Math.Min(least, loads[member]);
        }

        return least;
    }

    private void Stack(SubscribedTopic topic)
    {
        foreach (var member in topic.Subscribers)
        {
            topmost[member] = Nobody;
        }

        for (var partition = topic.First; partition < topic.First + topic.Count; partition++)
        {
            (below[partition], topmost[owners[partition]]) = (topmost[owners[partition]], partition);
        }
    }

    private List<int>[] Partitions()
    {
        var partitions = new List<int>[loads.Length];
        for (var member = 0; member < partitions.Length; member++)
        {
            partitions[member] = new List<int>(loads[member]);
        }

        for (var partition = 0; partition < owners.Length; partition++)
        {
            partitions[owners[partition]].Add(partition);
        }

        return partitions;
    }
}
