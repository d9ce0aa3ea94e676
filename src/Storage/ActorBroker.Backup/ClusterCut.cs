using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;

namespace ActorBroker.Backup;

/// <summary>The point at which a backup ends: a high watermark for each partition, and the groups' offsets.</summary>
/// <param name="IsConsistent">Whether each transaction is in the cut completely or not at all; null if that is unknown.</param>
internal sealed record ClusterCut(
    DateTimeOffset Time, Dictionary<TopicPartition, long> Ends, ILookup<TopicPartition, SavedGroupOffset> Groups, bool? IsConsistent);

/// <summary>
/// Reads a <see cref="ClusterCut"/>. Positions are read before the records that they refer to, so that even without transactions
/// nothing is skipped after a restore: first the services' state and the groups, then the records, and last their schemas.
/// </summary>
internal sealed class ClusterCutReader(BatchClient client, ITransferProgress progress, IReadOnlyList<TopicDescription> topics)
{
    private const int GroupsAtOnce = 32;

    private readonly List<TopicPartition> partitions =
        [.. topics.SelectMany(static topic => topic.Partitions.Select(one => new TopicPartition(topic.Name, one.Partition)))];

    private readonly HashSet<string> skippedGroups = [];

    public IReadOnlyList<TopicPartition> Partitions => partitions;

    /// <summary>Gets a sentence for each group that could not be read, and for each topic that has outgrown the plan.</summary>
    public List<string> Omissions { get; } = [];

    /// <summary>Gets the partition counts of the cluster's copyable topics, as they were just after the last cut.</summary>
    public Dictionary<string, int> PartitionCounts { get; private set; } = [];

    public async Task<ClusterCut> ReadAsync(CancellationToken cancellation)
    {
        var owners = (await client.TryReadInventoryAsync(cancellation) ?? BatchClient.DefaultInventory).OwnedTopics()
            .Where(static owned => owned.Topic.IsState).ToLookup(static owned => owned.Topic.Name, static owned => owned.Owner.Name);
        var byOrder = partitions.ToLookup(partition => owners[partition.Topic].FirstOrDefault() switch
        {
            null => 1,
            Inventory.Registry => 2,
            _ => 0,
        });

        // Share groups take no part in transactions. This also opens the connections before commits are held.
        var earlier = await client.OffsetsAsync(partitions, OffsetSpec.Latest, cancellation);
        var shares = await ReadGroupsAsync(isShare: true, (group, token) => ReadShareGroupAsync(group, earlier, token), cancellation);
        var (cut, isConsistent) = await new CommitPause(client).RunAsync(
            async () =>
            {
                var time = client.UtcNow;
                var states = await client.OffsetsAsync(byOrder[0], OffsetSpec.Latest, cancellation);
                var groups = await ReadGroupsAsync(isShare: false, ReadGroupAsync, cancellation);
                var records = await client.OffsetsAsync(byOrder[1], OffsetSpec.Latest, cancellation);
                var schemas = await client.OffsetsAsync(byOrder[2], OffsetSpec.Latest, cancellation);
                return new ClusterCut(
                    time, states.Concat(records).Concat(schemas).ToDictionary(),
                    groups.Concat(shares).ToLookup(static one => one.Partition, static one => one.Offset), null);
            },
            cancellation);
        PartitionCounts = (await client.Admin.ListTopicsAsync(cancellation: cancellation)).Where(BackupRun.IsCopyable)
            .ToDictionary(static topic => topic.Name, static topic => topic.Partitions.Count);
        return cut with { IsConsistent = isConsistent };
    }

    /// <summary>The positions in a cut can be past records that were written to partitions which the run does not copy.</summary>
    public void NameNewPartitions()
    {
        var counts = PartitionCounts;
        var omissions = topics.Where(topic => counts.GetValueOrDefault(topic.Name) > topic.Partitions.Count).Select(static topic =>
            $"Topic {topic.Name} got new partitions during the backup, and their records are not in it. Run the backup again.");
        foreach (var omission in omissions.Except(Omissions).ToList())
        {
            Omissions.Add(omission);
            progress.Warn(omission);
        }
    }

    private async Task<List<GroupPosition>> ReadGroupsAsync(
        bool isShare, Func<string, CancellationToken, Task<List<GroupPosition>>> read, CancellationToken cancellation)
    {
        var found = new List<GroupPosition>();
        var groups = (await client.Admin.ListGroupsAsync(cancellation: cancellation))
            .Where(group => group.Type.Equals("share", StringComparison.OrdinalIgnoreCase) == isShare);
        foreach (var chunk in groups.Select(static group => group.GroupId).Chunk(GroupsAtOnce))
        {
            found.AddRange((await Task.WhenAll(chunk.Select(TryReadAsync))).SelectMany(static offsets => offsets));
        }

        return found;

        async Task<List<GroupPosition>> TryReadAsync(string group)
        {
            try
            {
                return await client.Cluster.RetryAsync(token => read(group, token), cancellation);
            }
            catch (KafkaException error) when (error.Error is ErrorCode.GroupIdNotFound or ErrorCode.GroupAuthorizationFailed)
            {
                lock (skippedGroups)
                {
                    if (error.Error == ErrorCode.GroupAuthorizationFailed && skippedGroups.Add(group))
                    {
                        Omissions.Add($"Skipped group {group}: {error.Message}");
                        progress.Warn(Omissions[^1]);
                    }
                }

                return [];
            }
        }
    }

    private async Task<List<GroupPosition>> ReadGroupAsync(string id, CancellationToken cancellation) =>
    [
        .. from offset in await client.Admin.ListGroupOffsetsAsync(id, cancellation: cancellation)
           where IsPresent(id, offset.Partition, offset.Offset, offset.Error)
           select new GroupPosition(offset.Partition, new(id, IsShare: false, offset.Offset, offset.Metadata)),
    ];

    /// <param name="earlier">High watermarks from before this call.</param>
    private async Task<List<GroupPosition>> ReadShareGroupAsync(
        string group, Dictionary<TopicPartition, long> earlier, CancellationToken cancellation)
    {
        var found = new List<GroupPosition>();
        foreach (var share in await client.Admin.ListShareGroupOffsetsAsync(group, cancellation))
        {
            if (!earlier.TryGetValue(share.Partition, out var end) || !IsPresent(group, share.Partition, share.StartOffset, share.Error))
            {
                continue;
            }

            // The reported start offset trails the acknowledgements. The lag shows how many records beyond it are finished.
            var saved = new SavedGroupOffset(
                group, IsShare: true, share.Lag == 0 ? Math.Max(share.StartOffset, end) : share.StartOffset, null);
            if (share.Lag != 0)
            {
                saved = await TryReadShareStateAsync(group, share.Partition, cancellation) is { } state
                    ? saved with
                    {
                        Offset = state.StartOffset,
                        Deliveries = [.. state.Records.Select(
                            static one => new SavedDeliveries(one.FirstOffset, one.LastOffset, one.DeliveryState, one.DeliveryCount))],
                    }
                    : saved with { HasUnsavedDeliveries = share.Lag < 0 || share.StartOffset + share.Lag < end };
            }

            found.Add(new(share.Partition, saved));
        }

        return found;
    }

    /// <summary>Returns null without ClusterAction on the cluster.</summary>
    private async Task<SharePartitionState?> TryReadShareStateAsync(string group, TopicPartition partition, CancellationToken cancellation)
    {
        try
        {
            var id = new TopicIdPartition(new TopicId(topics.First(topic => topic.Name == partition.Topic).TopicId), partition.Partition);
            return await client.Admin.ShareGroups.DescribeStatesAsync(group, [id], cancellation)
                is [{ Error: ErrorCode.None, StartOffset: >= 0 } state] ? state : null;
        }
        catch (KafkaException error) when (!error.IsRetriable)
        {
            return null;
        }
    }

    private static bool IsPresent(string group, TopicPartition partition, long offset, ErrorCode error)
    {
        if (error != ErrorCode.UnknownTopicOrPartition)
        {
            KafkaException.ThrowIf(error, $"Failed to read the offset of group {group} in {partition}.");
        }

        return offset >= 0;
    }

    private sealed record GroupPosition(TopicPartition Partition, SavedGroupOffset Offset);
}
