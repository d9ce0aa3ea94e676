using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Compares stored positions with the leaders' logs (KIP-320), for callers that need the result before they fetch.</summary>
internal static class PositionValidator
{
    /// <summary>
    /// Returns each position with the current topic id and leader epoch. Its offset is lowered to where the logs diverge, which is 0 in
    /// a recreated topic. A position without an epoch can only be compared with the end of the log.
    /// </summary>
    /// <exception cref="KafkaException">A partition is unavailable.</exception>
    public static Task<Dictionary<TopicPartition, LogPosition>> ValidateAsync(
        ClusterClient cluster, IReadOnlyDictionary<TopicPartition, LogPosition> positions, CancellationToken cancellation) =>
        cluster.RetryAsync(
            async token =>
            {
                foreach (var topic in positions.Keys.Select(static partition => partition.Topic).Distinct())
                {
                    await cluster.LoadTopicAsync(topic, token).ConfigureAwait(false);
                }

                var snapshot = cluster.Snapshot;
                Dictionary<TopicPartition, LogPosition> valid = [];
                foreach (var led in positions.GroupBy(one => snapshot.LeaderOf(one.Key.Topic, one.Key.Partition)))
                {
                    var leader = led.Key ?? throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{led.First().Key} has no leader");
                    var connection = await cluster.ConnectAsync(leader, ConnectionPurpose.General, token).ConfigureAwait(false);
                    var response = await connection.SendAsync<OffsetForLeaderEpochResponse>(CreateRequest(snapshot, led), token)
                        .ConfigureAwait(false);
                    foreach (var (partition, position) in led)
                    {
                        valid[partition] = Resolve(snapshot, response, partition, position);
                    }
                }

                return valid;
            },
            cancellation);

    private static OffsetForLeaderEpochRequest CreateRequest(
        ClusterSnapshot snapshot, IEnumerable<KeyValuePair<TopicPartition, LogPosition>> positions)
    {
        var request = new OffsetForLeaderEpochRequest { ReplicaId = -1 };
        foreach (var topic in positions.GroupBy(static one => one.Key.Topic))
        {
            request.Topics.Add(new() { Topic = topic.Key });
            foreach (var (partition, position) in topic)
            {
                var current = snapshot.LeaderEpochOf(partition);
                request.Topics[^1].Partitions.Add(new()
                {
                    Partition = partition.Partition,
                    CurrentLeaderEpoch = current,
                    LeaderEpoch = position.LeaderEpoch < 0 ? current : Math.Min(position.LeaderEpoch, current),
                });
            }
        }

        return request;
    }

    private static LogPosition Resolve(
        ClusterSnapshot snapshot, OffsetForLeaderEpochResponse response, TopicPartition partition, LogPosition position)
    {
        var end = response.Topics.Find(topic => topic.Topic == partition.Topic)
            ?.Partitions.Find(one => one.Partition == partition.Partition);
        KafkaException.ThrowIf(end?.ErrorCode ?? ErrorCode.NetworkException, $"failed to validate the position in {partition}");
        var id = snapshot.Topics[partition.Topic].TopicId;
        var epoch = snapshot.LeaderEpochOf(partition);

        // A leader without a history of epochs proves nothing, so the fetches must validate the position.
        return !position.MayBeIn(id) ? new(id, epoch, 0)
            : end!.EndOffset < 0 ? position with { TopicId = id }
            : new(id, epoch, Math.Min(position.Offset, end.EndOffset));
    }
}
