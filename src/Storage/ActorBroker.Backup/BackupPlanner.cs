using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Backup;

/// <summary>Captures settings and offsets at the start of a backup, and decides which earlier files are still valid.</summary>
internal sealed class BackupPlanner(BatchClient client, ITransferProgress progress, BackupManifest? completed, BackupManifest? interrupted)
{
    private static readonly string[] InheritedSettings =
    [
        "cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms", "max.message.bytes",
        "message.timestamp.type",
    ];

    public DateTimeOffset StartedAt { get; } = DateTimeOffset.UtcNow;

    /// <summary>Gets the high watermarks up to which the run copies.</summary>
    public Dictionary<TopicPartition, long> Ends { get; private set; } = [];

    public async Task<List<SavedTopic>> PlanAsync(IReadOnlyList<TopicDescription> topics, CancellationToken cancellation)
    {
        // Group offsets are read before the end offsets, so that the backup has everything a group processed or produced.
        var groups = await ReadGroupsAsync(cancellation);
        await WaitForCommitMarkersAsync(cancellation);
        var partitions = topics
            .SelectMany(static topic => topic.Partitions.Select(one => new TopicPartition(topic.Name, one.Partition))).ToList();
        var starts = await client.OffsetsAsync(partitions, OffsetSpec.Earliest, cancellation);
        Ends = await client.OffsetsAsync(partitions, OffsetSpec.Latest, cancellation);
        var planned = new List<SavedTopic>();
        foreach (var topic in topics)
        {
            var earlier = await FindEarlierAsync(topic, cancellation);
            var saved = await DescribeAsync(
                topic, earlier?.Generation ?? (completed?.Newest(topic.Name)?.Generation ?? 0) + 1, cancellation);
            for (var index = 0; index < saved.Partitions.Length; index++)
            {
                var partition = new TopicPartition(topic.Name, index);
                var before = earlier?.Partitions.ElementAtOrDefault(index);
                if (before?.NextOffset() < starts[partition])
                {
                    progress.Warn(PartitionBackup.Missed(partition, before.NextOffset(), starts[partition]));
                }

                var isOutdated = before?.NextOffset() < Ends[partition] && MayHaveLostTombstones(saved, before);
                saved.Partitions[index] = before is null || isOutdated
                    ? new SavedPartition(starts[partition], StartedAt, [], [.. groups[partition]])
                    : before with { StartOffset = starts[partition], Groups = [.. groups[partition]] };
            }

            planned.Add(saved);
        }

        return planned;
    }

    /// <summary>An increment that misses a tombstone would bring the deleted key back on restore.</summary>
    private bool MayHaveLostTombstones(SavedTopic topic, SavedPartition before) => topic.IsCompacted()
        && (StartedAt - before.CopiedAt).TotalMilliseconds
            >= long.Parse(topic.Setting("delete.retention.ms") ?? "0", CultureInfo.InvariantCulture);

    private async Task<SavedTopic> DescribeAsync(TopicDescription topic, int generation, CancellationToken cancellation)
    {
        KafkaException.ThrowIf(topic.Error, $"Failed to describe topic {topic.Name}.");
        var configs = (await client.Admin.DescribeConfigsAsync([ConfigResource.Topic(topic.Name)], cancellation: cancellation))[0];
        KafkaException.ThrowIf(configs.Error, $"Failed to read the settings of topic {topic.Name}. {configs.Message}");
        return new SavedTopic(
            topic.Name, generation, topic.TopicId, topic.Partitions.Min(static partition => partition.Replicas.Count),
            Values(static entry => entry.Source == ConfigSource.TopicConfig),
            Values(static entry => entry.Source != ConfigSource.TopicConfig && InheritedSettings.Contains(entry.Name)),
            new SavedPartition[topic.Partitions.Count]);

        Dictionary<string, string> Values(Func<ConfigEntry, bool> filter) => configs.Entries
            .Where(entry => entry.Value is not null && filter(entry))
            .ToDictionary(static entry => entry.Name, static entry => entry.Value!);
    }

    /// <summary>Returns the saved generation that the topic continues, or null if it needs a full copy.</summary>
    private async Task<SavedTopic?> FindEarlierAsync(TopicDescription topic, CancellationToken cancellation)
    {
        var earlier = interrupted?.Newest(topic.Name) ?? completed?.Newest(topic.Name);
        if (earlier is null || (earlier.TopicId == topic.TopicId && !await IsTruncatedAsync(earlier, cancellation)))
        {
            return earlier;
        }

        if (completed?.Newest(topic.Name) is { } kept)
        {
            progress.Warn($"Topic {topic.Name} was {(earlier.TopicId == topic.TopicId ? "truncated" : "recreated")} and is copied in full. "
                + $"To restore its earlier records, use --topic {topic.Name} --generation {kept.Generation}.");
        }

        return null;
    }

    private async Task<bool> IsTruncatedAsync(SavedTopic topic, CancellationToken cancellation)
    {
        foreach (var (index, saved) in topic.Partitions.Index())
        {
            var partition = new TopicPartition(topic.Name, index);
            if (Ends.GetValueOrDefault(partition, -1) < saved.NextOffset()
                || (saved.Files is [.., { LastLeaderEpoch: >= 0 } last]
                    && await client.EndOfEpochAsync(partition, last.LastLeaderEpoch, cancellation) is >= 0 and var end && end < last.To))
            {
                return true;
            }
        }

        return false;
    }

    private async Task<ILookup<TopicPartition, SavedGroupOffset>> ReadGroupsAsync(CancellationToken cancellation)
    {
        var found = new List<(TopicPartition Partition, SavedGroupOffset Offset)>();
        foreach (var group in await client.Admin.ListGroupsAsync(cancellation: cancellation))
        {
            var isShare = group.Type.Equals("share", StringComparison.OrdinalIgnoreCase);
            try
            {
                var offsets = await client.Cluster.RetryAsync(token => ReadOffsetsAsync(group.GroupId, isShare, token), cancellation);
                found.AddRange(
                    offsets.Select(one => (one.Partition, new SavedGroupOffset(group.GroupId, isShare, one.Offset, one.Metadata))));
            }
            catch (KafkaException error) when (error.Error is ErrorCode.GroupIdNotFound or ErrorCode.GroupAuthorizationFailed)
            {
                progress.Warn($"Skipped group {group.GroupId}: {error.Message}");
            }
        }

        return found.ToLookup(static entry => entry.Partition, static entry => entry.Offset);
    }

    private async Task<IEnumerable<CommittedOffset>> ReadOffsetsAsync(string group, bool isShare, CancellationToken cancellation)
    {
        var offsets = isShare
            ? [.. (await client.Admin.ListShareGroupOffsetsAsync(group, cancellation))
                .Select(static share => new CommittedOffset(share.Partition, share.StartOffset, -1, null, share.Error))]
            : await client.Admin.ListGroupOffsetsAsync(group, cancellation: cancellation);
        foreach (var offset in offsets.Where(static offset => offset.Error != ErrorCode.UnknownTopicOrPartition))
        {
            KafkaException.ThrowIf(offset.Error, $"Failed to read the offset of group {group} in {offset.Partition}.");
        }

        return offsets.Where(static offset => offset.Offset >= 0);
    }

    /// <summary>A coordinator acknowledges a commit before the markers reach the partitions, and a restore needs the markers.</summary>
    private async Task WaitForCommitMarkersAsync(CancellationToken cancellation)
    {
        HashSet<string>? committing = null;
        await client.Cluster.RetryAsync(
            async token =>
            {
                var listed = await client.Admin.Transactions.ListAsync(new TransactionFilter { States = ["PrepareCommit"] }, token);
                committing = [.. listed.Select(static one => one.TransactionalId).Where(id => committing?.Contains(id) != false)];
                return committing.Count == 0 ? true : throw new KafkaException(
                    ErrorCode.RequestTimedOut, $"Transaction {committing.First()} is still committing. Check for offline partitions.");
            },
            cancellation);
    }
}
