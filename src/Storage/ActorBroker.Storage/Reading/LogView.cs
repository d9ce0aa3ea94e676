using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>Why a read gave no bytes.</summary>
public enum ReadStatus
{
    /// <summary>The slice holds batches, or is empty since nothing fits or nothing is there yet.</summary>
    Ok,

    /// <summary>The offset is below the local start or past the log end.</summary>
    OffsetOutOfRange,

    /// <summary>The segment's bytes are no batches where the indexes say that they are. The read is refused, nothing is served.</summary>
    Corrupt,
}

/// <summary>The answer to a read. Whoever gets it must call <see cref="FileSlice.Release"/> on its slice.</summary>
public readonly record struct ReadResult(ReadStatus Status, FileSlice Slice)
{
    /// <summary>Gets the size of the first batch if it exceeded the limit of the read; otherwise 0.</summary>
    internal int OversizedBatchBytes { get; init; }

    /// <summary>
    /// Gets the bytes that count towards a fetch's minimum, as in Kafka: all readable bytes up to the limit of the read, or
    /// <see cref="int.MaxValue"/> if they continue in a later segment, since waiting would not extend the slice.
    /// </summary>
    internal int AvailableBytes { get; init; }

    /// <summary>Gets an offset near which the read worked around damage. Its segment should be checked.</summary>
    internal Offset? SuspectOffset { get; init; }
}

/// <summary>When a read verifies the checksums of its batches.</summary>
internal enum ChecksumCheck
{
    /// <summary>The caller verifies them.</summary>
    Never,

    /// <summary>As <see cref="ChecksumSampler"/> decides.</summary>
    Sampled,
    Always,
}

/// <summary>An immutable view of a log, published by its writer. Anybody may read through it on any thread, for as long as they like; segments that
/// were deleted since are no longer readable.</summary>
public sealed class LogView
{
    /// <summary>The size of a read that suggests a scan of the segment.</summary>
    private const int MinSequentialBytes = 256 << 10;

    private readonly PublishedLog log;
    private readonly LogContent content;

    internal LogView(PublishedLog log, LogContent content, Offset logStartOffset, Offset highWatermark, Offset lastStableOffset)
    {
        this.log = log;
        this.content = content;
        LogStartOffset = logStartOffset;
        HighWatermark = highWatermark;
        LastStableOffset = lastStableOffset;
    }

    /// <summary>The earliest readable offset.</summary>
    public Offset LogStartOffset { get; }

    /// <summary>Gets the earliest offset that this view can read. Records from the log start up to it are in the remote store.</summary>
    public Offset LocalStartOffset => content.HasRemotePrefix ? Offset.Max(LogStartOffset, FirstSegmentBaseOffset) : LogStartOffset;

    /// <summary>Everything below is on all in-sync replicas.</summary>
    public Offset HighWatermark { get; }

    /// <summary>Everything below is committed or aborted; not above the high watermark.</summary>
    public Offset LastStableOffset { get; }

    /// <summary>The offset of the next record.</summary>
    public Offset LogEndOffset => content.LogEndOffset;

    public LeaderEpoch LatestEpoch => content.Epochs.LatestEpoch;

    public LeaderEpochCache LeaderEpochs => content.Epochs;

    public int SegmentCount => content.Segments.Length;

    /// <summary>Base offset of the oldest segment; above the log start only in a tiered log.</summary>
    public Offset FirstSegmentBaseOffset => content.Segments[0].BaseOffset;

    /// <summary>Base offset of the active segment.</summary>
    public Offset ActiveSegmentBaseOffset => content.Segments[^1].BaseOffset;

    /// <summary>Base offsets of all segments, ascending.</summary>
    public IEnumerable<Offset> SegmentBaseOffsets => content.Segments.Select(segment => segment.BaseOffset);

    /// <summary>Bytes of all segments, without indexes.</summary>
    public long SizeInBytes
    {
        get
        {
            long size = 0;
            for (var i = 0; i < content.Segments.Length; i++)
            {
                size += content.SizeOf(i);
            }

            return size;
        }
    }

    internal LogContent Content => content;

    /// <summary>Gets all segments but the active one, oldest first.</summary>
    internal IEnumerable<ClosedSegment> ClosedSegments =>
        Enumerable.Range(0, SegmentCount - 1).Select(index => new ClosedSegment(this, log.Damage, index));

    /// <summary>Returns the one of <see cref="ClosedSegments"/> that has an offset.</summary>
    internal ClosedSegment ClosedSegmentAt(Offset offset) => new(this, log.Damage, content.SegmentOf(offset));

    /// <summary>Returns a view that also reads the batches below the log start offset that the first segment still holds.</summary>
    internal LogView FromFirstSegment() => new(log, content, FirstSegmentBaseOffset, HighWatermark, LastStableOffset);

    private TimestampSearch ByTime(int maxRecordBytes) => new(content, LogStartOffset, maxRecordBytes);

    /// <summary>
    /// Sets the callback for every later change of the log other than an append or a raised high watermark, such as retention,
    /// truncation, compaction or a new epoch. Only the writer may set it, and it runs on the writer's thread.
    /// </summary>
    internal void ObserveRevisions(Action callback) => log.Revised = callback;

    /// <summary>Sets the callback for every later view or configuration. Only the writer may set it, and it runs on its thread.</summary>
    internal void ObserveChanges(Action callback) => log.Changed = callback;

    /// <summary>Kafka's answer to OffsetForLeaderEpoch, see <see cref="LeaderEpochCache.EndOffsetFor"/>.</summary>
    public EpochEnd EndOffsetForEpoch(LeaderEpoch epoch) => content.Epochs.EndOffsetFor(epoch, LogEndOffset);

    /// <summary>Finds whole batches from the one that holds <paramref name="from"/> on, in one segment: as many as fit into
    /// <paramref name="maxBytes"/> and start below <paramref name="upTo"/>. The first batch may begin below <paramref name="from"/>; readers skip
    /// what they did not ask for. Nothing is read but, at most, index entries and batch headers.</summary>
    /// <param name="upTo">Exclusive: log end for replicas, high watermark or last stable offset for consumers. Past the log end means the log
    /// end.</param>
    /// <param name="atLeastOneBatch">Whether the first batch comes even when it is larger than <paramref name="maxBytes"/>, so that readers
    /// always get on (KIP-74).</param>
    /// <returns>An empty slice when nothing is there yet or nothing fits.</returns>
    public ReadResult Read(Offset from, int maxBytes, Offset upTo, bool atLeastOneBatch)
    {
        var end = Offset.Min(upTo, content.LogEndOffset);
        if (from < LocalStartOffset || from > content.LogEndOffset)
        {
            return new ReadResult(ReadStatus.OffsetOutOfRange, default);
        }

        if (from >= end || maxBytes < 0)
        {
            return default;
        }

        try
        {
            for (var i = content.SegmentOf(from); i < content.Segments.Length; i++)
            {
                if (content.Segments[i].BaseOffset >= end)
                {
                    return default;
                }

                // Compaction may have left nothing at or after the offset in this segment.
                var isFound = content.TryLocate(i, from, out var batch);
                var skipsOffsets = !isFound || batch.BaseOffset > from;
                if (skipsOffsets && !new ReadCheck(content, i).IsGenuineGap(isFound ? batch.Position : content.SizeOf(i)))
                {
                    return new ReadResult(ReadStatus.Corrupt, default) { SuspectOffset = Offset.Max(from, content.Segments[i].BaseOffset) };
                }

                if (isFound)
                {
                    return batch.BaseOffset >= end ? default : Slice(i, batch, from, maxBytes, end, atLeastOneBatch);
                }

                if (log.Damage.EndsAt(content.Segments[i].Log, content.SizeOf(i), from))
                {
                    return new ReadResult(ReadStatus.Corrupt, default);
                }
            }
            return default;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // The segment was deleted while this view was in use: what it held is below today's log start, or was compacted.
            var current = log.View;
            
            // A file that the current view lists is lost. To report its offsets as out of range would make consumers skip them.
            var status = e is FileNotFoundException && !log.IsDeleted ? ReadStatus.Corrupt : ReadStatus.OffsetOutOfRange;
            return ReferenceEquals(current, this) ? new ReadResult(status, default) : current.Read(from, maxBytes, upTo, atLeastOneBatch);
        }
        catch (CorruptSegmentException)
        {
            return new ReadResult(ReadStatus.Corrupt, default);
        }
    }

    /// <summary>
    /// As <see cref="Read"/>, for callers that pass the bytes on: all headers are checked against their neighbors, and the
    /// slice ends before the first batch that does not fit. Checksums are not verified. Throws <see cref="IOException"/>.
    /// </summary>
    /// <returns><see cref="ReadStatus.Corrupt"/> if the first batch is damaged.</returns>
    public ReadResult ReadChecked(Offset from, int maxBytes, Offset upTo, bool atLeastOneBatch) =>
        ReadChecked(from, maxBytes, upTo, atLeastOneBatch, ChecksumCheck.Never);

    internal ReadResult ReadChecked(
        Offset from, int maxBytes, Offset upTo, bool atLeastOneBatch, ChecksumCheck checksums, DeferredReadChecks? deferred = null)
    {
        var read = Read(from, maxBytes, upTo, atLeastOneBatch);
        if (read.Slice.IsEmpty)
        {
            return read;
        }

        var index = content.SegmentOf(from);
        while (index < SegmentCount && !read.Slice.IsOf(content.Segments[index].Log))
        {
            index++;
        }

        if (index == SegmentCount)
        {
            // The read has moved on to a newer view.
            read.Slice.Release();
            return log.View.ReadChecked(from, maxBytes, upTo, atLeastOneBatch, checksums, deferred);
        }

        var length = 0;
        try
        {
            length = IntactLength(index, read.Slice, from, checksums, deferred);
        }
        finally
        {
            if (length == 0)
            {
                read.Slice.Release();
            }
        }
        var isSuspect = length < read.Slice.Length || content.Segments[index].IsIndexSuspect;
        Offset? suspect = isSuspect ? Offset.Max(from, content.Segments[index].BaseOffset) : null;
        if (length > 0)
        {
            return read with { Slice = read.Slice.Shortened(length), SuspectOffset = suspect };
        }

        // A truncation since this view replaces the segment, and then other batches may rightly be there.
        var current = log.View;
        return current.Content.Segments.Contains(content.Segments[^1])
            ? new ReadResult(ReadStatus.Corrupt, default) { SuspectOffset = suspect }
            : current.ReadChecked(from, maxBytes, upTo, atLeastOneBatch, checksums, deferred);
    }

    /// <summary>The first record at or after the log start whose timestamp is not below <paramref name="timestampMs"/>; null when there is none.
    /// Reads at most the batches of one index interval, and decompresses one of them. Throws <see cref="IOException"/>, also when a
    /// segment's bytes are not what the indexes say.</summary>
    public OffsetAtTime? FindOffsetForTimestamp(long timestampMs) => FindOffsetForTimestamp(timestampMs, int.MaxValue);

    /// <exception cref="InvalidDataException">The batch is compressed and has a record above the limit.</exception>
    internal OffsetAtTime? FindOffsetForTimestamp(long timestampMs, int maxRecordBytes) =>
        OnCurrent(timestampMs, maxRecordBytes, static (view, timestampMs, limit) => view.ByTime(limit).FindFirst(timestampMs));

    /// <summary>The record with the largest timestamp, the first of them (ListOffsets -3, KIP-734); null when the log has no timestamps.</summary>
    public OffsetAtTime? FindMaxTimestamp() => FindMaxTimestamp(int.MaxValue);

    /// <exception cref="InvalidDataException">The batch is compressed and has a record above the limit.</exception>
    internal OffsetAtTime? FindMaxTimestamp(int maxRecordBytes) =>
        OnCurrent(0, maxRecordBytes, static (view, _, limit) => view.ByTime(limit).FindMax());

    /// <summary>The aborted transactions that a reader of [<paramref name="from"/>, <paramref name="upTo"/>) has to know of.</summary>
    public List<AbortedTransaction> AbortedTransactions(Offset from, Offset upTo) =>
        OnCurrent(from, upTo, static (view, from, upTo) => view.FindAbortedTransactions(from, upTo));

    /// <summary>The same for the reader of a slice that begins with <paramref name="from"/>: transactions that begin behind it are left out.</summary>
    /// <exception cref="IOException">A segment was deleted after the read, which has to be repeated.</exception>
    public List<AbortedTransaction> AbortedTransactions(Offset from, Offset upTo, in FileSlice slice)
    {
        for (var i = content.SegmentOf(from); i < content.Segments.Length; i++)
        {
            if (slice.IsOf(content.Segments[i].Log))
            {
                // The slice outlives its segment. A newer view would lack the index, and aborted records would look committed.
                return FindAbortedTransactions(from, Offset.Min(upTo, content.EndOfBytes(i, slice.Position + slice.Length)));
            }
        }

        return AbortedTransactions(from, upTo);
    }

    internal List<AbortedTransaction> FindAbortedTransactions(Offset from, Offset upTo)
    {
        var found = new List<AbortedTransaction>();
        for (var i = content.SegmentOf(from); i < content.Segments.Length; i++)
        {
            if (content.Segments[i].Aborted is { Count: 0, IsDamaged: false })
            {
                continue;
            }

            foreach (var transaction in content.Segments[i].Aborted.ReadVerifiedFrom(from))
            {
                if (transaction.LastOffset >= from && transaction.FirstOffset < upTo)
                {
                    found.Add(transaction);
                }

                // Transactions that began below the stable offset of then are all known by then.
                if (transaction.LastStableOffset >= upTo)
                {
                    return found;
                }
            }
        }
        return found;
    }

    /// <summary>Bytes of the log from <paramref name="from"/> to the end, as far as they lie below <paramref name="upTo"/>; an estimate for
    /// lag and fetch sizes that reads at most one index block.</summary>
    public long BytesBetween(Offset from, Offset upTo)
    {
        if (from >= upTo || from < LogStartOffset || from > LogEndOffset)
        {
            return 0;
        }

        return OnCurrent(from, upTo, static (view, from, upTo) => view.PositionEstimate(upTo) - view.PositionEstimate(from));
    }

    /// <summary>Bytes of the batches from <paramref name="from"/> to <paramref name="upTo"/> without a look at a file; null when memory does not tell: it
    /// knows where the newest batches are.</summary>
    public int? NewestBytesBetween(Offset from, Offset upTo)
    {
        if (!content.Tail.Covers(from))
        {
            return null;
        }

        var start = content.Tail.FindBatch(from)?.Position ?? content.ActiveSize;
        var end = content.Tail.FindBatch(upTo - 1) is { } last ? content.Tail.PositionAfter(last, content.ActiveSize) : content.ActiveSize;
        return Math.Max(0, end - start);
    }

    /// <summary>Looks something up in this view, or in the current one when segments of this one were deleted meanwhile.</summary>
    private T OnCurrent<T, TFirst, TSecond>(TFirst first, TSecond second, Func<LogView, TFirst, TSecond, T> look)
    {
        for (var view = this; ; view = view.log.View)
        {
            try
            {
                return look(view, first, second);
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException && !ReferenceEquals(view, view.log.View))
            {
                // The newer view does not show the segment.
            }
        }
    }

    private long PositionEstimate(Offset offset)
    {
        var segment = content.SegmentOf(offset);
        long bytes = 0;
        for (var i = 0; i < segment; i++)
        {
            bytes += content.SizeOf(i);
        }

        if (offset >= content.LogEndOffset)
        {
            return bytes + content.SizeOf(segment);
        }

        return bytes + content.StartOfSearch(segment, offset, out _);
    }

    private ReadResult Slice(int segment, BatchPlace first, Offset from, int maxBytes, Offset upTo, bool atLeastOneBatch)
    {
        var limit = FindLimit(segment, first, upTo);
        var end = limit;
        if (limit - first.Position > maxBytes)
        {
            end = first.Size > maxBytes
                ? atLeastOneBatch ? first.Position + first.Size : first.Position
                : content.BoundaryAtOrBelow(segment, first, (long)first.Position + maxBytes);
        }
        if (end <= first.Position)
        {
            return new ReadResult { OversizedBatchBytes = first.Size > maxBytes ? first.Size : 0 };
        }

        var log = content.Segments[segment].Log;
        if (first.BaseOffset > from && this.log.Damage.EndsAt(log, first.Position, from))
        {
            return new ReadResult(ReadStatus.Corrupt, default);
        }

        end = (int)this.log.Damage.FirstPosition(log, first.Position, end);
        if (end == first.Position)
        {
            return new ReadResult(ReadStatus.Corrupt, default);
        }

        return new ReadResult(ReadStatus.Ok, new FileSlice(log, log.Acquire(), first.Position, end - first.Position))
        {
            AvailableBytes = upTo > content.EndOf(segment) ? int.MaxValue : Math.Min(limit - first.Position, maxBytes),
        };
    }

    /// <summary>Returns the number of bytes before the first damaged batch of a slice; all of them if the check is deferred.</summary>
    private int IntactLength(int segment, in FileSlice slice, Offset from, ChecksumCheck checksums, DeferredReadChecks? deferred)
    {
        var file = content.Segments[segment].Log;
        if (slice.Length >= MinSequentialBytes)
        {
            file.AdviseSequential();
        }

        var verifiesChecksums = checksums == ChecksumCheck.Always || deferred?.HasFailed(file) == true
            || (checksums == ChecksumCheck.Sampled && log.Sampler.ShouldVerify(from, slice.Length));
        if (deferred?.TryAdd(content, segment, slice, verifiesChecksums) == true)
        {
            return slice.Length;
        }

        var start = (int)slice.Position;
        return new ReadCheck(content, segment).FindEnd(start, start + slice.Length, verifiesChecksums) - start;
    }

    /// <summary>Returns where the batches below an offset end, or where damage keeps the search from getting there.</summary>
    private int FindLimit(int segment, BatchPlace first, Offset upTo)
    {
        var size = content.SizeOf(segment);
        if (upTo >= content.EndOf(segment))
        {
            return size;
        }

        try
        {
            var limit = !content.TryLocate(segment, upTo, out var beyond) ? size
                : beyond.BaseOffset < upTo ? beyond.Position + beyond.Size : beyond.Position;
            return Math.Max(limit, first.Position + first.Size);
        }
        catch (CorruptSegmentException e) when (e.Position > first.Position)
        {
            return (int)e.Position;
        }
    }
}
