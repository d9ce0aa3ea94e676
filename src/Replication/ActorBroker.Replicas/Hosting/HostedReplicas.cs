using System.Collections.Immutable;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Hosting;

/// <summary>The replicas that a replica manager has begun, to be found by what changes in the cluster, so that a change costs as much as it touches.</summary>
internal sealed class HostedReplicas
{
    private readonly Dictionary<TopicIdPartition, Hosted> all = [];
    private readonly Dictionary<TopicId, HashSet<Partition>> byTopic = [];
    private readonly Dictionary<NodeId, HashSet<TopicIdPartition>> byNode = [];

    /// <param name="Nodes">All that have a replica of the partition.</param>
    private readonly record struct Hosted(Partition Partition, ImmutableArray<NodeId> Nodes);

    public IEnumerable<Partition> All => all.Values.Select(static hosted => hosted.Partition);

    public Partition? Find(in TopicIdPartition id) => all.GetValueOrDefault(id).Partition;

    /// <summary>The replicas of a topic, as they are now.</summary>
    public ImmutableArray<Partition> Of(TopicId topic) => byTopic.TryGetValue(topic, out var partitions) ? [.. partitions] : [];

    /// <summary>The partitions with several replicas of which the node has one; also this node, whose epoch is news for its own replicas.</summary>
    public IReadOnlyCollection<TopicIdPartition> SharedWith(NodeId node) => byNode.TryGetValue(node, out var shared) ? shared : [];

    /// <summary>Notes a replica, and who else has one.</summary>
    public void Set(Partition partition, ImmutableArray<NodeId> nodes)
    {
        var id = IdOf(partition);
        var before = all.GetValueOrDefault(id);
        if (before.Partition == partition && before.Nodes == nodes)
        {
            return;
        }

        Remove(partition);
        all[id] = new Hosted(partition, nodes);
        Entry(byTopic, partition.TopicId).Add(partition);
        foreach (var node in nodes.Length > 1 ? nodes : [])
        {
            Entry(byNode, node).Add(id);
        }
    }

    public void Remove(Partition partition)
    {
        var id = IdOf(partition);
        if (!all.Remove(id, out var hosted))
        {
            return;
        }

        Drop(byTopic, partition.TopicId, hosted.Partition);
        foreach (var node in hosted.Nodes)
        {
            Drop(byNode, node, id);
        }
    }

    private static TopicIdPartition IdOf(Partition partition) => new(partition.TopicId, partition.Id.Partition);

    private static HashSet<TValue> Entry<TKey, TValue>(Dictionary<TKey, HashSet<TValue>> index, TKey key)
        where TKey : notnull
    {
        if (!index.TryGetValue(key, out var values))
        {
            index[key] = values = [];
        }

        return values;
    }

    private static void Drop<TKey, TValue>(Dictionary<TKey, HashSet<TValue>> index, TKey key, TValue value)
        where TKey : notnull
    {
        if (index.TryGetValue(key, out var values) && values.Remove(value) && values.Count == 0)
        {
            index.Remove(key);
        }
    }
}
