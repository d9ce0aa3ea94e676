using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Mirroring.Following;

/// <summary>A group's committed offsets, or a share group's start offsets.</summary>
internal sealed record GroupPositions(string Id, bool IsShare, IReadOnlyList<CommittedOffset> Offsets);

/// <summary>Reads the offsets of a link's groups from the source.</summary>
internal static class SourceGroups
{
    /// <summary>Requests are pipelined, so that a switch does not take one round trip for each group.</summary>
    private const int MaxConcurrentGroups = 64;

    /// <summary>Reads each group from the broker that lists it. A broker or group that fails does not affect the others.</summary>
    /// <param name="mustBeStable">Selects the source topics for which a pending transactional commit is a failure.</param>
    public static async Task<IReadOnlyCollection<GroupPositions>> LoadAsync(
        FollowingSession session, ClusterSnapshot source, Func<string, bool>? mustBeStable, Action<string, KafkaException> onFailure,
        CancellationToken cancellation)
    {
        if (source.Topics.GetValueOrDefault(TopicName.ConsumerOffsets)?.Partitions.Any(static partition => partition.Leader < 0) == true)
        {
            onFailure("some groups", new(ErrorCode.CoordinatorNotAvailable, $"the source's {TopicName.ConsumerOffsets} is partly offline"));
        }

        var groups = new ConcurrentDictionary<string, GroupPositions>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentGroups, CancellationToken = cancellation };
        await Task.WhenAll(source.Brokers.Values.Select(LoadBrokerAsync)).ConfigureAwait(false);
        return [.. groups.Values];

        async Task LoadBrokerAsync(BrokerAddress broker)
        {
            try
            {
                var connection = await session.Source.ConnectAsync(broker, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
                var listed = await GroupLister.ListAsync([(broker, connection)], null, null, cancellation).ConfigureAwait(false);
                var selected = listed.Where(group => session.Scope.HasGroup(group.GroupId));
                await Parallel.ForEachAsync(selected, parallel, (group, _) => LoadGroupAsync(connection, group)).ConfigureAwait(false);
            }
            catch (KafkaException error)
            {
                onFailure($"the groups on source broker {broker.NodeId}", error);
            }
        }

        async ValueTask LoadGroupAsync(BrokerConnection connection, GroupListing group)
        {
            try
            {
                var isShare = group.ProtocolType == "share";
                var offsets = await FetchAsync(connection, group.GroupId, isShare, cancellation).ConfigureAwait(false);

                // The second request names its partitions, so that transactions on other topics cannot delay a switch.
                var switched = offsets.Select(static one => one.Partition).Where(one => mustBeStable?.Invoke(one.Topic) == true).ToList();
                if (!isShare && switched is not [])
                {
                    var stable = GroupOffsets.FetchAsync(connection, group.GroupId, switched, requireStable: true, cancellation);
                    offsets = Committed(await stable.ConfigureAwait(false));
                }

                groups[group.GroupId] = new(group.GroupId, isShare, offsets);
            }
            catch (KafkaException error)
            {
                onFailure($"the source group {group.GroupId}", error);
            }
        }
    }

    /// <summary>Returns all offsets of a group from its coordinator in either cluster; none if the group does not exist.</summary>
    public static async Task<IReadOnlyList<CommittedOffset>> FetchAsync(
        BrokerConnection coordinator, string group, bool isShare, CancellationToken cancellation)
    {
        try
        {
            return Committed(isShare
                ? [.. (await FetchShareAsync(coordinator, group, cancellation).ConfigureAwait(false)).Select(static one => one.Start)]
                : await GroupOffsets.FetchAsync(coordinator, group, null, requireStable: false, cancellation).ConfigureAwait(false));
        }
        catch (KafkaException error) when (error.Error == ErrorCode.GroupIdNotFound)
        {
            return [];
        }
    }

    private static List<CommittedOffset> Committed(IReadOnlyList<CommittedOffset> offsets) =>
        offsets.FirstOrDefault(static one => one.Error.IsRetriable() && one.Error != ErrorCode.UnknownTopicOrPartition) is { } failed
            ? throw new KafkaException(failed.Error, $"partition {failed.Partition}")
            : [.. offsets.Where(static offset => offset is { Error: ErrorCode.None, Offset: >= 0 })];

    /// <summary>Returns the start offsets and lags of a share group.</summary>
    public static async Task<IReadOnlyList<(CommittedOffset Start, long Lag)>> FetchShareAsync(
        BrokerConnection coordinator, string group, CancellationToken cancellation)
    {
        var request = new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = group, Topics = null }] };
        var response = await coordinator.SendAsync<DescribeShareGroupOffsetsResponse>(request, cancellation).ConfigureAwait(false);
        var result = response.Groups.Single();
        KafkaException.ThrowIf(result.ErrorCode, result.ErrorMessage);
        return [.. result.Topics.SelectMany(static topic => topic.Partitions.Select(partition => (
            new CommittedOffset(
                new(topic.TopicName, partition.PartitionIndex), partition.StartOffset, partition.LeaderEpoch, null, partition.ErrorCode),
            partition.Lag)))];
    }
}
