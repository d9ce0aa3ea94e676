namespace ActorBroker.Mqtt.Topics;

/// <summary>Finds the subscriptions that match a topic.</summary>
internal sealed class FilterIndex<T>
    where T : class
{
    private readonly TopicTree<HashSet<T>> tree = new();
    private readonly List<HashSet<T>> matched = [];

    public int Count { get; private set; }

    public void Add(string pattern, T item)
    {
        if (tree.Find(pattern) is not { } items)
        {
            tree.Set(pattern, items = []);
        }

        Count += items.Add(item) ? 1 : 0;
    }

    public void Remove(string pattern, T item)
    {
        if (tree.Find(pattern) is { } items && items.Remove(item))
        {
            Count--;
            if (items.Count == 0)
            {
                tree.Remove(pattern);
            }
        }
    }

    /// <summary>Returns the items of each matching filter. The result is valid until the next call.</summary>
    public List<HashSet<T>> Match(string topic)
    {
        matched.Clear();
        if (!tree.IsEmpty)
        {
            tree.MatchTopic(topic, matched);
        }

        return matched;
    }
}
