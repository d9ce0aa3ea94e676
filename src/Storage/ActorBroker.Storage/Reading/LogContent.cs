using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>What the bytes of a log are at one moment; shared by the views between two appends.</summary>
internal sealed record LogContent(
    Segment[] Segments,
    int ActiveSize,
    IndexView ActiveOffsetIndex,
    IndexView ActiveTimeIndex,
    TailView Tail,
    LeaderEpochCache Epochs,
    Offset LogEndOffset,
    bool HasRemotePrefix)
{
    /// <summary>A guess at an index entry is to be a little too low, not too high.</summary>
    private const int EntriesInFront = 4;

    public int SizeOf(int segment) => segment == Segments.Length - 1 ? ActiveSize : Segments[segment].Size;

    public IndexView OffsetIndexOf(int segment) =>
        segment == Segments.Length - 1 ? ActiveOffsetIndex : Segments[segment].OffsetIndex.View;

    public IndexView TimeIndexOf(int segment) =>
        segment == Segments.Length - 1 ? ActiveTimeIndex : Segments[segment].TimeIndex.View;

    /// <summary>The segment that offsets from <paramref name="offset"/> on are looked for in: the last one whose base is not above, or the
    /// first.</summary>
    public int SegmentOf(Offset offset)
    {
        int low = 0, high = Segments.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Segments[middle].BaseOffset > offset)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }
        return Math.Max(0, low - 1);
    }

    /// <summary>The offset after the last one that the segment can hold.</summary>
    public Offset EndOf(int segment) => segment == Segments.Length - 1 ? LogEndOffset : Segments[segment + 1].BaseOffset;

    /// <summary>An offset behind all batches that lie in front of the position, as near to the last of them as memory and the index tell.</summary>
    public Offset EndOfBytes(int segment, long position)
    {
        if (position >= SizeOf(segment))
        {
            return EndOf(segment);
        }

        if (segment == Segments.Length - 1 && Tail.CoversPosition(position))
        {
            return Tail.At((int)position)?.BaseOffset ?? LogEndOffset;
        }

        var index = OffsetIndexOf(segment);
        return index.TryGetOffsetEntry(index.FloorByPosition((int)position - 1) + 1, out var relativeOffset, out var indexed)
            && indexed >= position && Segments[segment].Confirms(relativeOffset, indexed)
            ? Segments[segment].BaseOffset + relativeOffset
            : EndOf(segment);
    }

    /// <summary>Whether a header that was read at the position of the segment is the one that was written there, as far as memory still knows.</summary>
    public bool IsAsWritten(int segment, int position, in BatchHeader header) =>
        segment != Segments.Length - 1
        || !Tail.CoversPosition(position)
        || (Tail.At(position) is { } entry
            && header.BaseOffset == entry.BaseOffset
            && header.LastOffset == entry.LastOffset
            && header.Size == Tail.PositionAfter(entry, ActiveSize) - position);

    /// <summary>Finds the first batch of the segment whose last offset is not below <paramref name="offset"/>.</summary>
    public bool TryLocate(int segment, Offset offset, out BatchPlace place)
    {
        var size = SizeOf(segment);
        var isActive = segment == Segments.Length - 1;
        if (isActive && Tail.Covers(offset))
        {
            if (Tail.FindBatch(offset) is { } entry)
            {
                var next = Tail.PositionAfter(entry, size);
                place = new BatchPlace(entry.Position, next - entry.Position, entry.BaseOffset, entry.LastOffset);
                return true;
            }
            place = default;
            return false;
        }

        if (TryGoOn(segment, offset, out place))
        {
            return true;
        }

        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        var scanner = new HeaderScanner(Segments[segment].Log, StartOfSearch(segment, offset, out var entryBefore), size, window);
        while (scanner.MoveNext())
        {
            if (scanner.Header.LastOffset >= offset)
            {
                place = new BatchPlace((int)scanner.Position, scanner.Header.Size, scanner.Header.BaseOffset, scanner.Header.LastOffset, entryBefore);
                return true;
            }
        }
        if (scanner.IsBroken)
        {
            throw new CorruptSegmentException(Segments[segment].Log.Path, scanner.NextPosition);
        }

        place = default;
        return false;
    }

    /// <summary>Finds the batch that begins with the offset where an earlier read ended, if one did, and its header is there.</summary>
    private bool TryGoOn(int segment, Offset offset, out BatchPlace place)
    {
        place = default;
        var (size, read) = (SizeOf(segment), Segments[segment]);
        if (!read.ReadPlaces.TryFind(offset - read.BaseOffset, out var position) || position >= size)
        {
            return false;
        }

        Span<byte> bytes = stackalloc byte[BatchHeader.MaxSize];
        if (!BatchHeader.TryRead(bytes[..read.Log.Read(bytes, position)], out var header) || header.BaseOffset != offset || header.Size > size - position)
        {
            return false;
        }

        // Index entries lie at nearly the same distances, so the place among all bytes tells about which one it is.
        var entry = Math.Max(0, (int)((long)position * OffsetIndexOf(segment).Count / size) - EntriesInFront);
        place = new BatchPlace(position, header.Size, header.BaseOffset, header.LastOffset, entry);
        return true;
    }

    /// <summary>A batch boundary from which the batch with the offset is found by walking forward.</summary>
    /// <param name="entry">Which entry of the index said so; -1 for none.</param>
    public int StartOfSearch(int segment, Offset offset, out int entry) =>
        Segments[segment].FindStart(OffsetIndexOf(segment), SizeOf(segment), offset, out entry);

    /// <summary>The last batch boundary in (first batch's start, position].</summary>
    public int BoundaryAtOrBelow(int segment, BatchPlace first, long position)
    {
        var isActive = segment == Segments.Length - 1;
        if (isActive && Tail.CoversPosition(position))
        {
            return Tail.BoundaryAtOrBelow(position);
        }

        var index = OffsetIndexOf(segment);
        var start = first.Position;
        var entry = index.FloorByPosition((int)Math.Min(position, int.MaxValue), first.IndexEntry);
        if (index.TryGetOffsetEntry(entry, out var relative, out var indexed)
            && indexed > start && Segments[segment].Confirms(relative, indexed))
        {
            start = Math.Max(start, indexed);
        }

        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        var scanner = new HeaderScanner(Segments[segment].Log, start, SizeOf(segment), window);
        var boundary = start;
        while (scanner.MoveNext() && scanner.NextPosition <= position)
        {
            boundary = (int)scanner.NextPosition;
        }

        if (!scanner.IsBroken && scanner.Position == boundary)
        {
            Segments[segment].ReadPlaces.Add(scanner.Header.BaseOffset - Segments[segment].BaseOffset, boundary);
        }

        if (scanner.IsBroken && boundary == first.Position)
        {
            throw new CorruptSegmentException(Segments[segment].Log.Path, scanner.NextPosition);
        }

        return boundary;
    }
}

/// <summary>Where a batch lies in its segment.</summary>
/// <param name="IndexEntry">An entry of the offset index that is probably a little in front of it; -1 when nothing is known.</param>
internal readonly record struct BatchPlace(int Position, int Size, Offset BaseOffset, Offset LastOffset, int IndexEntry = -1);
