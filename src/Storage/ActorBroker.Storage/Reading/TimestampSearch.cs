using System.Buffers;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>A record found by its time.</summary>
/// <param name="TimestampMs">The record's timestamp, milliseconds since 1970.</param>
public readonly record struct OffsetAtTime(Offset Offset, long TimestampMs, LeaderEpoch LeaderEpoch);

/// <summary>Finds records by their time in what a view shows. Reads at most the batches of one index interval, and decompresses one of them. Throws
/// <see cref="IOException"/>, also when a segment's bytes are not what the indexes say.</summary>
internal readonly struct TimestampSearch(LogContent content, Offset logStartOffset, int maxRecordBytes)
{
    /// <summary>Limit on a batch's records after decompression when one is looked into.</summary>
    public const int MaxDecompressedBytes = 256 * 1024 * 1024;

    /// <summary>The first record whose timestamp is not below <paramref name="timestampMs"/>; null when there is none.</summary>
    public OffsetAtTime? FindFirst(long timestampMs)
    {
        for (var i = 0; i < content.Segments.Length; i++)
        {
            // A closed segment whose newest record is older has nothing; the active one's newest may be newer than this view.
            if (MaxTimestampOf(i) < timestampMs)
            {
                continue;
            }

            if (FindInSegment(i, timestampMs) is { } found)
            {
                return found;
            }
        }
        return null;
    }

    /// <summary>The first of the records with the largest timestamp; null when the log has no timestamps.</summary>
    public OffsetAtTime? FindMax()
    {
        var (best, max) = (-1, -1L);
        for (var i = 0; i < content.Segments.Length; i++)
        {
            if (content.SizeOf(i) > 0 && MaxTimestampOf(i) is var newest && newest > max)
            {
                (best, max) = (i, newest);
            }
        }

        if (best < 0)
        {
            return null;
        }

        var offset = content.Segments[best].MaxTimestampOffset;
        // The writer may have noted a newer one than this view shows.
        if (offset >= content.LogEndOffset || max != content.Segments[best].MaxTimestamp || !HasTimestamp(best, offset, max))
        {
            return MaxOfSegment(best);
        }

        return content.TryLocate(best, offset, out var place) ? MaxOfBatch(best, place.Position, place.Size) : null;
    }

    private OffsetAtTime? FindInSegment(int segment, long timestampMs)
    {
        var log = content.Segments[segment].Log;
        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        var scanner = new HeaderScanner(log, StartOfTimeSearch(segment, timestampMs), content.SizeOf(segment), window);
        while (scanner.MoveNext())
        {
            var header = scanner.Header;
            if (header.MaxTimestamp < timestampMs || header.LastOffset < logStartOffset)
            {
                continue;
            }

            var found = WithBatch(
                segment,
                (int)scanner.Position,
                header.Size,
                (timestampMs, logStartOffset.Value),
                static (BatchEntry entry, (long TimestampMs, long From) target, out TimestampedOffset found) =>
                    BatchSearch.FindFirstAtOrAfter(entry, target.TimestampMs, target.From, MaxDecompressedBytes, out found));
            if (found is not null)
            {
                return found;
            }
        }
        if (scanner.IsBroken)
        {
            throw new IOException($"{log.Path}: no complete batch at position {scanner.NextPosition}");
        }

        return null;
    }

    /// <summary>Where to begin: the times before the last index entry below the target are all below it.</summary>
    private int StartOfTimeSearch(int segment, long timestampMs)
    {
        var times = content.TimeIndexOf(segment);
        return times.TryGetTimeEntry(times.FloorByTimestamp(timestampMs - 1), out var timestamp, out var relativeOffset)
            && content.Segments[segment].BaseOffset + relativeOffset is var offset && HasTimestamp(segment, offset, timestamp)
            ? content.StartOfSearch(segment, offset, out _)
            : 0;
    }

    /// <summary>Returns whether a time index entry matches its batch.</summary>
    private bool HasTimestamp(int segment, Offset offset, long timestamp)
    {
        var found = content.Segments[segment];
        var matches = content.TryLocate(segment, offset, out var place)
            && HeaderScanner.ReadAt(found.Log, place.Position)?.MaxTimestamp == timestamp;
        found.IsIndexSuspect |= !matches;
        return matches;
    }

    /// <summary>Returns a segment's largest timestamp. The time index is believed only if its end agrees with the batches.</summary>
    private long MaxTimestampOf(int segment)
    {
        var found = content.Segments[segment];
        var claimed = found.MaxTimestamp;
        if (found.IsTimestampVerified || content.SizeOf(segment) == 0)
        {
            return claimed;
        }

        var isPlausible = claimed < 0 || found.MaxTimestampOffset >= content.LogEndOffset
            || HasTimestamp(segment, found.MaxTimestampOffset, claimed);
        var lastIndexed = found.FindStartBefore(content.OffsetIndexOf(segment), content.SizeOf(segment));
        return isPlausible && MaxFrom(segment, lastIndexed) <= claimed ? claimed : MaxFrom(segment, 0);
    }

    /// <summary>Returns the largest timestamp from a position on; with damage there, any time is possible.</summary>
    private long MaxFrom(int segment, int position)
    {
        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        var scanner = new HeaderScanner(content.Segments[segment].Log, position, content.SizeOf(segment), window);
        var max = RecordBatch.NoTimestamp;
        while (scanner.MoveNext())
        {
            max = Math.Max(max, scanner.Header.MaxTimestamp);
        }

        return scanner.IsBroken ? long.MaxValue : max;
    }

    private OffsetAtTime? MaxOfSegment(int segment)
    {
        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        var scanner = new HeaderScanner(content.Segments[segment].Log, 0, content.SizeOf(segment), window);
        long max = -1, position = 0;
        var size = 0;
        while (scanner.MoveNext())
        {
            if (scanner.Header.MaxTimestamp <= max)
            {
                continue;
            }

            (max, position, size) = (scanner.Header.MaxTimestamp, scanner.Position, scanner.Header.Size);
        }
        return max < 0 ? null : MaxOfBatch(segment, (int)position, size);
    }

    private OffsetAtTime? MaxOfBatch(int segment, int position, int size) => WithBatch(
        segment,
        position,
        size,
        0,
        static (BatchEntry entry, int _, out TimestampedOffset found) => BatchSearch.FindMaxTimestamp(entry, MaxDecompressedBytes, out found));

    private delegate RecordsProblem Search<T>(BatchEntry entry, T target, out TimestampedOffset found);

    private OffsetAtTime? WithBatch<T>(int segment, int position, int size, T target, Search<T> search)
    {
        var log = content.Segments[segment].Log;
        var bytes = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            var length = log.Read(bytes.AsSpan(0, size), position);
            if (!BatchEntry.TryRead(bytes.AsSpan(0, length), out var entry, out _))
            {
                throw new IOException($"{log.Path}: no complete batch at position {position}");
            }

            if (!BatchChecksum.IsValid(bytes.AsSpan(0, size))
                || new ReadCheck(content, segment).FindEnd(position, position + size) == position)
            {
                throw new CorruptSegmentException(log.Path, position);
            }

            if (BatchSearch.HasOversizedRecord(entry, maxRecordBytes, MaxDecompressedBytes))
            {
                throw new InvalidDataException($"{log.Path}: a record at position {position} exceeds max.decompressed.message.bytes");
            }

            var problem = search(entry, target, out var found);
            if (problem != RecordsProblem.None)
            {
                throw new IOException($"{log.Path}: the batch at position {position} cannot be read ({problem})");
            }

            if (!found.IsFound)
            {
                return null;
            }

            var offset = new Offset(found.Offset);
            return new OffsetAtTime(offset, found.Timestamp, content.Epochs.EpochOf(offset));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }
}
