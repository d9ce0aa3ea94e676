using ActorBroker.Model;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Paging;

namespace ActorBroker.Queues.Bus;

/// <summary>Keeps an entity's entries in the order of their offsets, and decides where it is stored that one has finished.</summary>
/// <remarks>
/// The share state has a range for each gap between entries, and is rewritten as a whole. Sessions can leave a gap after every message,
/// so beyond a limit, further gaps are stored in the entity's log instead. A new leader adds the log's tail first, and the backlog
/// before it while it serves.
/// </remarks>
internal sealed class BusLedger(PageSpace pages, QueueProgress progress, int maxStoredGaps, long startOffset, long tailStart)
{
    private readonly PagedMap<EntryRow> rows = new(pages);

    /// <summary>The first offset of each gap that the share state has.</summary>
    private readonly HashSet<long> storedGaps = [];

    private readonly int inheritedGaps = progress.FinishedRanges.Count();

    /// <summary>For each offset that the share state does not describe, where the next leader must start to look for its note.</summary>
    private readonly PagedMap<long> neededNotes = new(pages);

    private readonly PagedMap<bool> neededNotesInOrder = new(pages);

    public long Count => rows.Count;

    /// <summary>Gets the next offset of the backlog to read.</summary>
    public long BacklogPosition { get; private set; } = startOffset;

    /// <summary>Gets the end of the backlog.</summary>
    public long TailStart { get; } = tailStart;

    /// <summary>Gets the offset after the last record of the tail that was added or skipped.</summary>
    public long End { get; private set; } = tailStart;

    public bool IsLoaded => BacklogPosition >= TailStart;

    /// <summary>Gets the offset below which all entries are known.</summary>
    public long KnownEnd => IsLoaded ? End : BacklogPosition;

    public long StartOffset => Math.Min(rows.First?.Key.High ?? End, KnownEnd);

    /// <summary>Gets the start of the next leader's tail.</summary>
    public long NotesStart => Math.Min(neededNotesInOrder.First?.Key.High ?? End, IsLoaded ? End : TailStart);

    /// <summary>Gets the sequence numbers of finished entries that must be written to the log.</summary>
    public List<long> Unstored { get; } = [];

    public EntryRow? Find(long offset) => rows.Find(new(offset));

    /// <summary>Returns the first offset with an entry, from an offset on.</summary>
    public long? NextFrom(long offset) => rows.Ceiling(new(offset))?.Key.High;

    public void Add(BusEntry entry)
    {
        SkipTo(entry.Offset, isBacklog: entry.Offset < TailStart);
        Update(entry);
        MoveTo(entry.Offset + 1, isBacklog: entry.Offset < TailStart);
        if (entry.IsDisplaced)
        {
            RequireNote(entry.Offset, entry.Offset);
        }
    }

    public void Update(BusEntry entry) => rows.Set(new(entry.Offset), entry.Row);

    /// <summary>Passes over offsets that are finished, or that need no entry.</summary>
    public void SkipTo(long end, bool isBacklog)
    {
        var from = isBacklog ? BacklogPosition : End;
        if (end > from)
        {
            MoveTo(end, isBacklog);
            TryStoreGap(from, end, mayAdd: progress.IsFinished(from) || progress.IsFinished(end - 1));
        }
    }

    /// <param name="noteOffset">The offset of the record that implies the removal; null if there is none.</param>
    public void Remove(BusEntry entry, long? noteOffset)
    {
        var before = Count;
        rows.Remove(new(entry.Offset));
        Invariant.Check(Count < before);
        if (TryStoreGap(entry.Offset, entry.Offset + 1, mayAdd: storedGaps.Count + (IsLoaded ? 0 : inheritedGaps) < maxStoredGaps))
        {
            return;
        }

        // A start below the end also tells the next leader that the stored counts are not exact.
        RequireNote(entry.Offset, noteOffset ?? End - 1);
        if (noteOffset is null)
        {
            Unstored.Add(entry.Sequence);
        }
    }

    private void MoveTo(long position, bool isBacklog)
    {
        if (isBacklog)
        {
            BacklogPosition = position;
        }
        else
        {
            End = position;
        }
    }

    /// <summary>Stores the whole gap around some offsets without entries. It never includes unread records.</summary>
    /// <param name="mayAdd">Whether the number of stored gaps may grow.</param>
    private bool TryStoreGap(long from, long to, bool mayAdd)
    {
        var isAfterUnread = from > KnownEnd;
        var first = rows.Floor(new(from))?.Key.High + 1;
        first = isAfterUnread ? Math.Max(first ?? 0, TailStart) : first;
        var end = Math.Min(NextFrom(to) ?? End, isAfterUnread ? End : KnownEnd);
        var joinsNext = storedGaps.Remove(to);

        // The gap before the first entry is below the start, and needs no range.
        if (first is { } gap)
        {
            if (!mayAdd && !joinsNext && !storedGaps.Contains(gap))
            {
                return false;
            }

            storedGaps.Add(gap);
        }

        progress.Finish(first ?? from, end - 1);
        while (neededNotes.Ceiling(new(first ?? 0)) is var (key, note) && key.High < end)
        {
            neededNotes.Remove(key);
            neededNotesInOrder.Remove(new(note, key.High));
        }

        return true;
    }

    private void RequireNote(long offset, long noteOffset)
    {
        if (neededNotes.Find(new(offset)) is null)
        {
            neededNotes.Set(new(offset), noteOffset);
            neededNotesInOrder.Set(new(noteOffset, offset), true);
        }
    }
}
