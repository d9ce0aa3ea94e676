using System.Collections.Concurrent;
using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>The partitions with a replica on this node, for handlers to look up without asking an actor.</summary>
public sealed class LocalPartitions
{
    private readonly ConcurrentDictionary<TopicPartition, Partition> byName = new();
    private readonly ConcurrentDictionary<TopicIdPartition, Partition> byId = new();

    public LocalPartitions()
    {
        Changes = new PartitionChangeFeed(this);
        LedSizes = new LedTopicSizes(this);
    }

    public int Count => byName.Count;

    public IEnumerable<Partition> All => byName.Select(entry => entry.Value);

    /// <summary>The partition, or null when this node has no replica of it.</summary>
    public Partition? Find(string topic, int partition) => byName.GetValueOrDefault(new TopicPartition(topic, partition));

    /// <summary>The partition of exactly that topic, or null when this node has no replica of it.</summary>
    public Partition? Find(in TopicIdPartition partition) => byId.GetValueOrDefault(partition);

    /// <summary>What was counted for the topics that are here since the start of the node or of the topic, and for the whole node under an empty name.</summary>
    public Dictionary<string, TopicTotals> SumTraffic() => Traffic.Sum();

    /// <summary>The steps of the fail-over that is under way.</summary>
    public FailoverTimeline Failover { get; } = new();

    /// <summary>What clients write and read here.</summary>
    internal NodeTraffic Traffic { get; } = new();

    /// <summary>Gets or sets the reader of the remote store, before the node serves clients.</summary>
    internal IRemoteTier? RemoteTier { get; set; }

    /// <summary>Gets or sets the source of <see cref="Partition.FindHeldOffset"/>. It must not block.</summary>
    internal Func<Partition, long>? RetentionHolds { get; set; }

    /// <summary>Gets or sets the values of <see cref="Partition.RequiredFrom"/> that a service has reported.</summary>
    internal IReadOnlyDictionary<(Guid TopicId, int Partition), long>? RequiredOffsets { get; set; }

    /// <summary>Gets the test for a topic whose records must all stay until a service has reported its offsets.</summary>
    internal Predicate<string>? AwaitsRequiredOffsets { get; init; }

    /// <summary>Gets or sets the source of a new replica's <see cref="Partition.Account"/>. It must not block.</summary>
    internal Func<TopicId, Model.Services.StorageAccount?>? AccountOf { get; set; }

    /// <summary>Gets or sets the led partitions in which a transaction has stayed open.</summary>
    internal IReadOnlyList<Model.Figures.BlockedPartition> Blocked { get; set; } = [];

    internal PartitionChangeFeed Changes { get; }

    internal LedTopicSizes LedSizes { get; }

    internal bool Contains(Partition partition) => byName.TryGetValue(partition.Id, out var present) && present == partition;

    internal void Add(Partition partition)
    {
        partition.Account = AccountOf?.Invoke(partition.TopicId);
        byName[partition.Id] = partition;
        byId[new TopicIdPartition(partition.TopicId, partition.Id.Partition)] = partition;
        Changes.Add(partition);
    }

    internal void Remove(Partition partition)
    {
        Traffic.Leave(partition.Id.Topic);
        byName.TryRemove(new KeyValuePair<TopicPartition, Partition>(partition.Id, partition));
        byId.TryRemove(new KeyValuePair<TopicIdPartition, Partition>(new TopicIdPartition(partition.TopicId, partition.Id.Partition), partition));
        Changes.Add(partition);

        // Fetch sessions do not look up idle partitions again, and a replica that is blocked on its disk cannot notify them.
        partition.Readable.WakeAll();
    }
}
