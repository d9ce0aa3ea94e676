using System.Buffers;
using ActorBroker.Model;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>Checks the batch headers that a read relies on, so that damage fails the read instead of changing its result.</summary>
internal readonly struct ReadCheck(LogContent content, int index)
{
    private const int MaxWindowBytes = 64 << 10;

    private readonly Segment segment = content.Segments[index];

    /// <summary>Returns where the batches of a range stop being consistent with their neighbors, or its end.</summary>
    public int FindEnd(int start, int end, bool verifiesChecksums = false)
    {
        var windowBytes = Math.Min(end - start, MaxWindowBytes - BatchHeader.MaxSize) + BatchHeader.MaxSize;
        var window = ArrayPool<byte>.Shared.Rent(windowBytes);
        var intactEnd = FindEndOfHeaders(start, end, window.AsSpan(0, windowBytes));
        ArrayPool<byte>.Shared.Return(window);
        return verifiesChecksums ? (int)BatchChecksum.FindInvalid(segment.Log, start, intactEnd) : intactEnd;
    }

    private int FindEndOfHeaders(int start, int end, Span<byte> window)
    {
        var size = content.SizeOf(index);
        using var indexed = end - start < IndexedHeaders.MinRangeBytes
            ? null
            : new IndexedHeaders(segment.Log, content.OffsetIndexOf(index), size, end);
        var scanner = new HeaderScanner(segment.Log, start, size, window) { Indexed = indexed };
        var isInTail = index == content.Segments.Length - 1 && content.Tail.CoversPosition(start);
        BatchHeader? previous = null;
        var position = start;
        while (position < end && scanner.MoveNext() && scanner.NextPosition <= end)
        {
            var batch = scanner.Header;
            if (!content.IsAsWritten(index, position, batch))
            {
                break;
            }

            // Memory knows the offsets of the newest batches. Any other batch is confirmed by the one that continues it.
            var isRegular = !BatchPlacement.Contradicts(batch, content.Epochs) && (isInTail
                || (batch.NextOffset <= content.EndOf(index) && (previous is not { } before || before.NextOffset == batch.BaseOffset)
                    && batch.NextOffset == (scanner.NextPosition == size ? content.EndOf(index) : scanner.Peek()?.BaseOffset)));
            if (!isRegular && !IsSound(position, batch, position == start ? FindPrevious(start, out _) : previous, scanner.Peek()))
            {
                break;
            }

            (previous, position) = (batch, (int)scanner.NextPosition);
        }

        return position;
    }

    /// <summary>
    /// Returns whether the offsets that are missing at a batch boundary are absent from the log, as after compaction, and
    /// not hidden by damage in the batch before or after it.
    /// </summary>
    public bool IsGenuineGap(int position)
    {
        var previous = FindPrevious(position, out var previousAt);
        var next = position < content.SizeOf(index) ? HeaderScanner.ReadAt(segment.Log, position) : null;
        if (position > 0 && !(previous is { } last && BatchChecksum.IsValid(segment.Log, previousAt, last.Size)
            && !Place(last, FindPrevious(previousAt, out _), next).HasWrongOffset))
        {
            return false;
        }

        if (next is not { } batch)
        {
            return position >= content.SizeOf(index);
        }

        var after = (long)position + batch.Size;
        return !Place(batch, previous, after < content.SizeOf(index) ? HeaderScanner.ReadAt(segment.Log, after) : null).HasWrongOffset;
    }

    private bool IsSound(int position, in BatchHeader batch, BatchHeader? previous, BatchHeader? following)
    {
        var placement = Place(batch, previous, following);

        // If no batch follows in order, this batch's length or record count may be the damaged field.
        var isContinued = following?.BaseOffset >= batch.NextOffset || position + batch.Size == content.SizeOf(index);
        return !placement.IsWrong(content.Epochs) && (isContinued || BatchChecksum.IsValid(segment.Log, position, batch.Size));
    }

    private BatchPlacement Place(in BatchHeader batch, BatchHeader? previous, BatchHeader? following) =>
        new(batch, previous, following, previous?.NextOffset ?? segment.BaseOffset, content.EndOf(index));

    /// <summary>Returns the batch that ends at a position; null if there is none, or damage hides it.</summary>
    private BatchHeader? FindPrevious(int position, out int previousAt)
    {
        var start = position == 0 ? 0 : segment.FindStartBefore(content.OffsetIndexOf(index), position);
        var scanner = new HeaderScanner(segment.Log, start, position, stackalloc byte[HeaderScanner.WindowSize]);
        BatchHeader? previous = null;
        while (scanner.MoveNext())
        {
            previous = scanner.Header;
        }

        previousAt = (int)scanner.Position;
        return scanner.IsBroken ? null : previous;
    }
}
