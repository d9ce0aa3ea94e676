using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Fetching;

/// <summary>
/// Adds the idle partitions of a session to <see cref="TopicCount.FetchRequests"/>, although fetches skip them. A session with many
/// topics publishes its counts at intervals, so that a fetch does not visit every topic. Not thread-safe.
/// </summary>
internal sealed class IdleFetchCounter
{
    private const int MaxImmediateTopics = 16;
    private const int PublishIntervalMs = 1000;

    private readonly Dictionary<TopicTraffic, IdleTopic> topics = [];
    private long fetches;
    private long publishedAtMs;

    /// <param name="change">The change in the number of the topic's idle partitions.</param>
    public void Adjust(TopicTraffic traffic, int change)
    {
        if (!topics.TryGetValue(traffic, out var topic))
        {
            topics.Add(traffic, topic = new IdleTopic());
        }

        Publish(traffic, topic);
        topic.Partitions += change;
        if (topic.Partitions == 0)
        {
            topics.Remove(traffic);
        }
    }

    public void CountFetch()
    {
        fetches++;
        var nowMs = Environment.TickCount64;
        if (topics.Count <= MaxImmediateTopics || nowMs - publishedAtMs >= PublishIntervalMs)
        {
            publishedAtMs = nowMs;
            foreach (var (traffic, topic) in topics)
            {
                Publish(traffic, topic);
            }
        }
    }

    private void Publish(TopicTraffic traffic, IdleTopic topic)
    {
        if (topic.PublishedFetches != fetches)
        {
            traffic.Add(TopicCount.FetchRequests, (fetches - topic.PublishedFetches) * topic.Partitions);
            topic.PublishedFetches = fetches;
        }
    }

    private sealed class IdleTopic
    {
        public int Partitions { get; set; }

        public long PublishedFetches { get; set; }
    }
}
