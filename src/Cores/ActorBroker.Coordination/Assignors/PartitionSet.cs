using System.Collections;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Assignors;

/// <summary>An immutable set of partitions, by topic. Two are equal when they have the same partitions, whatever the order of their topics.</summary>
public sealed class PartitionSet : IReadOnlyCollection<TopicIdPartition>, IEquatable<PartitionSet>
{
    private readonly Dictionary<TopicId, int[]> topics;

    private PartitionSet(Dictionary<TopicId, int[]> topics)
    {
        this.topics = topics;
        foreach (var partitions in topics.Values)
        {
            Count += partitions.Length;
        }
    }

    public static PartitionSet Empty { get; } = new([]);

    /// <summary>In partitions, not topics.</summary>
    public int Count { get; }

    /// <summary>Those of which there is at least one partition.</summary>
    public IReadOnlyCollection<TopicId> Topics => topics.Keys;

    /// <summary>The topic's partitions, ascending; none for a topic that is not here.</summary>
    public IReadOnlyList<int> this[TopicId topic] => topics.TryGetValue(topic, out var partitions) ? partitions : [];

    public static PartitionSet Of(IEnumerable<TopicIdPartition> partitions) =>
        Of(partitions.GroupBy(static partition => partition.TopicId, static partition => partition.Partition).Select(static topic => KeyValuePair.Create(topic.Key, topic.AsEnumerable())));

    /// <summary>Each topic may come once; its partitions in any order.</summary>
    public static PartitionSet Of(IEnumerable<KeyValuePair<TopicId, IEnumerable<int>>> topics)
    {
        var sorted = new Dictionary<TopicId, int[]>();
        foreach (var (topic, partitions) in topics)
        {
            int[] ascending = [.. partitions.Distinct().Order()];
            if (ascending.Length > 0)
            {
                sorted.Add(topic, ascending);
            }
        }

        return sorted.Count == 0 ? Empty : new PartitionSet(sorted);
    }

    public bool Contains(TopicIdPartition partition) => topics.TryGetValue(partition.TopicId, out var partitions) && Array.BinarySearch(partitions, partition.Partition) >= 0;

    public bool IsSubsetOf(PartitionSet other) => Count <= other.Count && this.All(other.Contains);

    public bool Overlaps(PartitionSet other) => this.Any(other.Contains);

    public PartitionSet Where(Func<TopicIdPartition, bool> isWanted)
    {
        var kept = new List<TopicIdPartition>(Count);
        foreach (var partition in this)
        {
            if (isWanted(partition))
            {
                kept.Add(partition);
            }
        }

        return kept.Count == Count ? this : Of(kept);
    }

    public PartitionSet Except(PartitionSet other) => Where(partition => !other.Contains(partition));

    public PartitionSet Intersect(PartitionSet other) => Where(other.Contains);

    public PartitionSet Union(PartitionSet other) => other.Count == 0 ? this : Count == 0 ? other : Of(this.Concat(other));

    public bool Equals(PartitionSet? other)
    {
        if (ReferenceEquals(this, other))
        {
            return true;
        }

        return other is not null && Count == other.Count && topics.Count == other.topics.Count
            && topics.All(topic => other.topics.TryGetValue(topic.Key, out var partitions) && partitions.AsSpan().SequenceEqual(topic.Value));
    }

    public override bool Equals(object? obj) => Equals(obj as PartitionSet);

    public override int GetHashCode()
    {
        var hash = Count;
        foreach (var (topic, partitions) in topics)
        {
            hash ^= HashCode.Combine(topic, partitions.Length, partitions[0], partitions[^1]);
        }

        return hash;
    }

    public IEnumerator<TopicIdPartition> GetEnumerator()
    {
        foreach (var (topic, partitions) in topics)
        {
            foreach (var partition in partitions)
            {
                yield return new TopicIdPartition(topic, partition);
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => string.Join(' ', topics.Select(static topic => $"{topic.Key}[{string.Join(',', topic.Value)}]"));
}
