using System.Buffers;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>The bytes of log that a series of counts may still inspect. Not thread-safe.</summary>
internal sealed class ScanBudget(long bytes)
{
    public bool IsSpent => bytes <= 0;

    public void Spend(long used) => bytes -= used;
}

/// <summary>
/// Counts the records that a consumer can receive from a local log: no markers, and no aborted or compacted records. It reads batch
/// headers only where <see cref="RecordCounts"/> has no result yet. Its methods throw <see cref="IOException"/>.
/// </summary>
internal sealed class RecordCounter(LogView view, ScanBudget budget)
{
    /// <summary>The size of a counted span, and so the most that a repeated count reads at each end of its range.</summary>
    private const int SpanBytes = 1 << 20;

    private readonly LogContent content = view.Content;

    /// <summary>Gets whether all counts were exact. Once the budget is spent, unknown offsets count as records.</summary>
    public bool IsExact { get; private set; } = true;

    /// <summary>Gets the first record that was counted; null if there was none. Its timestamp is negative if unknown.</summary>
    public TimestampedOffset? First { get; private set; }

    /// <summary>Returns the number of records in a range between the local start offset and the high watermark.</summary>
    public long Count(Offset from, Offset end)
    {
        var records = 0L;
        while (from < end)
        {
            var segment = content.SegmentOf(from);
            var step = Step(segment, from, Offset.Min(end, content.EndOf(segment)));
            records += step.Records;
            from = step.End;
        }

        return records;
    }

    /// <summary>Counts a non-empty start of a range within one segment.</summary>
    private CountedSpan Step(int segment, Offset from, Offset end)
    {
        var counts = content.Segments[segment].RecordCounts;
        var dense = counts.DenseRun;
        if (dense.From <= from && from < dense.End)
        {
            end = Offset.Min(end, dense.End);
            First ??= content.TryLocate(segment, from, out var place) ? Inspect(segment, place.Position, from, end).First : null;
            return new(from, end, end - from);
        }

        var span = counts.FindSpan(from);
        if (span is { } whole && whole.From == from && whole.End <= end && (whole.Records == 0 || First is not null))
        {
            return whole;
        }

        var isCounted = span?.From <= from;
        var boundary = Offset.Min(content.EndOf(segment), span is not { } next ? view.LogEndOffset : isCounted ? next.End : next.From);
        boundary = dense.From > from && dense.From < dense.End ? Offset.Min(boundary, dense.From) : boundary;
        end = Offset.Min(end, boundary);
        if (budget.IsSpent)
        {
            IsExact = false;
            First ??= content.TryLocate(segment, from, out var place) ? Inspect(segment, place.Position, from, end).First : null;
            return new(from, end, end - from);
        }

        var scanned = Scan(segment, from, end);

        // A short span at the end of the log is not stored: each count would add another one.
        var isComplete = scanned.End < end || (scanned.End == boundary && boundary < view.HighWatermark);
        if (!isCounted && isComplete && scanned.End <= view.LastStableOffset)
        {
            counts.TryAdd(scanned);
        }

        return scanned;
    }

    /// <summary>Reads the headers of a range, and stops early after <see cref="SpanBytes"/>.</summary>
    private CountedSpan Scan(int segment, Offset from, Offset end)
    {
        if (!content.TryLocate(segment, from, out var place))
        {
            return new(from, end, 0);
        }

        var file = content.Segments[segment].Log;
        var scanner = new HeaderScanner(file, place.Position, content.SizeOf(segment), stackalloc byte[HeaderScanner.WindowSize]);
        ILookup<ProducerId, AbortedTransaction>? aborted = null;
        var records = 0L;
        var reached = from;
        while (reached < end && scanner.MoveNext() && scanner.Header is var header && (header.BaseOffset < end || IsOld(header)))
        {
            if (header.IsTransactional && aborted is null)
            {
                end = Offset.Min(end, Offset.Max(header.NextOffset, content.EndOfBytes(segment, place.Position + (2L * SpanBytes))));
                aborted = view.FindAbortedTransactions(from, end).ToLookup(static transaction => transaction.ProducerId);
            }

            if (!header.IsControl && !(header.IsTransactional && IsAborted(header, aborted!)))
            {
                records += CountBatch(segment, (int)scanner.Position, header, reached, end);
            }

            reached = header.NextOffset;
            if (scanner.NextPosition - place.Position >= SpanBytes)
            {
                end = Offset.Min(end, reached);
            }
        }

        budget.Spend(scanner.NextPosition - place.Position);
        return scanner.IsBroken ? throw new CorruptSegmentException(file.Path, scanner.NextPosition) : new(from, end, records);
    }

    private static bool IsOld(in BatchHeader header) => header.Magic < RecordBatch.CurrentMagic;

    private static bool IsAborted(in BatchHeader header, ILookup<ProducerId, AbortedTransaction> aborted)
    {
        // One producer's transactions follow each other, so only the first one that ends after the batch can contain it.
        var transactions = aborted[header.ProducerId] as IList<AbortedTransaction> ?? [];
        int low = 0, high = transactions.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = transactions[middle].LastOffset >= header.BaseOffset ? (low, middle) : (middle + 1, high);
        }

        return low < transactions.Count && transactions[low].FirstOffset <= header.BaseOffset;
    }

    private long CountBatch(int segment, int position, in BatchHeader header, Offset from, Offset end)
    {
        if (First is not null && !IsOld(header) && header.BaseOffset >= from && header.NextOffset <= end)
        {
            return header.RecordCount;
        }

        var (records, first) = Inspect(segment, position, from, end);
        First ??= first;
        return records;
    }

    /// <summary>Returns the records of one batch within a range, and the first of them. It decodes the batch only if necessary.</summary>
    private (long Records, TimestampedOffset? First) Inspect(int segment, int position, Offset from, Offset end)
    {
        var file = content.Segments[segment].Log;
        var header = HeaderScanner.ReadAt(file, position) is { } found && found.Size <= content.SizeOf(segment) - position
            ? found
            : throw new CorruptSegmentException(file.Path, position);
        var hasOneTime = (header.Attributes & RecordBatch.LogAppendTimeBit) != 0;
        var hasBaseTime = (header.Attributes & RecordBatch.DeleteHorizonBit) == 0 && from <= header.BaseOffset;
        if (!IsOld(header) && header.RecordCount == header.LastOffsetDelta + 1 && (hasOneTime || hasBaseTime || First is not null))
        {
            var first = Offset.Max(from, header.BaseOffset);
            var count = Math.Max(0, Offset.Min(end, header.NextOffset) - first);
            return (count, count == 0 ? null : new(hasOneTime ? header.MaxTimestamp : header.BaseTimestamp, first.Value));
        }

        var bytes = ArrayPool<byte>.Shared.Rent(header.Size);
        try
        {
            budget.Spend(header.Size);
            return Decode(bytes.AsSpan(0, file.Read(bytes.AsSpan(0, header.Size), position)), from, end)
                ?? throw new CorruptSegmentException(file.Path, position);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    private static (long Records, TimestampedOffset? First)? Decode(ReadOnlySpan<byte> batch, Offset from, Offset end)
    {
        if (!BatchEntry.TryRead(batch, out var entry, out _)
            || BatchRecords.TryOpen(entry, TimestampSearch.MaxDecompressedBytes, out var records) != RecordsProblem.None)
        {
            return null;
        }

        try
        {
            var count = 0L;
            TimestampedOffset? first = null;
            while (records.MoveNext() && records.Current.Offset < end.Value)
            {
                if (records.Current.Offset >= from.Value)
                {
                    count++;
                    first ??= new(records.Current.Timestamp, records.Current.Offset);
                }
            }

            return records.Problem == RecordsProblem.None ? (count, first) : null;
        }
        finally
        {
            records.Dispose();
        }
    }
}
