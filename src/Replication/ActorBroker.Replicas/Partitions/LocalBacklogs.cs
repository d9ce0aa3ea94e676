using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Measures the unread records of local replicas. It reads files, and is not thread-safe.</summary>
/// <param name="nowMs">The time by which retention is judged.</param>
internal sealed class LocalBacklogs(long nowMs)
{
    /// <summary>The bytes of log whose headers one reader inspects. Later readers continue where it has stopped.</summary>
    private const int MaxScannedBytes = 128 << 20;

    private readonly ScanBudget budget = new(MaxScannedBytes);

    /// <summary>Returns null if the replica's log is not open.</summary>
    public Backlog? Read(Partition partition, BacklogQuery query)
    {
        if (partition.Log is not { View: var view } log)
        {
            return null;
        }

        var (start, end) = (view.LogStartOffset.Value, view.HighWatermark.Value);
        var from = Math.Max(query.From, start);
        if (from >= end)
        {
            return new(start, end, 0, IsExact: true, from);
        }

        try
        {
            var backlog = Count(partition, view, from, query.Finished ?? []);
            return backlog.Records == 0 ? backlog : WithRetention(backlog, partition, view, log.Config) with
            {
                BlockingProducer = backlog.Next == view.LastStableOffset.Value ? log.FindBlockingTransaction()?.Producer.Value : null,
            };
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The segment was deleted meanwhile, or is damaged, which reads and the scrubber report.
            return new(start, end, end - from, IsExact: false, from);
        }
    }

    private Backlog Count(Partition partition, LogView view, long from, long[] finished)
    {
        var (localStart, end) = (view.LocalStartOffset.Value, view.HighWatermark.Value);
        var counter = new RecordCounter(view, budget);
        long records = 0, firstRemote = -1;
        for (var index = 0; from < end; index += 2)
        {
            var isLast = index + 1 >= finished.Length;
            var gapEnd = isLast ? end : Math.Min(end, finished[index]);
            if (from < Math.Min(gapEnd, localStart))
            {
                firstRemote = firstRemote < 0 ? from : firstRemote;
                records += Math.Min(gapEnd, localStart) - from;
            }

            records += counter.Count(new(Math.Max(from, localStart)), new(gapEnd));
            from = isLast ? end : Math.Max(from, finished[index + 1]);
        }

        // The remote store is never read. A segment's newest timestamp is a lower bound for the age of its records.
        var start = view.LogStartOffset.Value;
        return firstRemote >= 0
            ? new(start, end, records, IsExact: false, firstRemote, RemoteSegmentOf(partition, firstRemote)?.MaxTimestampMs ?? -1)
            : new(start, end, records, counter.IsExact, counter.First?.Offset ?? end, counter.First?.Timestamp ?? -1);
    }

    private static RemoteSegment? RemoteSegmentOf(Partition partition, long offset) =>
        partition.RemoteLog.From(new(offset)).FirstOrDefault();

    /// <summary>Retention deletes whole segments: once the newest record is too old, or the later segments exceed the size.</summary>
    private Backlog WithRetention(Backlog backlog, Partition partition, LogView view, LogConfig config)
    {
        if (!config.DeletesOldSegments || backlog.Next >= partition.RequiredFrom)
        {
            return backlog;
        }

        var (newestMs, laterBytes) = (-1L, 0L);
        var content = view.Content;
        var index = backlog.Next < view.LocalStartOffset.Value ? -1 : content.SegmentOf(new(backlog.Next));
        if (index >= 0)
        {
            newestMs = content.Segments[index] is { MaxTimestamp: >= 0 and var maxMs } ? maxMs : content.Segments[index].LastWriteMs;
        }
        else
        {
            newestMs = backlog.NextTimestampMs;
            laterBytes = config.RetentionBytes < 0 ? 0 : partition.RemoteLog.From(new(backlog.Next)).Skip(1)
                .TakeWhile(segment => segment.EndOffset <= view.LocalStartOffset).Sum(RemoteLog.CountedBytes);
        }

        for (var later = index + 1; config.RetentionBytes >= 0 && later < content.Segments.Length; later++)
        {
            laterBytes += content.SizeOf(later);
        }

        var expires = config.RetentionMs is >= 0 and < long.MaxValue / 4 && newestMs is >= 0 and < long.MaxValue / 4;
        var byTime = expires ? (double)(nowMs - newestMs) / Math.Max(1, config.RetentionMs) : 0;
        var bySize = config.RetentionBytes >= 0 ? (double)laterBytes / Math.Max(1, config.RetentionBytes) : 0;
        return backlog with
        {
            RetentionUsed = Math.Round(Math.Clamp(Math.Max(byTime, bySize), 0, 1), 3),
            ExpiresAtMs = expires && (bySize == 0 || byTime >= bySize) ? newestMs + config.RetentionMs : null,
        };
    }
}
