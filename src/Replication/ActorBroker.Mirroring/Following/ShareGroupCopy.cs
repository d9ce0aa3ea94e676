using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Mirroring.Following;

/// <summary>Reads a share group's progress at the source, and writes it to this cluster.</summary>
internal sealed class ShareGroupCopy(FollowingSession session, ClusterSnapshot source, string group)
{
    /// <summary>Gets the local partitions in which the source has finished records that it does not identify.</summary>
    public List<TopicPartition> Inexact { get; } = [];

    /// <summary>Returns the positions by local partition.</summary>
    /// <param name="rangeOf">Returns a mirror's offsets. They must be known before this call, which relies on the source's lag.</param>
    public async Task<Dictionary<TopicPartition, SharePosition>> ReadAsync(
        IEnumerable<CommittedOffset> starts, Func<TopicPartition, (long Start, long End)> rangeOf, CancellationToken cancellation)
    {
        var positions = new Dictionary<TopicPartition, SharePosition>();
        IReadOnlyList<(CommittedOffset Start, long Lag)>? lags = null;
        foreach (var (partition, offset, epoch, _, _) in starts)
        {
            var (logStart, logEnd) = rangeOf(partition);
            positions[partition] = SharePosition.Of(offset, [], logStart, logEnd);
            if (offset >= logEnd || session.FindMirror(partition.Topic) is not { } mirror)
            {
                continue;
            }

            var origin = new TopicPartition(mirror.SourceName, partition.Partition);
            if (await ReadStateAsync(origin, epoch, cancellation).ConfigureAwait(false) is { } state)
            {
                positions[partition] = SharePosition.Of(Math.Max(offset, state.StartOffset), state.Records, logStart, logEnd);
                continue;
            }

            lags ??= await session.Source.AtCoordinatorAsync(
                group, CoordinatorKind.Group, (coordinator, token) => SourceGroups.FetchShareAsync(coordinator, group, token), cancellation)
                .ConfigureAwait(false);
            var (start, lag) = lags.Where(one => one.Start.Partition == origin && one.Start is { Error: ErrorCode.None, Offset: >= 0 })
                .Select(static one => (one.Start.Offset, one.Lag)).FirstOrDefault((offset, -1L));
            positions[partition] = SharePosition.Of(lag == 0 ? logEnd : start, [], logStart, logEnd);
            if (lag < 0 || (lag > 0 && start + lag < logEnd))
            {
                Inexact.Add(partition);
            }
        }

        return positions;
    }

    /// <exception cref="KafkaException">The group has members, or the link's owner may not change it.</exception>
    public async Task WriteAsync(ClusterClient client, Dictionary<TopicPartition, SharePosition> positions, CancellationToken cancellation)
    {
        var starts = positions.ToDictionary(static entry => entry.Key, static entry => entry.Value.StartOffset);
        foreach (var result in await new ShareGroupAdmin(client).AlterOffsetsAsync(group, starts, cancellation).ConfigureAwait(false))
        {
            result.ThrowIfFailed();
        }

        foreach (var (partition, position) in positions)
        {
            if (position.Records.Count > 0 && session.FindMirror(partition.Topic) is { } mirror)
            {
                var id = new TopicIdPartition(mirror.Id, partition.Partition);
                await session.NodeAdmin.ShareGroups.WriteStateAsync(group, id, position.Records, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns null without ClusterAction at the source, or if the stored state is missing or has a new leader.</summary>
    private async Task<SharePartitionState?> ReadStateAsync(TopicPartition partition, int leaderEpoch, CancellationToken cancellation)
    {
        if (session.IsShareStateDenied || source.Topics.GetValueOrDefault(partition.Topic) is not { } topic)
        {
            return null;
        }

        try
        {
            var id = new TopicIdPartition(new TopicId(topic.TopicId), partition.Partition);
            var state = await new ShareGroupAdmin(session.Source).DescribeStateAsync(group, id, leaderEpoch, cancellation)
                .ConfigureAwait(false);
            KafkaException.ThrowIf(state.Error);
            return state;
        }
        catch (KafkaException error) when (!error.IsRetriable || error.Error == ErrorCode.FencedLeaderEpoch)
        {
            session.IsShareStateDenied |= error.Error is ErrorCode.ClusterAuthorizationFailed or ErrorCode.UnsupportedVersion;
            return null;
        }
    }
}
