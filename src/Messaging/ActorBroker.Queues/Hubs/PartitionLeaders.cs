using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Queues.Hubs;

/// <summary>Finds leaders in this node's metadata. The readers of a topic share one request. This class is thread-safe.</summary>
internal sealed class PartitionLeaders(ServiceContext context)
{
    private const int MaxAgeMs = 200;

    private readonly Dictionary<string, Task<IReadOnlyList<PartitionDescription>>> topics = [];
    private long clearedMs;

    /// <summary>Returns null while the partition has no leader.</summary>
    public async Task<PartitionDescription?> FindAsync(TopicPartition partition, CancellationToken cancellation)
    {
        try
        {
            var partitions = await DescribeAsync(partition.Topic).WaitAsync(cancellation).ConfigureAwait(false);
            return partitions.ElementAtOrDefault(partition.Partition) is { Leader: >= 0 } found ? found : null;
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    private Task<IReadOnlyList<PartitionDescription>> DescribeAsync(string topic)
    {
        lock (topics)
        {
            if (context.Time.NowMs() is var nowMs && Math.Abs(nowMs - clearedMs) >= MaxAgeMs)
            {
                topics.Clear();
                clearedMs = nowMs;
            }

            if (!topics.TryGetValue(topic, out var request))
            {
                var timeoutMs = context.Options.Queues.RequestTimeoutMs;
                var client = context.Self.Shared(self => new PartitionClient(self, "actorbroker-queues", timeoutMs));
                topics[topic] = request = client.DescribeAsync(context.NodeId, topic, context.Stopping);
            }

            return request;
        }
    }
}
