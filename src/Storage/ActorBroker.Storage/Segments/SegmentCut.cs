using ActorBroker.Model;

namespace ActorBroker.Storage.Segments;

/// <summary>Where a segment ends when the batches from an offset on are taken away.</summary>
/// <param name="Size">Bytes that stay.</param>
/// <param name="EndOffset">The offset behind the last batch that stays; what was asked for when only the batches up to there are missing.</param>
internal readonly record struct SegmentCut(int Size, Offset EndOffset)
{
    /// <summary>Finds the end of the batches below the offset; earlier where damage hides it: all from the damage on goes, and comes again from the
    /// leader.</summary>
    public static SegmentCut Find(Segment segment, Offset offset)
    {
        var start = segment.FindStart(segment.OffsetIndex.View, segment.Size, offset, out _);
        if (TryFind(segment, start, offset, out var cut))
        {
            return cut;
        }

        // Without an index, or where the batch that it names is damaged, only a walk from the beginning tells the offset at each position.
        _ = TryFind(segment, 0, offset, out cut);
        return cut;
    }

    /// <summary>Cuts the files durably: truncations are rare, and what they removed must not come back, or batches that the leader has replaced would follow
    /// the others.</summary>
    /// <returns>The segment in its new state.</returns>
    public Segment Apply(Segment segment, int indexIntervalBytes)
    {
        var reopened = segment.Reopened(Size);
        reopened.Log.SetLength(Size);
        reopened.OffsetIndex.TruncateTo(Size == 0 ? 0 : reopened.OffsetIndex.View.FloorByPosition(Size - 1) + 1);
        CutTimeIndex(reopened);
        reopened.Aborted.TruncateTo(EndOffset);
        reopened.Log.Sync();
        reopened.OffsetIndex.File.Sync();
        reopened.TimeIndex.File.Sync();
        // Walk the rest of the segment behind its last index entry for what its object has to know.
        if (SegmentRecovery.LoadEnd(reopened, Size) is null)
        {
            _ = SegmentRecovery.Scan(reopened, Size, SegmentRecovery.TrustAll, indexIntervalBytes, static _ => { });
        }

        return reopened;
    }

    /// <param name="start">Where a batch begins.</param>
    /// <param name="cut">Has the segment's first offset where there is no whole batch at <paramref name="start"/>.</param>
    /// <returns>False when damage ended the walk.</returns>
    private static bool TryFind(Segment segment, int start, Offset offset, out SegmentCut cut)
    {
        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        var scanner = new HeaderScanner(segment.Log, start, segment.Size, window);
        var end = segment.BaseOffset;
        while (scanner.MoveNext())
        {
            if (scanner.Header.BaseOffset < end
                || (scanner.Header.BaseOffset > end && scanner.Peek()?.BaseOffset < scanner.Header.NextOffset))
            {
                // A damaged base offset does not tell where the log would end.
                cut = new SegmentCut((int)scanner.Position, end);
                return scanner.Position > start;
            }

            if (scanner.Header.LastOffset >= offset)
            {
                cut = new SegmentCut((int)scanner.Position, Offset.Min(offset, scanner.Header.BaseOffset));
                return true;
            }
            end = scanner.Header.NextOffset;
        }
        cut = new SegmentCut((int)scanner.NextPosition, scanner.IsBroken ? end : offset);
        return !scanner.IsBroken;
    }

    private void CutTimeIndex(Segment segment)
    {
        var view = segment.TimeIndex.View;
        var keep = view.Count;
        while (keep > 0 && view.TryGetTimeEntry(keep - 1, out _, out var relativeOffset) && segment.BaseOffset + relativeOffset >= EndOffset)
        {
            keep--;
        }

        segment.TimeIndex.TruncateTo(keep);
    }
}
