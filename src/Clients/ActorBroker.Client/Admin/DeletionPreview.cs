using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Describes what a deletion would destroy, in sentences for the console and the commands. It changes nothing.</summary>
/// <remarks>Most counts are differences of offsets, so transaction markers and compacted records make them upper bounds.</remarks>
internal sealed class DeletionPreview(KafkaAdmin admin, CancellationToken cancellation)
{
    /// <summary>The number of topics or groups that a preview names.</summary>
    public const int MaxNamed = 10;

    private static readonly TimeSpan LagTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns the most unread records that a group can have in a range of offsets.</summary>
    public static long CountUnreadBetween(PartitionLagReport lag, long start, long end) =>
        Math.Clamp(end - Math.Max(start, lag.NextOffset ?? lag.Offset), 0, lag.Records ?? long.MaxValue);

    public static string Count(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    /// <summary>Describes the deletion of all records of some topics.</summary>
    public async Task<List<string>> OfTopicsAsync(IEnumerable<string> names)
    {
        var topics = await DescribeAsync(names).ConfigureAwait(false);
        return await OfRecordsAsync(
            topics.SelectMany(static topic => topic.Partitions.Select(one => new TopicPartition(topic.Name, one.Partition)))
                .ToDictionary(static partition => partition, static _ => -1L)).ConfigureAwait(false);
    }

    /// <summary>Describes the deletion of the records before some offsets. A negative offset stands for the end.</summary>
    public async Task<List<string>> OfRecordsAsync(IReadOnlyDictionary<TopicPartition, long> before)
    {
        var topics = await DescribeAsync(before.Keys.Select(static partition => partition.Topic).Distinct()).ConfigureAwait(false);
        var starts = await OffsetsAsync(topics, OffsetSpec.Earliest).ConfigureAwait(false);
        var ends = await OffsetsAsync(topics, OffsetSpec.Latest).ConfigureAwait(false);
        var ranges = before.Where(one => starts.ContainsKey(one.Key) && ends.ContainsKey(one.Key)).ToDictionary(
            static one => one.Key,
            one => (Start: starts[one.Key], End: one.Value < 0 ? ends[one.Key] : Math.Min(one.Value, ends[one.Key])));
        var byTopic = ranges.GroupBy(static one => one.Key.Topic, static one => Math.Max(0, one.Value.End - one.Value.Start))
            .Select(static topic => (Name: topic.Key, Count: topic.Sum())).Where(static topic => topic.Count > 0).ToList();
        List<string> lines =
        [
            .. Name(byTopic, "topic", static one => $"This deletes up to {Count(one.Count, "record")} of topic {one.Name}."),
            .. byTopic is [] ? [] : await FindReadersAsync(ranges).ConfigureAwait(false),
        ];
        if (before.Count > ranges.Count)
        {
            lines.Add($"The records of {Count(before.Count - ranges.Count, "unavailable partition")} could not be counted.");
        }

        return lines is [] ? ["This deletes none of the current records."] : lines;
    }

    /// <summary>Describes the deletion of some groups.</summary>
    public async Task<List<string>> OfGroupsAsync(IReadOnlyList<string> groups)
    {
        var named = await Task.WhenAll(groups.Take(MaxNamed).Select(group => OfGroupAsync(group))).ConfigureAwait(false);
        List<string> lines = [.. named.SelectMany(static one => one)];
        return groups.Count <= MaxNamed ? lines : [.. lines, $"This also deletes {Count(groups.Count - MaxNamed, "more group")}."];
    }

    /// <summary>Describes the deletion of a group's offsets.</summary>
    /// <param name="selects">Chooses the partitions; null for all.</param>
    /// <exception cref="KafkaException">The user may not describe the group.</exception>
    public async Task<List<string>> OfGroupAsync(string group, Func<TopicPartition, bool>? selects = null)
    {
        var description = (await admin.DescribeGroupsAsync([group], cancellation).ConfigureAwait(false))[0];
        KafkaException.ThrowIf(description.Error, $"group '{group}'");
        var offsets = description.Type == "share"
            ? (await admin.ListShareGroupOffsetsAsync(group, cancellation).ConfigureAwait(false))
                .Select(static one => (one.Partition, Offset: one.StartOffset))
            : (await admin.ListGroupOffsetsAsync(group, cancellation: cancellation).ConfigureAwait(false))
                .Select(static one => (one.Partition, one.Offset));
        var lost = offsets.Where(one => one.Offset >= 0 && selects?.Invoke(one.Partition) != false).ToList();
        if (lost is [])
        {
            return [$"Group {group} loses no offsets."];
        }

        var topics = await DescribeAsync(lost.Select(static one => one.Partition.Topic).Distinct()).ConfigureAwait(false);
        var starts = await OffsetsAsync(topics, OffsetSpec.Earliest).ConfigureAwait(false);
        var ends = await OffsetsAsync(topics, OffsetSpec.Latest).ConfigureAwait(false);
        var known = lost.Where(one => starts.ContainsKey(one.Partition) && ends.ContainsKey(one.Partition)).ToList();
        var read = known.Sum(one => Math.Max(0, Math.Min(one.Offset, ends[one.Partition]) - starts[one.Partition]));
        var partitions = known.Select(static one => one.Partition).ToHashSet();
        var unread = (await admin.Lag.DescribeAsync(group, cancellation).ConfigureAwait(false)).Partitions
            .Where(lag => partitions.Contains(lag.Partition))
            .Sum(lag => CountUnreadBetween(lag, starts[lag.Partition], ends[lag.Partition]));
        return
        [
            $"Group {group} loses its position in {Count(lost.Count, "partition")} of {Count(topics.Count, "topic")}.",
            $"If it starts again, it skips up to {Count(unread, "unread record")} or reads up to {Count(read, "record")} again, "
                + "depending on its auto.offset.reset.",
        ];
    }

    /// <summary>Returns the topics that exist, and that the user may describe.</summary>
    public async Task<List<TopicDescription>> DescribeAsync(IEnumerable<string> names) => names.ToList() is { Count: > 0 } wanted
        ? [.. (await admin.DescribeTopicsAsync(wanted, cancellation).ConfigureAwait(false))
            .Where(static one => one.Error == ErrorCode.None)]
        : [];

    public Task<IReadOnlyDictionary<TopicPartition, long>> OffsetsAsync(IEnumerable<TopicDescription> topics, OffsetSpec spec) =>
        admin.Survey.OffsetsAsync(topics, spec, cancellation: cancellation);

    /// <summary>Returns a sentence for each of the largest counts, and one for all others.</summary>
    private static IEnumerable<string> Name(
        List<(string Name, long Count)> counts, string noun, Func<(string Name, long Count), string> text)
    {
        var sorted = counts.OrderByDescending(static one => one.Count).ThenBy(static one => one.Name, StringComparer.Ordinal).ToList();
        var others = sorted.Skip(MaxNamed).ToList();
        var named = sorted.Take(MaxNamed).Select(text);
        return others is [] ? named : named.Append(
            $"The same applies to {Count(others.Count, $"more {noun}")}, with {Count(others.Sum(static one => one.Count), "record")}.");
    }

    private async Task<IEnumerable<string>> FindReadersAsync(Dictionary<TopicPartition, (long Start, long End)> ranges)
    {
        if (await TryListLagAsync().ConfigureAwait(false) is not { } groups)
        {
            return ["The groups that have not read them could not be listed, because a coordinator is unavailable."];
        }

        var behind = groups.Select(group => (Name: group.GroupId, Count: group.Partitions.Sum(CountUnread)))
            .Where(static group => group.Count > 0).ToList();
        var inexact = groups.Where(group => !group.Partitions.All(IsCountExact)).Select(static group => group.GroupId).ToHashSet();
        return Name(behind, "group", one =>
            $"Group {one.Name} has not read {(inexact.Contains(one.Name) ? "up to " : "")}{Count(one.Count, "record")} of them.");

        long CountUnread(PartitionLagReport lag) =>
            ranges.TryGetValue(lag.Partition, out var range) ? CountUnreadBetween(lag, range.Start, range.End) : 0;

        // A part of the backlog is counted exactly only if each of the backlog's offsets is a record.
        bool IsCountExact(PartitionLagReport lag) => CountUnread(lag) == 0
            || (lag.IsExact && (ranges[lag.Partition].End >= lag.EndOffset || lag.Records == lag.EndOffset - lag.NextOffset));
    }

    private async Task<IReadOnlyList<GroupLagReport>?> TryListLagAsync()
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(LagTimeout);
        try
        {
            return await admin.Lag.ListAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
