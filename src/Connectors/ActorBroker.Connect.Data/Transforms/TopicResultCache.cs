namespace ActorBroker.Connect.Data.Transforms;

/// <summary>Caches a result for each topic name, and starts over when it is full. Not thread-safe.</summary>
internal sealed class TopicResultCache<T>(Func<string, T> compute)
{
    private const int MaxTopics = 1000;

    private readonly Dictionary<string, T> results = [];

    public T Get(string? topic)
    {
        if (!results.TryGetValue(topic ?? throw new ConnectDataException("The record has no topic."), out var result))
        {
            if (results.Count == MaxTopics)
            {
                results.Clear();
            }

            results[topic] = result = compute(topic);
        }

        return result;
    }
}
