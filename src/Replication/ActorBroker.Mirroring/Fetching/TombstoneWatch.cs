using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>The first offset at which a mirror may have missed a tombstone or a marker.</summary>
/// <param name="OpenFrom">The start of a transaction whose outcome is unknown; null if only tombstones are in doubt.</param>
internal sealed record MissedRecords(long Offset, long? OpenFrom);

/// <summary>Checks the batches of one log for missed tombstones and markers. The calls must not overlap.</summary>
internal sealed class TombstoneWatch(MirroringContext context, TopicIdPartition id)
{
    /// <summary>Limits the metadata records of a topic with a short <c>delete.retention.ms</c>.</summary>
    private const int MinSaveIntervalMs = 5_000;

    private FetchHistory? history;
    private bool hasGaps;
    private long savedAtMs;

    /// <summary>Gets whether the cluster can store what the watch finds without stopping the partition.</summary>
    public bool CanRemember => context.Cluster.Image.LevelOf(Feature.MirrorVersion) >= 2;

    private MirrorPartition Stored => context.Cluster.Image.FindMirror(id.TopicId)?.PartitionOf(id.Partition) ?? MirrorPartition.Initial;

    /// <summary>Checks a response before it is appended, and returns null if it is safe.</summary>
    /// <param name="from">The log end offset that the batches follow.</param>
    /// <exception cref="Client.KafkaException">The source's settings cannot be read.</exception>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public async ValueTask<MissedRecords?> CheckAsync(
        Partition replica, MirrorFetch fetch, ReadOnlyMemory<byte> batches, long from, long sourceEnd)
    {
        var retentionMs = replica.Config.DeleteRetentionMs;
        history ??= Recall(replica, from);
        history.Add(new(fetch.SentAtMs, retentionMs, from, sourceEnd));
        if (CompactionGaps.FindFirst(batches.Span, from) is not { } gap)
        {
            return null;
        }

        hasGaps = true;
        if (from <= replica.LogStartOffset.Value)
        {
            return null;
        }

        var source = await fetch.Cleanup.FindRecentAsync(fetch.Assignment.SourceName).ConfigureAwait(false);
        var (_, _, oldEnd, oldSourceEnd) = history.OldestWithin(source?.DeleteRetentionMs ?? retentionMs, context.WallClockMs)
            ?? new(0, 0, from, sourceEnd);
        if (gap >= oldSourceEnd || oldEnd <= replica.LogStartOffset.Value)
        {
            return null;
        }

        var described = await replica.DescribeProducersAsync().ConfigureAwait(false);
        var open = described.Error == ReplicaError.None
            ? described.Producers.Where(one => one.TransactionFirstOffset.Value >= 0 && one.TransactionFirstOffset.Value < oldEnd).ToList()
            : throw new IOException($"Failed to list the transactions of {replica.Id}: {described.Error}.");
        var undecided = open.Select(static producer => producer.Id.Value).ToHashSet();
        return CompactionGaps.FindMissingMarker(batches.Span, from, undecided) < oldSourceEnd
            ? new(gap, open.Where(one => undecided.Contains(one.Id.Value)).Min(static one => one.TransactionFirstOffset.Value))
            : new(gap, null);
    }

    /// <summary>Returns a checkpoint that the next leader should know; null if the stored one is recent enough.</summary>
    public FetchCheckpoint? TakeDueCheckpoint(Partition replica)
    {
        if (!(hasGaps || replica.Config.IsCompacted) || !CanRemember
            || history?.LatestIntact(replica.LogStartOffset.Value, replica.HighWatermark.Value) is not { } intact
            || intact.RetentionMs < 2 * MinSaveIntervalMs || context.WallClockMs - savedAtMs < MinSaveIntervalMs
            || intact.AtMs - Stored.IntactAtMs < Math.Min(intact.RetentionMs, Stored.IntactForMs) / 4 || intact.AtMs <= Stored.IntactAtMs)
        {
            return null;
        }

        savedAtMs = context.WallClockMs;
        return intact;
    }

    /// <summary>Starts with what earlier leaders knew. Otherwise, all missing records are newer than the last one.</summary>
    private FetchHistory Recall(Partition replica, long end)
    {
        var (known, log) = (new FetchHistory(), new ReplicaMirrorLog(replica));
        if (Stored is { IntactAtMs: > 0 } stored)
        {
            known.Add(FetchCheckpoint.Intact(stored.IntactAtMs, stored.IntactForMs));
        }
        else if (end > log.StartOffset && RecordBatchView.TryRead(log.ReadBatch(end - 1).Span, out var last, out _)
            && last.MaxTimestamp > 0 && last.MaxTimestamp <= context.WallClockMs)
        {
            known.Add(FetchCheckpoint.Intact(last.MaxTimestamp, replica.Config.DeleteRetentionMs));
        }

        return known;
    }
}
