using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Protocol;
using TopicConfigNames = ActorBroker.Model.Configs.TopicConfigNames;
using TopicConfigs = ActorBroker.Model.Configs.TopicConfigs;

namespace ActorBroker.Client;

/// <summary>Describes the records that new settings of a topic, or new topic defaults of brokers, would delete.</summary>
internal sealed class RetentionPreview(KafkaAdmin admin, long nowMs, CancellationToken cancellation)
{
    private const string BrokerPrefix = "log.";
    private const string Deletes = "delete";
    private const string Compacts = "compact";

    private static readonly string[] Names =
        [TopicConfigNames.CleanupPolicy, TopicConfigNames.RetentionMs, TopicConfigNames.RetentionBytes];

    private static readonly (long Ms, string Name)[] Units =
        [(86_400_000, "day"), (3_600_000, "hour"), (60_000, "minute"), (1000, "second")];

    private readonly DeletionPreview deletion = new(admin, cancellation);

    /// <summary>Returns no sentence if the changes keep every record for at least as long as before.</summary>
    /// <exception cref="KafkaException">The user may not describe the topic's settings.</exception>
    public async Task<List<string>> DescribeAsync(ConfigResource resource, IReadOnlyList<ConfigChange> changes)
    {
        var isTopic = resource.Type == ConfigResourceType.Topic;
        var prefix = isTopic ? "" : BrokerPrefix;
        var relevant = changes.Where(change => Array.Exists(Names, name => prefix + name == change.Name))
            .Select(change => change with { Name = change.Name[prefix.Length..] }).ToList();
        if (relevant is [] || !(isTopic || resource.Type == ConfigResourceType.Broker))
        {
            return [];
        }

        var source = isTopic ? ConfigSource.TopicConfig
            : resource.Name is "" ? ConfigSource.DynamicDefaultBrokerConfig
            : ConfigSource.DynamicBrokerConfig;
        var resources = isTopic ? [resource] : (await admin.ListTopicsAsync(includeInternal: true, cancellation).ConfigureAwait(false))
            .Select(static topic => ConfigResource.Topic(topic.Name)).ToList();
        var described = resources is [] ? []
            : await admin.DescribeConfigsAsync(resources, Names, cancellation: cancellation).ConfigureAwait(false);
        if (isTopic)
        {
            KafkaException.ThrowIf(described[0].Error, $"topic '{resource.Name}'");
        }

        var shortened = described.Where(static topic => topic.Error == ErrorCode.None)
            .Select(topic => new RetentionChange(topic.Resource.Name, RetentionOf(topic, source, []), RetentionOf(topic, source, relevant)))
            .Where(static change => change.IsShorter || change.IsSmaller || change.StartsCompacting).ToList();
        List<string> lines = [.. shortened.Take(DeletionPreview.MaxNamed).SelectMany(Describe)];
        if (shortened.Count > DeletionPreview.MaxNamed)
        {
            lines.Add($"The change also affects {DeletionPreview.Count(shortened.Count - DeletionPreview.MaxNamed, "more topic")}.");
        }

        var (before, isComplete) = await FindCutsAsync(shortened).ConfigureAwait(false);
        if (before.Count > 0)
        {
            lines.AddRange(await deletion.OfRecordsAsync(before).ConfigureAwait(false));
        }

        return isComplete ? lines : [.. lines, "More may be deleted: some partitions are unavailable, or you may not see their sizes."];
    }

    private static IEnumerable<string> Describe(RetentionChange change)
    {
        if (change.IsShorter)
        {
            var was = change.Before.Ms == long.MaxValue ? "forever" : Format(change.Before.Ms);
            yield return $"Topic {change.Topic} will keep records for {Format(change.After.Ms)} instead of {was}.";
        }

        if (change.IsSmaller)
        {
            yield return $"Topic {change.Topic} will keep about {MemoryReport.Format(change.After.Bytes)} in each partition.";
        }

        if (change.StartsCompacting)
        {
            yield return $"Topic {change.Topic} will keep only the latest record of each key.";
        }
    }

    private static string Format(long ms) => Array.Find(Units, unit => ms > 0 && ms % unit.Ms == 0) is { Ms: > 0 } whole
        ? DeletionPreview.Count(ms / whole.Ms, whole.Name)
        : DeletionPreview.Count(ms, "millisecond");

    /// <summary>Returns a topic's retention after some changes at one level of its settings.</summary>
    private static RetentionLimits RetentionOf(ConfigDescription topic, ConfigSource level, List<ConfigChange> changes)
    {
        var policy = (ValueOf(TopicConfigNames.CleanupPolicy).Value ?? "").Split(',', StringSplitOptions.TrimEntries);
        return new(LimitOf(TopicConfigNames.RetentionMs), LimitOf(TopicConfigNames.RetentionBytes), policy.Contains(Compacts));

        // An invalid value deletes nothing, because the broker rejects it.
        long LimitOf(string name) => policy.Contains(Deletes) && ValueOf(name) is var (key, text)
            && long.TryParse(text, CultureInfo.InvariantCulture, out var limit) && limit >= 0
                ? limit * (key == "log.retention.hours" ? 3_600_000 : key == "log.retention.minutes" ? 60_000 : 1)
                : long.MaxValue;

        (string Key, string? Value) ValueOf(string name)
        {
            var entry = topic.Entries.FirstOrDefault(one => one.Name == name);
            if (changes.Find(one => one.Name == name) is not { Name: not null } change || entry is null || entry.Source < level)
            {
                return (name, entry?.Value);
            }

            return change.Operation == ConfigOperation.Set ? (name, change.Value)
                : entry.Synonyms.FirstOrDefault(one => one.Source > level) is { } inherited ? (inherited.Name, inherited.Value)
                : (name, TopicConfigs.Find(name)!.Default);
        }
    }

    /// <summary>Returns the offset in each partition before which the new limits can delete records.</summary>
    private async Task<(Dictionary<TopicPartition, long> Before, bool IsComplete)> FindCutsAsync(List<RetentionChange> changes)
    {
        Dictionary<TopicPartition, long> before = [];
        var isComplete = true;
        foreach (var same in changes.Where(static one => one.IsShorter || one.IsSmaller).GroupBy(static one => one.After))
        {
            var topics = await deletion.DescribeAsync(same.Select(static one => one.Topic)).ConfigureAwait(false);
            var starts = await deletion.OffsetsAsync(topics, OffsetSpec.Earliest).ConfigureAwait(false);
            var ends = await deletion.OffsetsAsync(topics, OffsetSpec.Latest).ConfigureAwait(false);
            var kept = same.Key.Ms >= nowMs ? starts
                : await deletion.OffsetsAsync(topics, OffsetSpec.ForTimestamp(nowMs - same.Key.Ms)).ConfigureAwait(false);
            var sizes = same.Key.Bytes == long.MaxValue ? [] : await FindSizesAsync([.. ends.Keys]).ConfigureAwait(false);
            isComplete &= sizes is not null && ends.Count == topics.Sum(static topic => topic.Partitions.Count);
            foreach (var (partition, end) in ends)
            {
                // Without a record that is new enough, everything expires. The size limit assumes records of equal size.
                var expired = kept.GetValueOrDefault(partition, -1) is >= 0 and var first ? first : end;
                var size = sizes?.GetValueOrDefault(partition) ?? 0;
                var fitting = size <= same.Key.Bytes ? end
                    : (long)((double)same.Key.Bytes / size * (end - starts.GetValueOrDefault(partition)));
                before[partition] = Math.Max(expired, end - fitting);
            }
        }

        return (before, isComplete);
    }

    /// <returns>Null if the user may not describe the cluster.</returns>
    private async Task<Dictionary<TopicPartition, long>?> FindSizesAsync(List<TopicPartition> partitions)
    {
        try
        {
            return (await admin.DescribeLogDirsAsync(null, partitions, cancellation).ConfigureAwait(false))
                .SelectMany(static directory => directory.Replicas).GroupBy(static replica => replica.Partition)
                .ToDictionary(static same => same.Key, static same => same.Max(static replica => replica.SizeBytes));
        }
        catch (KafkaException denied) when (denied.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            return null;
        }
    }

    /// <summary>A limit that does not apply is <see cref="long.MaxValue"/>.</summary>
    private sealed record RetentionLimits(long Ms, long Bytes, bool IsCompacted);

    private sealed record RetentionChange(string Topic, RetentionLimits Before, RetentionLimits After)
    {
        public bool IsShorter => After.Ms < Before.Ms;

        public bool IsSmaller => After.Bytes < Before.Bytes;

        public bool StartsCompacting => After.IsCompacted && !Before.IsCompacted;
    }
}
