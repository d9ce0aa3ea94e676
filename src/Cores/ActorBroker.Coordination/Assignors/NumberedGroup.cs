using ActorBroker.Model;

namespace ActorBroker.Coordination.Assignors;

/// <summary>
/// A group as assignors work on it: members, and the partitions of all topics that any of them subscribes to, are numbers. The order is always the same,
/// members by id and partitions by topic id and index, so that equal groups are assigned equally.
/// </summary>
internal sealed class NumberedGroup
{
    private readonly Dictionary<TopicId, int> topicNumbers = [];

    public NumberedGroup(AssignorInput input)
    {
        MemberIds = [.. input.Members.Keys.Order(StringComparer.Ordinal)];
        Members = [.. MemberIds.Select(id => input.Members[id])];
        HaveSameTopics = Members.All(member => ReferenceEquals(member.Topics, Members[0].Topics) || member.Topics.SetEquals(Members[0].Topics));
        Topics = Number(input.PartitionCounts);
        PartitionCount = Topics.Length == 0 ? 0 : Topics[^1].First + Topics[^1].Count;
    }

    public string[] MemberIds { get; }

    public AssignorMember[] Members { get; }

    public SubscribedTopic[] Topics { get; }

    /// <summary>Of all topics together.</summary>
    public int PartitionCount { get; }

    /// <summary>Whether all members subscribe to the same topics.</summary>
    public bool HaveSameTopics { get; }

    /// <summary>What the member had, as far as it exists and the member still subscribes to its topic.</summary>
    public IEnumerable<int> Previous(int member)
    {
        var had = Members[member].Assigned;
        foreach (var id in had.Topics.OrderBy(static topic => topic.Value))
        {
            if (Members[member].Topics.Contains(id) && topicNumbers.TryGetValue(id, out var number))
            {
                foreach (var partition in had[id].Where(partition => partition < Topics[number].Count))
                {
                    yield return Topics[number].First + partition;
                }
            }
        }
    }

    /// <param name="partitions">Of each member.</param>
    public IReadOnlyDictionary<string, PartitionSet> Answer(IReadOnlyList<IReadOnlyCollection<int>> partitions)
    {
        var answer = new Dictionary<string, PartitionSet>(MemberIds.Length);
        for (var member = 0; member < MemberIds.Length; member++)
        {
            answer.Add(MemberIds[member], SetOf(partitions[member]));
        }

        return answer;
    }

    private PartitionSet SetOf(IReadOnlyCollection<int> partitions)
    {
        var topics = new Dictionary<TopicId, IEnumerable<int>>();
        var topic = 0;
        List<int> ofTopic = [];
        foreach (var partition in partitions.Order())
        {
            if (ofTopic.Count == 0 || partition >= Topics[topic].First + Topics[topic].Count)
            {
                topic = TopicOf(partition);
                ofTopic = [];
                topics.Add(Topics[topic].Id, ofTopic);
            }

            ofTopic.Add(partition - Topics[topic].First);
        }

        return PartitionSet.Of(topics);
    }

    private int TopicOf(int partition)
    {
        var (low, high) = (0, Topics.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = Topics[middle].First <= partition ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    private SubscribedTopic[] Number(IReadOnlyDictionary<TopicId, int> partitionCounts)
    {
        var subscribers = Subscribers();
        var topics = new List<SubscribedTopic>();
        var first = 0;
        foreach (var id in subscribers.Keys.OrderBy(static topic => topic.Value))
        {
            if (partitionCounts.TryGetValue(id, out var count) && count > 0)
            {
                topicNumbers.Add(id, topics.Count);
                topics.Add(new SubscribedTopic(id, first, count, subscribers[id]));
                first += count;
            }
        }

        return [.. topics];
    }

    private Dictionary<TopicId, int[]> Subscribers()
    {
        if (HaveSameTopics)
        {
            int[] all = [.. Enumerable.Range(0, Members.Length)];
            return Members.Length == 0 ? [] : Members[0].Topics.ToDictionary(static topic => topic, _ => all);
        }

        var subscribers = new Dictionary<TopicId, List<int>>();
        for (var member = 0; member < Members.Length; member++)
        {
            foreach (var topic in Members[member].Topics)
            {
                if (!subscribers.TryGetValue(topic, out var ofTopic))
                {
                    subscribers.Add(topic, ofTopic = []);
                }

                ofTopic.Add(member);
            }
        }

        return subscribers.ToDictionary(static topic => topic.Key, static topic => topic.Value.ToArray());
    }
}
