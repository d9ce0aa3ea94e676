using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Records;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Compaction;

/// <summary>Rewrites the closed segments of a queue's log in which at least half of the bytes are finished messages.</summary>
/// <remarks>Transaction markers stay. So do the headers of a producer's and of a segment's last batch, as in compaction by key.</remarks>
internal sealed class QueueCompaction(
    CompactionJob job, LogView view, IFinishedRecords finished, ActiveProducers producers, CompactionLimits limits, long nowMs)
{
    /// <summary>How long a segment that was not worth rewriting is not read again, unless half of its other messages finish.</summary>
    private const int RecheckMs = 30_000;

    /// <summary>The size up to which a segment is merged into the next one that is rewritten.</summary>
    private const int SmallBytes = 1 << 20;

    /// <summary>The segments that one job rewrites, so that their space is freed before it needs more.</summary>
    private const int MaxSegments = 16;

    private readonly LogContent content = view.Content;
    private CompactionResult result = new() { EndOffset = job.Log.Compaction.FirstDirtyOffset };

    public static bool IsWanted(LogView view, IFinishedRecords finished, long nowMs) => FindCandidates(view, finished, nowMs).Any();

    /// <summary>Adds the new segments to the job's replacements.</summary>
    public CompactionResult Run(CancellationToken cancellation)
    {
        var unused = 0;
        var chosen = FindCandidates(view, finished, nowMs).Where(index => IsMostlyFinished(index, cancellation)).Take(MaxSegments);
        foreach (var last in chosen)
        {
            var first = last;
            for (var bytes = 0L; first > unused && MayMerge(first - 1, last, bytes); first--)
            {
                bytes += content.Segments[first - 1].Size;
            }

            Rewrite(first, last, cancellation);
            unused = last + 1;
        }

        return result;
    }

    /// <summary>A queue that finishes its messages in order has no candidate, because its start offset follows them.</summary>
    private static IEnumerable<int> FindCandidates(LogView view, IFinishedRecords finished, long nowMs)
    {
        var limit = Math.Min(finished.End, view.LastStableOffset.Value);
        for (var index = 0; index < view.Content.Segments.Length - 1 && view.Content.EndOf(index).Value <= limit; index++)
        {
            var segment = view.Content.Segments[index];
            var (from, end) = (segment.BaseOffset.Value, view.Content.EndOf(index).Value);
            var progress = finished.ProgressIn(from, end);
            var (before, atMs) = segment.LastCleaning;
            var hasHalved = end - from > before && 2 * (end - from - progress) <= end - from - before;
            if (progress > 0 && progress != before && (hasHalved || nowMs - atMs >= RecheckMs))
            {
                yield return index;
            }
        }
    }

    private bool MayMerge(int index, int last, long mergedBytes) =>
        mergedBytes + content.Segments[index].Size <= SmallBytes && content.EndOf(last) - content.Segments[index].BaseOffset < int.MaxValue;

    private bool IsMostlyFinished(int index, CancellationToken cancellation)
    {
        var segment = content.Segments[index];
        var (from, end) = (segment.BaseOffset.Value, content.EndOf(index).Value);
        var keptBytes = 0L;
        if (!finished.ContainsAll(from, end))
        {
            using var output = new PooledBytes();
            Filter(index, content.EndOf(index), output, Count, cancellation);

            void Count()
            {
                keptBytes += output.Length;
                output.Clear();
            }
        }

        if (2 * keptBytes <= segment.Size)
        {
            return true;
        }

        segment.LastCleaning = (finished.ProgressIn(from, end), nowMs);
        return false;
    }

    private void Rewrite(int first, int last, CancellationToken cancellation)
    {
        var sources = content.Segments[first..(last + 1)];
        var end = content.EndOf(last);
        var target = job.Log.NewCompactedSegment(sources[0].BaseOffset);
        job.Replacements.Add((sources, target));
        using var writer = new CompactedSegmentWriter(target, job.Log.Config.IndexIntervalBytes);
        for (var index = first; index <= last; index++)
        {
            var (kept, dropped) = Filter(index, end, writer.Output, writer.Advance, cancellation);
            result = result with { RecordsKept = result.RecordsKept + kept, RecordsDropped = result.RecordsDropped + dropped };
        }

        writer.Complete(sources.SelectMany(static source => source.Aborted.ReadVerified()));
        target.LastWriteMs = sources[^1].LastWriteMs;
        target.LastCleaning = (finished.ProgressIn(target.BaseOffset.Value, end.Value), nowMs);
        result = result with
        {
            SegmentsBefore = result.SegmentsBefore + sources.Length,
            SegmentsAfter = result.SegmentsAfter + 1,
            BytesBefore = result.BytesBefore + sources.Sum(static source => (long)source.Size),
            BytesAfter = result.BytesAfter + target.Size,
        };
    }

    /// <summary>Passes what remains of each batch to an output, and counts the records.</summary>
    private (long Kept, long Dropped) Filter(int index, Offset end, PooledBytes output, Action written, CancellationToken cancellation)
    {
        var segment = content.Segments[index];

        // No checksum covers a base offset, and a wrong one could make a message look finished.
        if (new ReadCheck(content, index).FindEnd(0, segment.Size) is var intact && intact < segment.Size)
        {
            job.DamagedOffset = segment.BaseOffset;
            throw new UncleanableLogException(job.Log.Partition, $"{segment.Log.Name} is corrupt at position {intact}");
        }

        var retention = new Unfinished(finished);
        var total = 0L;
        using var reader = new SequentialBatchReader(segment.Log, 0, segment.Size);
        while (reader.MoveNext())
        {
            limits.Bandwidth.Take(reader.Header.Size, cancellation);
            if (!job.TryView(reader, out var batch) || batch.IsControl)
            {
                output.Append(reader.Batch);
            }
            else
            {
                total += batch.RecordCount;
                var keepsEmpty = producers.IsLastOf(batch) || (reader.NextPosition == segment.Size && content.EndOf(index) == end);
                if (keepsEmpty || !finished.ContainsAll(batch.BaseOffset, batch.NextOffset))
                {
                    var problem = BatchFilter.Filter(batch, ref retention, null, keepsEmpty, limits.MaxDecompressedBytes, output, out _);
                    job.ThrowIf(problem, reader);
                }
            }

            written();
        }

        job.ThrowIfBroken(reader, segment);
        return (retention.Kept, total - retention.Kept);
    }

    private struct Unfinished(IFinishedRecords finished) : IRecordRetention
    {
        public long Kept { get; private set; }

        public bool Retains(in Record record)
        {
            scoped ReadOnlySpan<byte> value = [];
            if (!finished.HeaderName.IsEmpty)
            {
                foreach (var header in record.Headers)
                {
                    value = header.Key.SequenceEqual(finished.HeaderName) ? header.Value.Bytes : value;
                }
            }

            var isKept = !finished.Contains(record.Offset, value);
            Kept += isKept ? 1 : 0;
            return isKept;
        }
    }
}
