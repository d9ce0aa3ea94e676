using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>Looks at log directories, and when they are full if clients go on as in the last hour.</summary>
public sealed class DiskHealth(KafkaAdmin admin, IReadOnlyList<TopicDescription> topics, IReadOnlyList<LogDirDescription> directories)
{
    private static readonly TimeSpan Window = TimeSpan.FromHours(1);
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);
    private static readonly TimeSpan VerySoon = TimeSpan.FromDays(1);
    private static readonly OffsetSpec EarliestLocal = new(-4);

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the source of the free bytes below which a directory rejects writes.</summary>
    internal Func<LogDirDescription, long> ReserveOf { get; init; } = static _ => 0;

    public async Task<IReadOnlyList<Finding>> RunAsync(TimeProvider time, CancellationToken cancellation) => Judge(await ForecastAsync(cancellation), time);

    /// <summary>What is wrong with directories that were looked at.</summary>
    public static IReadOnlyList<Finding> Judge(IReadOnlyList<DirectoryForecast> forecasts, TimeProvider time)
    {
        var found = new List<Finding>();
        foreach (var (directory, left, bytesPerSecond) in forecasts)
        {
            if (directory.Error != ErrorCode.None)
            {
                found.Add(Finding.Problem(
                    $"log directory {directory.Path} of broker {directory.BrokerId} is offline",
                    "Check the broker's log and the disk, then restart the broker"));
            }
            else if (left < Soon)
            {
                found.Add(new Finding(
                    left < VerySoon ? FindingLevel.Problem : FindingLevel.Warning,
                    $"the disk of {directory.Path} on broker {directory.BrokerId} is projected to be full by "
                    + $"{Wording.Time(time.GetUtcNow() + left.Value)}: {Wording.Megabytes(directory.UsableBytes)} MB are free, and "
                    + $"{Wording.Megabytes(bytesPerSecond * Window.TotalSeconds)} MB were written in the last hour",
                    "Reduce topic retention (retention.ms, retention.bytes), or move partitions with actorbroker cluster rebalance"));
            }
        }

        return found;
    }

    /// <summary>When each directory is full.</summary>
    public async Task<IReadOnlyList<DirectoryForecast>> ForecastAsync(CancellationToken cancellation)
    {
        var limits = topics.Count == 0 ? [] : await LimitsAsync([.. topics.Select(static topic => topic.Name)], cancellation);
        var parts = await WrittenPartsAsync(Time.GetUtcNow() - Window, limits, cancellation);
        return [.. directories.Select(directory =>
        {
            if (directory.Error != ErrorCode.None || directory.UsableBytes < 0)
            {
                return new DirectoryForecast(directory, null, 0);
            }

            LogGrowth[] logs = [.. directory.Replicas.Select(replica => Growth(replica, parts.GetValueOrDefault(replica.Partition), limits.GetValueOrDefault(replica.Partition.Topic)))];
            var room = directory.UsableBytes - ReserveOf(directory);
            return new DirectoryForecast(directory, DiskForecast.TimeUntilFull(logs, room), logs.Sum(static log => log.BytesPerSecond));
        })];
    }

    /// <summary>Which part of a partition's records came after a time, from 0 to 1.</summary>
    private async Task<Dictionary<TopicPartition, double>> WrittenPartsAsync(
        DateTimeOffset since, Dictionary<string, TopicLimits> limits, CancellationToken cancellation)
    {
        TopicPartition[] partitions = [.. topics.SelectMany(static topic => topic.Partitions.Where(static partition => partition.Leader >= 0).Select(partition => new TopicPartition(topic.Name, partition.Partition)))];
        var first = await OffsetsAsync(partitions, OffsetSpec.Earliest);
        var end = await OffsetsAsync(partitions, OffsetSpec.Latest);

        // Local retention limits a partition whose old records are only remote. A search by time would depend on the store.
        var local = await OffsetsAsync(partitions.Where(one => limits.GetValueOrDefault(one.Topic)?.IsTiered == true), EarliestLocal);
        var then = await OffsetsAsync(
            partitions.Where(one => local.GetValueOrDefault(one) <= first.GetValueOrDefault(one)),
            OffsetSpec.ForTimestamp(since.ToUnixTimeMilliseconds()));
        return partitions.Where(one => end.GetValueOrDefault(one) > first.GetValueOrDefault(one) && then.GetValueOrDefault(one, -1) >= 0)
            .ToDictionary(static one => one, one => (double)(end[one] - then[one]) / (end[one] - first[one]));

        async Task<Dictionary<TopicPartition, long>> OffsetsAsync(IEnumerable<TopicPartition> wanted, OffsetSpec spec) =>
            (await admin.ListOffsetsAsync(wanted.ToDictionary(static one => one, _ => spec), cancellation: cancellation))
            .Where(static one => one.Error == ErrorCode.None)
            .ToDictionary(static one => one.Partition, static one => one.Offset);
    }

    private async Task<Dictionary<string, TopicLimits>> LimitsAsync(string[] names, CancellationToken cancellation)
    {
        string[] settings = ["cleanup.policy", "retention.ms", "retention.bytes", "segment.bytes", "remote.storage.enable"];
        var described = await admin.DescribeConfigsAsync(names.Select(ConfigResource.Topic), settings, cancellation: cancellation);
        return described.ToDictionary(static one => one.Resource.Name, static one =>
        {
            var values = one.Entries.ToDictionary(static entry => entry.Name, static entry => entry.Value);
            return new TopicLimits(
                values.GetValueOrDefault("cleanup.policy")?.Contains("compact", StringComparison.Ordinal) == true,
                Number("retention.ms"), Number("retention.bytes"), Number("segment.bytes"))
            {
                IsTiered = bool.TryParse(values.GetValueOrDefault("remote.storage.enable"), out var isTiered) && isTiered,
            };

            long Number(string name) => long.TryParse(values.GetValueOrDefault(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : -1;
        });
    }

    private static LogGrowth Growth(ReplicaLogSize replica, double part, TopicLimits? limits)
    {
        var bytesPerSecond = replica.SizeBytes * part / Window.TotalSeconds;
        // How far a compacted log grows depends on its keys.
        if (limits is null || limits.IsCompacted)
        {
            return new LogGrowth(replica.SizeBytes, 0, null);
        }

        // Records go by whole segments, so there is one more than the limit says.
        var byTime = limits.RetentionMs < 0 ? double.PositiveInfinity : (bytesPerSecond * limits.RetentionMs / 1000) + limits.SegmentBytes;
        var bySize = limits.RetentionBytes < 0 ? double.PositiveInfinity : limits.RetentionBytes + limits.SegmentBytes;
        var most = Math.Min(byTime, bySize);
        return new LogGrowth(replica.SizeBytes, bytesPerSecond, double.IsFinite(most) ? most : null);
    }

    /// <summary>What a topic keeps; -1 for no limit.</summary>
    private sealed record TopicLimits(bool IsCompacted, long RetentionMs, long RetentionBytes, long SegmentBytes)
    {
        public bool IsTiered { get; init; }
    }
}

/// <summary>How a log directory goes on.</summary>
/// <param name="TimeUntilFull">Null when it does not fill up, or cannot be looked at.</param>
public sealed record DirectoryForecast(LogDirDescription Directory, TimeSpan? TimeUntilFull, double BytesPerSecond);
