using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;

namespace ActorBroker.Queues.Bus;

/// <summary>Keeps an entity's entries in the order of their offsets, and decides where it is stored that one has finished.</summary>
/// <remarks>
/// The share state has a range for each gap between entries, and is rewritten as a whole. Sessions can leave a gap after every message,
/// so beyond a limit, further gaps are stored in the entity's log instead.
/// </remarks>
internal sealed class BusLedger(long startOffset, QueueProgress progress, int maxStoredGaps)
{
    private BusEntry? last;
    private bool isLastGapStored;
    private int storedGaps;

    public BusEntry? First { get; private set; }

    public int Count { get; private set; }

    /// <summary>Gets the offset after the last record that was added or skipped.</summary>
    public long End { get; private set; } = startOffset;

    public long StartOffset => First?.Offset ?? End;

    /// <summary>Gets the number of finished offsets from <see cref="StartOffset"/> on.</summary>
    public long FinishedCount => End - StartOffset - Count;

    /// <summary>Gets the sequence numbers of finished entries that must be written to the log.</summary>
    public List<long> Unstored { get; } = [];

    public void Add(BusEntry entry)
    {
        SkipTo(entry.Offset);
        (entry.Previous, entry.IsGapStored, isLastGapStored) = (last, isLastGapStored, false);
        last?.Next = entry;
        (last, End) = (entry, entry.Offset + 1);
        First ??= entry;
        Count++;
    }

    /// <summary>Passes over offsets that are finished, or that need no entry.</summary>
    public void SkipTo(long end)
    {
        if (end <= End)
        {
            return;
        }

        End = end;
        if (last is null || isLastGapStored || progress.IsFinished(end - 1))
        {
            storedGaps += last is null || isLastGapStored ? 0 : 1;
            isLastGapStored = last is not null;
            progress.Finish(last?.Offset + 1 ?? end - 1, end - 1);
        }
    }

    /// <param name="isReplaced">Whether a later record of the log already implies the removal.</param>
    public void Remove(BusEntry entry, bool isReplaced)
    {
        var (previous, next) = (entry.Previous, entry.Next);
        var merged = (entry.IsGapStored ? 1 : 0) + (next?.IsGapStored ?? isLastGapStored ? 1 : 0);
        var isStored = previous is null || merged > 0 || storedGaps < maxStoredGaps;
        if (isStored)
        {
            progress.Finish(previous?.Offset + 1 ?? entry.Offset, (next?.Offset ?? End) - 1);
        }
        else if (!isReplaced)
        {
            Unstored.Add(entry.Sequence);
        }

        // The gap before the first entry is below the start, and needs no range.
        var isGap = isStored && previous is not null;
        storedGaps += (isGap ? 1 : 0) - merged;
        if (next is null)
        {
            (last, isLastGapStored) = (previous, isGap);
        }
        else
        {
            (next.Previous, next.IsGapStored) = (previous, isGap);
        }

        previous?.Next = next;
        First = previous is null ? next : First;
        (entry.Previous, entry.Next) = (null, null);
        Count--;
    }

    public ShareProgressState BeginWrite() => progress.BeginWrite(StartOffset, (int)Math.Min(int.MaxValue, FinishedCount));
}
