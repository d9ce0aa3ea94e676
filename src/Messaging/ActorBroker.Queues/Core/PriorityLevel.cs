using ActorBroker.Model;

namespace ActorBroker.Queues.Core;

/// <summary>A queue's messages with one effective priority: entries in memory, followed by a tail that is only counted.</summary>
internal sealed class PriorityLevel(int index, LevelCheckpoint? inherited)
{
    private QueueEntry? last;

    public int Index => index;

    public LevelCheckpoint? Inherited => inherited;

    /// <summary>Gets the oldest entry. Entries are linked in the order of their offsets, and can finish in any order.</summary>
    public QueueEntry? First { get; private set; }

    public long TailCount { get; set; }

    /// <summary>Gets or sets the offset from which the tail is read. It has a meaning only while there is a tail.</summary>
    public long Cursor { get; set; }

    /// <inheritdoc cref="LevelCheckpoint.FinishedEnd"/>
    public long FinishedEnd { get; set; } = inherited?.FinishedEnd ?? 0;

    /// <summary>Gets or sets the end of the messages that are flagged as redelivered.</summary>
    public long FlaggedEnd { get; set; } = inherited?.FlaggedEnd ?? 0;

    /// <summary>Gets or sets the end of the messages that an earlier leader may have dead-lettered.</summary>
    public long DeadLetteredEnd { get; set; } = inherited?.DeadLetteredEnd ?? 0;

    public ReservedOffsets Deliveries { get; } = new();

    public ReservedOffsets DeadLetters { get; } = new();

    public void Add(QueueEntry entry)
    {
        Invariant.Check(last is null || last.Offset < entry.Offset);
        entry.Previous = last;
        last?.Next = entry;
        last = entry;
        First ??= entry;
    }

    public void Remove(QueueEntry entry)
    {
        Invariant.Check(entry == First || entry.Previous is not null);
        First = entry == First ? entry.Next : First;
        last = entry == last ? entry.Previous : last;
        entry.Previous?.Next = entry.Next;
        entry.Next?.Previous = entry.Previous;
        (entry.Previous, entry.Next) = (null, null);
    }

    /// <summary>Returns the entries from an offset on, newest first.</summary>
    public IEnumerable<QueueEntry> From(long offset)
    {
        for (var entry = last; entry?.Offset >= offset; entry = entry.Previous)
        {
            yield return entry;
        }
    }
}

/// <summary>The offsets that may leave a queue because a checkpoint says so. Each write can extend or shorten them.</summary>
internal sealed class ReservedOffsets
{
    private long previousEnd;
    private long usedEnd;

    public long End { get; private set; }

    /// <param name="isWriting">Whether the next leader may read either of the last two checkpoints.</param>
    public bool Covers(long offset, bool isWriting) => offset < End && (offset < previousEnd || !isWriting);

    public void Use(long offset) => usedEnd = Math.Max(usedEnd, offset + 1);

    public void BeginWrite(long wantedEnd)
    {
        previousEnd = End;
        End = Math.Max(usedEnd, wantedEnd);
    }
}
