using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Figures;

/// <summary>Finds out how far the groups are behind that this node coordinates.</summary>
internal sealed class LagReader(ClusterState cluster, LocalPartitions partitions, GroupCoordinators groups, ShareProgress shares, NodePeers peers)
{
    /// <summary>The history has room for about as many series.</summary>
    private const int MaxIdleGroups = 2_000;

    private (long Version, RestingGroup[] Groups) idle = (0, []);

    /// <summary>Returns the lag of the active groups, and of the idle ones that were used last.</summary>
    public async Task<IReadOnlyList<GroupFigures>> LookAsync()
    {
        var active = groups.Directory.Active<GroupOverview>().DistinctBy(static group => group.GroupId).ToList();
        var ids = active.Select(static group => group.GroupId).ToHashSet();
        var resting = FindRecentIdle().Where(group => ids.Add(group.Id)).ToLookup(static group => group.Type == GroupType.Share);
        GroupOverview[] all = [.. active, .. resting[true].Select(static group => (GroupOverview)group.Overview)];
        return ids.Count == 0 ? [] : await LookAsync(all, [.. resting[false].Select(ReadOf)]).ConfigureAwait(false);
    }

    private static ReadGroup ReadOf(RestingGroup idle) =>
        new(idle.Id, [.. from one in idle.Positions where one.Offset.Value >= 0 select new ReadPartition(one.Partition, one.Offset.Value)]);

    private RestingGroup[] FindRecentIdle()
    {
        if (groups.Directory.RestingVersion is var version && version != idle.Version)
        {
            // Share groups have no commit times, and must neither displace the others nor be displaced.
            PriorityQueue<RestingGroup, long> shares = new(), others = new();
            foreach (var group in groups.Directory.Resting.Cast<RestingGroup>())
            {
                var recent = group.Type == GroupType.Share ? shares : others;
                if (recent.Count < MaxIdleGroups)
                {
                    recent.Enqueue(group, group.Recency);
                }
                else
                {
                    recent.EnqueueDequeue(group, group.Recency);
                }
            }

            idle = (version, [.. others.UnorderedItems.Concat(shares.UnorderedItems).Select(static item => item.Element)]);
        }

        return idle.Groups;
    }

    private async Task<IReadOnlyList<GroupFigures>> LookAsync(GroupOverview[] all, List<ReadGroup> read)
    {
        foreach (var group in all.Where(static group => group.Type != GroupType.Share))
        {
            var reply = await groups.AskAsync<GroupReply.FetchOffsets>(group.GroupId, new GroupRequest.FetchOffsets(CoordinatorCall.NextToken(), null)).ConfigureAwait(false);
            read.Add(new ReadGroup(group.GroupId, [.. reply.Offsets.Where(static offset => offset.Offset.Value >= 0).Select(static offset => new ReadPartition(offset.Partition, offset.Offset.Value))]));
        }

        if (Array.Exists(all, static group => group.Type == GroupType.Share))
        {
            read.AddRange(await shares.ReadAsync(all.Where(static group => group.Type == GroupType.Share).Select(static group => group.GroupId)).ConfigureAwait(false));
        }

        read.RemoveAll(static group => group.Partitions.Count == 0);
        var ends = await EndsAsync(read.SelectMany(static group => group.Partitions).Select(static one => one.Partition).Distinct()).ConfigureAwait(false);
        return [.. read.Select(group => Of(group, ends))];
    }

    private static GroupFigures Of(ReadGroup group, Dictionary<TopicPartition, long> ends)
    {
        var topics = new Dictionary<string, long>();
        foreach (var (partition, records) in group.Partitions)
        {
            if (ends.TryGetValue(partition, out var end))
            {
                topics[partition.Topic] = topics.GetValueOrDefault(partition.Topic) + Math.Max(0, end - records);
            }
        }

        return new GroupFigures(group.Group, topics.Values.Sum(), topics);
    }

    /// <summary>Where partitions end. A replica that follows knows it nearly as well as the leader; who has none asks, a message for each leader.</summary>
    private async Task<Dictionary<TopicPartition, long>> EndsAsync(IEnumerable<TopicPartition> wanted)
    {
        var ends = new Dictionary<TopicPartition, long>();
        var elsewhere = new List<(NodeId Leader, PartitionName Partition)>();
        foreach (var partition in wanted)
        {
            if (partitions.Find(partition.Topic, partition.Partition) is { HighWatermark.Value: >= 0 and var end })
            {
                ends[partition] = end;
            }
            else if (cluster.Image.FindTopic(partition.Topic) is { } topic && partition.Partition < topic.Partitions.Count && topic.Partitions[partition.Partition].Leader is var leader && leader != NodeId.None)
            {
                elsewhere.Add((leader, new PartitionName(partition.Topic, partition.Partition)));
            }
        }

        foreach (var asked in elsewhere.GroupBy(static one => one.Leader, static one => one.Partition))
        {
            PartitionName[] names = [.. asked];
            var answer = await peers.AskAsync(asked.Key, new NodeQuestion { Ends = names }).ConfigureAwait(false);
            foreach (var (name, end) in names.Zip(answer?.Ends ?? []).Where(static one => one.Second >= 0))
            {
                ends[new TopicPartition(name.Topic, name.Partition)] = end;
            }
        }

        return ends;
    }
}
