using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Backup;

/// <summary>Captures settings and offsets at the start of a backup, and decides which earlier files are still valid.</summary>
internal sealed class BackupPlanner(BatchClient client, ITransferProgress progress, BackupManifest? completed, BackupManifest? interrupted)
{
    private static readonly string[] InheritedSettings =
    [
        "cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms", "max.message.bytes",
        "message.timestamp.type",
    ];

    private ClusterCutReader? reader;
    private ClusterCut? cut;

    public DateTimeOffset StartedAt { get; } = client.UtcNow;

    /// <summary>Gets the high watermarks up to which the run copies.</summary>
    public Dictionary<TopicPartition, long> Ends => cut?.Ends ?? [];

    public async Task<List<SavedTopic>> PlanAsync(IReadOnlyList<TopicDescription> topics, CancellationToken cancellation)
    {
        reader = new ClusterCutReader(client, progress, topics);
        var starts = await client.OffsetsAsync(reader.Partitions, OffsetSpec.Earliest, cancellation);
        cut = await reader.ReadAsync(cancellation);
        var groups = cut.Groups;
        var creators = await TopicCreators.ReadAsync(client.Admin, topics.Select(static topic => topic.Name), cancellation);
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
                if (before?.NextOffset() < starts[partition] && !PartitionBackup.IsPurged(saved))
                {
                    progress.Warn(PartitionBackup.Missed(partition, before.NextOffset(), starts[partition]));
                }

                var isOutdated = before?.NextOffset() < Ends[partition] && MayHaveLostTombstones(saved, before);
                saved.Partitions[index] = before is null || isOutdated
                    ? new SavedPartition(starts[partition], StartedAt, [], [.. groups[partition]])
                    : before with { StartOffset = starts[partition], Groups = [.. groups[partition]] };
            }

            planned.Add(saved with { Creator = creators.GetValueOrDefault(topic.Name) });
        }

        return planned;
    }

    /// <summary>Moves the end of the planned topics to the present.</summary>
    public async Task AdvanceAsync(IEnumerable<SavedTopic> topics, CancellationToken cancellation)
    {
        cut = await reader!.ReadAsync(cancellation);
        foreach (var topic in topics)
        {
            for (var index = 0; index < topic.Partitions.Length; index++)
            {
                topic.Partitions[index] = topic.Partitions[index] with { Groups = [.. cut.Groups[new TopicPartition(topic.Name, index)]] };
            }
        }
    }

    /// <summary>Returns a topic with partitions that the plan omits. The cut's positions can be past their records.</summary>
    public string? FindGrown(BackupManifest manifest, BackupRequest request)
    {
        var counts = reader!.PartitionCounts;
        var planned = manifest.Topics.ToDictionary(static topic => topic.Name, static topic => topic.Partitions.Length);
        return (request.IsExplicit ? planned.Keys : request.SelectTopics(counts.Keys))
            .FirstOrDefault(name => counts.GetValueOrDefault(name) > planned.GetValueOrDefault(name));
    }

    /// <summary>Records the point at which the run ends.</summary>
    /// <param name="passedEnd">Whether a partition was copied beyond its planned end.</param>
    /// <param name="isOutrun">Whether records are missing that a group had yet to process.</param>
    public BackupManifest Complete(BackupManifest manifest, BackupRequest request, bool passedEnd, bool isOutrun)
    {
        reader!.NameNewPartitions();
        var grown = FindGrown(manifest, request);
        var isConsistent = passedEnd || isOutrun || grown is not null ? false : cut!.IsConsistent;
        if (isConsistent == false)
        {
            var cause = passedEnd
                ? "Compaction kept removing records during the run. Raise min.compaction.lag.ms, and run the backup again."
                : isOutrun ? "Records that a group had yet to process kept being deleted during the run. Run the backup again."
                : grown is not null ? $"Topics such as {grown} kept being created or expanded during the run. Run the backup again."
                : "Commits could not be held. That needs Alter on the cluster, this release on all brokers, and a reply within 5 s.";
            progress.Warn($"The backup may have only a part of some transactions, so a restore will stop connectors and queries. {cause}");
        }

        return manifest with { CutAt = cut!.Time, IsConsistent = isConsistent, Omissions = reader.Omissions };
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
            new SavedPartition[topic.Partitions.Count])
        {
            Owner = TopicOwnership.From(configs.Entries)?.Owner.Text,
        };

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
}
