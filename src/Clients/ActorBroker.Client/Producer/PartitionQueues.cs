using System.Collections.Concurrent;
using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>The queues of all partitions that ever got a record. They are looked through for each request, which costs no memory. Any thread.</summary>
internal sealed class PartitionQueues(ProducerOptions options)
{
    private readonly ConcurrentDictionary<TopicPartition, PartitionQueue> byPartition = new();
    private readonly Lock gate = new();
    private volatile PartitionQueue[] all = [];

    public PartitionQueue[] All => all;

    public PartitionQueue Of(TopicPartition partition) => byPartition.TryGetValue(partition, out var known) ? known : Add(partition);

    private PartitionQueue Add(TopicPartition partition)
    {
        lock (gate)
        {
            if (byPartition.TryGetValue(partition, out var known))
            {
                return known;
            }

            var queue = new PartitionQueue(partition, options);
            byPartition[partition] = queue;
            all = [.. all, queue];
            return queue;
        }
    }
}
