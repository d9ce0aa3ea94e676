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
    public async Task<IReadOnlyList<GroupFigures>> LookAsync()
    {
        var all = groups.Directory.All<GroupOverview>().ToArray();
        return all.Length == 0 ? [] : await LookAsync(all).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<GroupFigures>> LookAsync(GroupOverview[] all)
    {
        var read = new List<ReadGroup>();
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
