using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Figures;

/// <summary>Finds out how far the groups are behind that this node coordinates.</summary>
internal sealed class LagReader(ClusterState cluster, LocalPartitions partitions, GroupCoordinators groups, ShareProgress shares, NodePeers peers)
{
    /// <summary>The history has room for about as many series.</summary>
    private const int MaxIdleGroups = 2_000;

    private IdleGroups idle = new(0, [], []);

    /// <summary>Returns the lag of the active groups, and of the idle ones that were used last.</summary>
    public async Task<IReadOnlyList<GroupFigures>> LookAsync()
    {
        var active = groups.Directory.Active<GroupOverview>().DistinctBy(static group => group.GroupId).ToList();
        var ids = active.Select(static group => group.GroupId).ToHashSet();
        RefreshIdle();
        var read = await ReadAsync(active, idle.Shares.Where(id => !ids.Contains(id))).ConfigureAwait(false);
        var partitions = read.SelectMany(static group => group.Partitions).Select(static one => one.Partition).Union(idle.Partitions);
        var ends = await EndsAsync(partitions).ConfigureAwait(false);
        return [.. read.Select(group => Of(group, ends)), .. idle.FiguresAt(ends).Where(figures => !ids.Contains(figures.Group))];
    }

    private static ReadGroup ReadOf(RestingGroup idle) => ReadOf(idle.Id, idle.Positions.Select(static one => (one.Partition, one.Offset)));

    private static ReadGroup ReadOf(string groupId, IEnumerable<(TopicPartition Partition, Offset Offset)> offsets) => new(groupId,
    [
        .. from one in offsets
           where one.Offset.Value >= 0 && !QueueServiceOptions.IsHubOrigin(groupId, one.Partition.Topic)
           select new ReadPartition(one.Partition, one.Offset.Value),
    ]);

    private void RefreshIdle()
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

            idle = new(
                version,
                [.. others.UnorderedItems.Select(static item => ReadOf(item.Element)).Where(static group => group.Partitions.Count > 0)],
                [.. shares.UnorderedItems.Select(static item => item.Element.Id)]);
        }
    }

    private async Task<List<ReadGroup>> ReadAsync(List<GroupOverview> active, IEnumerable<string> idleShares)
    {
        var read = new List<ReadGroup>();
        foreach (var group in active.Where(static group => group.Type != GroupType.Share))
        {
            var reply = await groups.AskAsync<GroupReply.FetchOffsets>(group.GroupId, new GroupRequest.FetchOffsets(CoordinatorCall.NextToken(), null)).ConfigureAwait(false);
            read.Add(ReadOf(group.GroupId, reply.Offsets.Select(static one => (one.Partition, one.Offset))));
        }

        var sharing = active.Where(static group => group.Type == GroupType.Share)
            .ToLookup(static group => group.State == GroupState.Empty, static group => group.GroupId);
        read.AddRange(await shares.ReadAsync(sharing[false], [.. sharing[true], .. idleShares]).ConfigureAwait(false));
        read.RemoveAll(static group => group.Partitions.Count == 0);
        return read;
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

    /// <summary>The sampled idle groups. The lag of their offsets changes only with the ends of their partitions.</summary>
    private sealed record IdleGroups(long Version, ReadGroup[] Committed, string[] Shares)
    {
        private long?[] knownEnds = [];
        private GroupFigures[] figures = [];

        public TopicPartition[] Partitions { get; } =
            [.. Committed.SelectMany(static group => group.Partitions).Select(static one => one.Partition).Distinct()];

        public GroupFigures[] FiguresAt(Dictionary<TopicPartition, long> ends)
        {
            long?[] current = [.. Partitions.Select(partition => ends.TryGetValue(partition, out var end) ? end : (long?)null)];
            if (!current.SequenceEqual(knownEnds))
            {
                knownEnds = current;
                figures = [.. Committed.Select(group => Of(group, ends))];
            }

            return figures;
        }
    }
}
