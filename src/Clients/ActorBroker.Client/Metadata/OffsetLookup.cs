using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Finds offsets by position or time at the leaders of partitions.</summary>
internal static class OffsetLookup
{
    private const int DebuggingReplicaId = -2;
    private const int MaxLeaderAgeMs = 1000;
    private const int MaxRefreshWaitMs = 500;

    /// <summary>Finds offsets in the whole log, including the records above the high watermark.</summary>
    public static async Task<IReadOnlyList<OffsetListing>> ListUnreplicatedAsync(
        ClusterClient cluster, IReadOnlyDictionary<TopicPartition, OffsetSpec> specs, CancellationToken cancellation)
    {
        // A Kafka follower also responds to the debugging id, so an ordinary lookup first finds the current leaders.
        await ListAsync(cluster, specs, readCommitted: false, cancellation).ConfigureAwait(false);
        return await ListAsync(cluster, specs, readCommitted: false, cancellation, replicaId: DebuggingReplicaId).ConfigureAwait(false);
    }

    /// <param name="onFound">Receives each result without waiting for the partitions that have no leader.</param>
    public static async Task<IReadOnlyList<OffsetListing>> ListAsync(
        ClusterClient cluster, IReadOnlyDictionary<TopicPartition, OffsetSpec> specs, bool readCommitted, CancellationToken cancellation,
        Action<OffsetListing>? onFound = null, int replicaId = -1)
    {
        var left = new List<Wanted>(specs.Count);
        foreach (var (partition, spec) in specs)
        {
            left.Add(new Wanted(partition, spec.Timestamp));
        }

        var found = new List<OffsetListing>(left.Count);
        await cluster.RetryAsync(
            async token =>
            {
                await AskOnceAsync(cluster, left, readCommitted, replicaId, token).ConfigureAwait(false);
                foreach (var one in left.Where(static one => one.IsFound))
                {
                    found.Add(one.Answer!);
                    onFound?.Invoke(one.Answer!);
                }

                left.RemoveAll(static one => one.IsFound);
                return left.Count == 0
                    ? found
                    : throw new KafkaException(ErrorCode.LeaderNotAvailable, $"failed to look up the offset of {left[0].Partition}");
            },
            cancellation).ConfigureAwait(false);
        return found;
    }

    private static async Task AskOnceAsync(
        ClusterClient cluster, List<Wanted> partitions, bool readCommitted, int replicaId, CancellationToken cancellation)
    {
        foreach (var one in partitions)
        {
            cluster.UseTopic(one.Partition.Topic); // So that one request loads them all.
        }

        if (partitions.Exists(one => cluster.Snapshot.Topics.GetValueOrDefault(one.Partition.Topic)
            is { Partitions.Count: > 0 and var count } && one.Partition.Partition >= count))
        {
            // The partition may have been added since the metadata was cached.
            await cluster.RefreshAsync(cancellation).ConfigureAwait(false);
        }

        // A replaced leader that is cut off rejects a lookup of the end, but keeps returning its own start without an error.
        if (cluster.Snapshot.Brokers.Count > 1 && partitions.Exists(static one => one.Timestamp != OffsetSpec.Latest.Timestamp))
        {
            await cluster.RefreshIfOlderAsync(MaxLeaderAgeMs, MaxRefreshWaitMs, cancellation).ConfigureAwait(false);
        }

        var byLeader = new Dictionary<BrokerAddress, List<Wanted>>();
        foreach (var one in partitions)
        {
            var (name, number) = (one.Partition.Topic, one.Partition.Partition);
            var topic = await cluster.GetTopicAsync(name, cancellation).ConfigureAwait(false);
            if (number < 0 || number >= topic.Partitions.Count)
            {
                one.Answer = new OffsetListing(one.Partition, -1, -1, -1, ErrorCode.UnknownTopicOrPartition);
            }
            else if (cluster.Snapshot is var snapshot && snapshot.LeaderOf(name, number) is { } leader)
            {
                one.LeaderEpoch = snapshot.LeaderEpochOf(one.Partition);
                if (!byLeader.TryGetValue(leader, out var list))
                {
                    byLeader.Add(leader, list = []);
                }

                list.Add(one);
            }
        }

        foreach (var (leader, list) in byLeader)
        {
            var connection = await cluster.ConnectAsync(leader, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
            var topics = ByTopic(list);
            var request = Request(topics, readCommitted);
            request.ReplicaId = replicaId;
            var response = await connection.SendAsync<ListOffsetsResponse>(request, cancellation).ConfigureAwait(false);
            foreach (var topic in response.Topics)
            {
                foreach (var partition in topic.Partitions)
                {
                    if (topics.GetValueOrDefault(topic.Name)?.GetValueOrDefault(partition.PartitionIndex) is { } one)
                    {
                        one.Answer = new OffsetListing(one.Partition, partition.Offset, partition.Timestamp, partition.LeaderEpoch, partition.ErrorCode);
                    }
                }
            }
        }
    }

    private static Dictionary<string, Dictionary<int, Wanted>> ByTopic(List<Wanted> partitions)
    {
        var topics = new Dictionary<string, Dictionary<int, Wanted>>();
        foreach (var one in partitions)
        {
            if (!topics.TryGetValue(one.Partition.Topic, out var ofTopic))
            {
                topics.Add(one.Partition.Topic, ofTopic = []);
            }

            ofTopic.Add(one.Partition.Partition, one);
        }

        return topics;
    }

    private static ListOffsetsRequest Request(Dictionary<string, Dictionary<int, Wanted>> topics, bool readCommitted) => new()
    {
        ReplicaId = -1,
        IsolationLevel = readCommitted ? (sbyte)1 : (sbyte)0,
        Topics = [.. topics.Keys.Select(name => new ListOffsetsRequest.ListOffsetsTopic
        {
            Name = name,
            Partitions = [.. topics[name].Values.Select(static one => new ListOffsetsRequest.ListOffsetsPartition
            {
                PartitionIndex = one.Partition.Partition,
                CurrentLeaderEpoch = one.LeaderEpoch,
                Timestamp = one.Timestamp,
            })],
        })],
    };

    /// <summary>A partition that is asked about, until there is an answer that does not pass. A class, so that no code for tables of it is compiled when a command starts.</summary>
    private sealed class Wanted(TopicPartition partition, long timestamp)
    {
        public TopicPartition Partition => partition;

        public long Timestamp => timestamp;

        public int LeaderEpoch { get; set; } = -1;

        public OffsetListing? Answer { get; set; }

        public bool IsFound => Answer is { } answer && (!answer.Error.IsRetriable() || answer.Error == ErrorCode.UnknownTopicOrPartition);
    }
}
