using ActorBroker.Coordination;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Node.Lag;

/// <summary>Reads the positions of the groups that this node coordinates. This class is thread-safe.</summary>
internal sealed class PositionReader(ClusterState cluster, GroupCoordinators groups, NodeShares shares, QueueServiceOptions queues)
{
    /// <summary>The finished ranges of a share partition that are sent to its leader. Further ones are only subtracted.</summary>
    private const int MaxFinishedRanges = 64;

    /// <summary>The number of a group's partitions without a position that are measured.</summary>
    private const int MaxUncommitted = 1_000;

    /// <summary>Reads an idle group without waking it. A share group's positions are not in its record.</summary>
    public GroupProgress Read(RestingGroup idle)
    {
        var positions = idle.Positions.Select(one => new Position(one.Partition, one.Offset.Value, IsSubscribed: false, idle.Recency));
        return Create(idle.Id, GroupState.Empty, positions) with { IsIdle = true };
    }

    /// <summary>Asks a group's actor. Returns null if the coordinator is loading or has moved, or a share state is unavailable.</summary>
    public async Task<GroupProgress?> ReadAsync(string groupId)
    {
        var request = new GroupRequest.ReadProgress(CoordinatorCall.NextToken());
        var reply = await groups.AskAsync<GroupReply.Progress>(groupId, request).ConfigureAwait(false);
        if (reply.Error is not (CoordinatorError.None or CoordinatorError.GroupIdNotFound or CoordinatorError.InvalidGroupId))
        {
            return null;
        }

        var positions = reply.Type == GroupType.Share
            ? await ReadShareAsync(groupId).ConfigureAwait(false)
            : reply.Offsets.Select(static one => new Position(one.Partition, one.Offset.Value, one.IsSubscribed, one.CommittedMs));
        if (positions is null)
        {
            return null;
        }

        var isShared = reply.Type == GroupType.Share || cluster.Image.OwnerOf(groupId) is { IsQueue: true };
        var group = Create(groupId, reply.State, positions) with { Steering = isShared ? FindSharedPause(groupId) : reply.Steering };
        var isReading = reply.State == GroupState.Stable && !group.IsManaged;
        return group with { Rebalances = reply.Rebalances, Uncommitted = isReading ? FindUncommitted(group, reply.Topics) : [] };
    }

    private GroupSteering? FindSharedPause(string groupId) =>
        GroupConfigs.PausedOf(cluster.Image.ConfigOf(ConfigResource.Group(groupId))) is { IsEmpty: false } paused
            ? new() { Paused = paused } : null;

    private TopicPartition[] FindUncommitted(GroupProgress group, IReadOnlyList<string> topics)
    {
        var image = cluster.Image;
        var committed = group.Positions.Select(static position => position.Partition).ToHashSet();
        var all = from topic in topics.Distinct().Order(StringComparer.Ordinal)
                  from number in Enumerable.Range(0, image.FindTopic(topic)?.Partitions.Count ?? 0)
                  select new TopicPartition(topic, number);
        var withheld = group.Steering?.FindWithheld() ?? PartitionSelection.None;
        return [.. all.Where(partition => !committed.Contains(partition) && !withheld.Contains(partition)).Take(MaxUncommitted)];
    }

    private GroupProgress Create(string groupId, GroupState state, IEnumerable<Position> positions)
    {
        var image = cluster.Image;
        var schedules = image.ConfigOf(ConfigResource.Group(groupId)).GetValueOrDefault(GroupConfigs.ShareDeliveryTimeHeader) is [_, ..];
        List<Position> valid = [];
        foreach (var position in positions)
        {
            if (position.Offset >= 0 && image.FindTopic(position.Partition.Topic) is { } topic
                && !QueueServiceOptions.IsHubOrigin(groupId, topic.Name))
            {
                var waits = schedules || image.FindMirror(topic.Id) is { IsReadOnly: true };
                valid.Add(waits ? position with { IsMeantToWait = true } : position);
            }
        }

        valid.Sort(static (one, other) => one.Partition.CompareTo(other.Partition));
        return new(groupId, state, valid)
        {
            IsManaged = groups.IsOfFeed(groupId) || groupId.StartsWith(queues.HubGroupPrefix, StringComparison.Ordinal)
                || image.OwnerOf(groupId) is { IsQueue: true },
        };
    }

    private async Task<IEnumerable<Position>?> ReadShareAsync(string groupId)
    {
        var request = new ShareGroupRequest.DescribeGroup(CoordinatorCall.NextToken());
        if ((await groups.AskAsync<ShareGroupReply.DescribeGroup>(groupId, request).ConfigureAwait(false)).Group is not { } group)
        {
            return null;
        }

        var summaries = await shares.Groups.ReadSummariesAsync(groupId, group.States.Begun).ConfigureAwait(false);
        var subscribed = group.Members.SelectMany(static member => member.Member.Topics).ToHashSet();
        return summaries.Values.Any(static reply => reply.Error == CoordinatorError.CoordinatorNotAvailable) ? null :
            from summary in summaries
            where summary.Value.State is not null
            let topic = @group.States.Names[summary.Key.TopicId]
            select PositionOf(new(topic, summary.Key.Partition), summary.Value.State!, subscribed.Contains(topic));
    }

    private static Position PositionOf(TopicPartition partition, ShareState state, bool isSubscribed)
    {
        var start = state.StartOffset.Value;
        List<long> finished = [];
        var listed = 0L;
        foreach (var batch in state.Batches.Where(static batch => batch.State is DeliveryState.Acknowledged or DeliveryState.Archived)
            .Where(batch => batch.Last.Value >= start).OrderBy(static batch => batch.First.Value).Take(MaxFinishedRanges))
        {
            var first = Math.Max(start, batch.First.Value);
            finished.AddRange(first, batch.Last.Value + 1);
            listed += batch.Last.Value + 1 - first;
        }

        var complete = Math.Max(listed, state.DeliveryCompleteCount);
        return new(partition, start, isSubscribed, state.WrittenMs)
        {
            Finished = finished is [] ? null : [.. finished],
            OtherFinished = complete - listed,
            Progress = start + complete,
        };
    }
}
