using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Backup.Restoring;

/// <summary>Restores the offsets of consumer and streams groups, and the state of share groups.</summary>
internal sealed class GroupRestore(BatchClient client, RestoreReport report, IEnumerable<TopicRestore> topics)
{
    private readonly ILookup<(string Id, bool IsShare), (TopicPartition Partition, SavedGroupOffset Saved)> groups = topics
        .SelectMany(static topic => topic.Partitions.Zip(topic.Logs))
        .SelectMany(static target =>
            target.Second.Saved.Groups.Select(saved => (Partition: target.First, Saved: EndAt(saved, target.Second.EndOffset))))
        .ToLookup(static offset => (offset.Saved.Group, offset.Saved.IsShare));

    public IEnumerable<string> Ids => groups.Select(static group => group.Key.Id);

    /// <summary>Finds conflicts with the target's groups without changing them.</summary>
    public async Task CheckAsync(CancellationToken cancellation)
    {
        foreach (var group in groups.Count > 0 ? await client.Admin.ListGroupsAsync(cancellation: cancellation) : [])
        {
            var isShare = group.Type.Equals("share", StringComparison.OrdinalIgnoreCase);
            if (groups.Contains((group.GroupId, !isShare)))
            {
                throw new BackupException($"Group {group.GroupId} already exists as a {group.Type} group. Delete it, or use --no-groups.");
            }

            if (groups.Contains((group.GroupId, isShare)) && group.State is not ("Empty" or GroupDescription.Dead))
            {
                throw new BackupException($"Group {group.GroupId} has active members. Stop them, or use --no-groups.");
            }
        }

        report.Groups = groups.Count;
        foreach (var group in groups)
        {
            if (group.Any(one => one.Saved.HasUnsavedDeliveries || (!report.OffsetsPreserved && one.Saved.Deliveries is [_, ..])))
            {
                OmitDeliveries(
                    group.Key.Id, report.OffsetsPreserved ? "the backup needed ClusterAction on the cluster" : "offsets are renumbered");
            }
        }
    }

    public async Task WriteAsync(IRecordRestore records, CancellationToken cancellation)
    {
        foreach (var group in groups)
        {
            var offsets = group.ToDictionary(
                static one => one.Partition,
                one => new OffsetAndMetadata(records.Translate(one.Partition, one.Saved), -1, one.Saved.Metadata));
            await client.Cluster.RetryAsync(
                async token =>
                {
                    var results = group.Key.IsShare
                        ? await client.Admin.ShareGroups.AlterOffsetsAsync(
                            group.Key.Id, offsets.ToDictionary(static one => one.Key, static one => one.Value.Offset), token)
                        : await client.Admin.AlterGroupOffsetsAsync(group.Key.Id, offsets, token);
                    foreach (var result in results)
                    {
                        KafkaException.ThrowIf(result.Error, $"Failed to set the offset of group {group.Key.Id} in {result.Item}.");
                    }

                    return results;
                },
                cancellation);
            if (report.OffsetsPreserved)
            {
                await WriteDeliveriesAsync(group.Key.Id, group.Where(static one => one.Saved.Deliveries is [_, ..]), cancellation);
            }
        }
    }

    /// <summary>
    /// A queue reserves offsets beyond the end of its log. An ordinary share group, as for a renamed topic, must not
    /// get them.
    /// </summary>
    private static SavedGroupOffset EndAt(SavedGroupOffset saved, long end) => saved with
    {
        Deliveries = saved.Deliveries?.Where(one => one.First < end).Select(one => one with { Last = Math.Min(one.Last, end - 1) })
            .ToList(),
    };

    private async Task WriteDeliveriesAsync(
        string group, IEnumerable<(TopicPartition Partition, SavedGroupOffset Saved)> states, CancellationToken cancellation)
    {
        try
        {
            foreach (var (partition, saved) in states)
            {
                var topic = await client.Cluster.GetTopicAsync(partition.Topic, cancellation);
                await client.Admin.ShareGroups.WriteStateAsync(
                    group, new TopicIdPartition(new TopicId(topic.TopicId), partition.Partition),
                    [.. saved.Deliveries!.Select(static one => new DeliveredRecords(one.First, one.Last, one.State, one.Count))],
                    cancellation);
            }
        }
        catch (KafkaException error) when (error.Error == Protocol.ErrorCode.ClusterAuthorizationFailed)
        {
            OmitDeliveries(group, "the restore needs ClusterAction on the cluster");
        }
    }

    private void OmitDeliveries(string group, string reason) =>
        report.Omit($"Share group {group} receives the records that it acknowledged beyond its start offsets again, because {reason}.");
}
