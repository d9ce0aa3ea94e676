using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>The metadata of a partition.</summary>
/// <param name="Leader">The leader's broker id; -1 if there is no leader.</param>
public sealed record PartitionDescription(int Partition, int Leader, int LeaderEpoch, IReadOnlyList<int> Replicas, IReadOnlyList<int> Isr, IReadOnlyList<int> OfflineReplicas, ErrorCode Error);

/// <summary>The metadata of a topic.</summary>
public sealed record TopicDescription(string Name, Guid TopicId, bool IsInternal, IReadOnlyList<PartitionDescription> Partitions, ErrorCode Error);

/// <summary>Nodes and topics at one moment.</summary>
internal sealed class ClusterSnapshot
{
    public static ClusterSnapshot Empty { get; } = new();

    public string? ClusterId { get; init; }

    public int ControllerId { get; init; } = -1;

    public IReadOnlyDictionary<int, BrokerAddress> Brokers { get; init; } = new Dictionary<int, BrokerAddress>();

    public IReadOnlyDictionary<string, TopicDescription> Topics { get; init; } = new Dictionary<string, TopicDescription>();

    public static ClusterSnapshot From(MetadataResponse response)
    {
        var brokers = new Dictionary<int, BrokerAddress>();
        foreach (var broker in response.Brokers)
        {
            brokers.Add(broker.NodeId, new BrokerAddress(broker.NodeId, broker.Host, broker.Port, broker.Rack));
        }

        var topics = response.Topics.Where(static topic => topic.Name is not null).ToDictionary(static topic => topic.Name!, Describe);
        return new ClusterSnapshot { ClusterId = response.ClusterId, ControllerId = response.ControllerId, Brokers = brokers, Topics = topics };
    }

    /// <summary>The partition's leader, or null when it is unknown or there is none.</summary>
    public BrokerAddress? LeaderOf(string topic, int partition) =>
        Topics.TryGetValue(topic, out var known) && (uint)partition < known.Partitions.Count && Brokers.TryGetValue(known.Partitions[partition].Leader, out var leader)
            ? leader
            : null;

    /// <summary>Returns the partition's leader epoch, or -1 if it is unknown.</summary>
    public int LeaderEpochOf(TopicPartition partition) =>
        Topics.TryGetValue(partition.Topic, out var known) && (uint)partition.Partition < known.Partitions.Count
            ? known.Partitions[partition.Partition].LeaderEpoch
            : -1;

    /// <summary>Returns the topic's error if no retry can fix it, such as a missing permission; otherwise null.</summary>
    public KafkaException? FatalErrorOf(string topic) =>
        Topics.GetValueOrDefault(topic)?.Error is { } error and (ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidTopicException)
            ? new KafkaException(error, $"Failed to load the metadata of topic {topic}: {error.Message()}.")
            : null;

    /// <summary>
    /// Combines this snapshot with one that was received later, so that neither a leader epoch (KIP-320) nor a partition
    /// count decreases. Returns <paramref name="received"/> itself if none of it is outdated.
    /// </summary>
    public ClusterSnapshot Merge(ClusterSnapshot received)
    {
        var outdated = received.Topics.Values.Where(IsOutdated).ToList();
        if (outdated.Count == 0 || received.ClusterId != ClusterId)
        {
            return received;
        }

        var topics = new Dictionary<string, TopicDescription>(received.Topics);
        foreach (var topic in outdated)
        {
            var known = Topics[topic.Name].Partitions;
            var newest = topic.Partitions.Select((partition, i) => i < known.Count && IsOlder(partition, known[i]) ? known[i] : partition);
            topics[topic.Name] = topic with { Partitions = [.. newest, .. known.Skip(topic.Partitions.Count)] };
        }

        // The outdated broker may not know the new leaders.
        var brokers = Brokers.Values.UnionBy(received.Brokers.Values, static broker => broker.NodeId);
        return new ClusterSnapshot
        {
            ClusterId = ClusterId,
            ControllerId = ControllerId,
            Brokers = brokers.ToDictionary(static broker => broker.NodeId),
            Topics = topics,
        };
    }

    private static bool IsOlder(PartitionDescription received, PartitionDescription known) =>
        received.LeaderEpoch >= 0 && received.LeaderEpoch < known.LeaderEpoch;

    /// <summary>A recreated topic starts again at epoch 0, so only descriptions with the same topic id are comparable.</summary>
    private bool IsOutdated(TopicDescription topic) =>
        topic.Error == ErrorCode.None && topic.TopicId != Guid.Empty
        && Topics.TryGetValue(topic.Name, out var known) && known.TopicId == topic.TopicId
        && (topic.Partitions.Count < known.Partitions.Count || topic.Partitions.Zip(known.Partitions, IsOlder).Contains(true));

    private static TopicDescription Describe(MetadataResponse.MetadataResponseTopic topic) => new(
        topic.Name!,
        topic.TopicId,
        topic.IsInternal,
        [.. topic.Partitions.OrderBy(static item => item.PartitionIndex).Select(partition => new PartitionDescription(
            partition.PartitionIndex, partition.LeaderId, partition.LeaderEpoch, partition.ReplicaNodes, partition.IsrNodes, partition.OfflineReplicas, partition.ErrorCode))],
        topic.ErrorCode);
}
