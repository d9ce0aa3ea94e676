using ActorBroker.Model;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Core;

/// <summary>Tracks a queue's unfinished messages with a cursor for each priority level. It does no I/O.</summary>
/// <remarks>
/// Finished messages are stored as ranges. Those that overtake a backlog can need a range each, so beyond a limit, only their level's
/// checkpoint records them until the other cursors have passed.
/// </remarks>
internal sealed class QueueWindow
{
    private readonly ReadyEntries ready;
    private readonly QueueProgress? progress;
    private readonly int maxRangesAhead;
    private readonly OffsetRanges finishedAhead;
    private readonly PriorityLevel?[] levelsByIndex;
    private OffsetRanges? discarded;
    private long rangesEnd;

    public QueueWindow(ReadyEntries ready, long startOffset, QueueProgress? progress, int maxRangesAhead)
    {
        this.ready = ready;
        this.progress = progress;
        this.maxRangesAhead = maxRangesAhead;
        CountedEnd = startOffset;
        rangesEnd = Math.Max(startOffset, progress?.Inherited?.RangesEnd ?? 0);
        finishedAhead = new(progress?.FinishedRanges.Select(static range => (range.First, range.Last)) ?? []);
        levelsByIndex = new PriorityLevel?[ready.LevelOf(byte.MaxValue) + 1];
        AddLevel(0);
        foreach (var level in progress?.Inherited?.Levels.Where(level => level.Level > 0 && level.Level < levelsByIndex.Length) ?? [])
        {
            AddLevel(level.Level);
        }
    }

    /// <summary>Gets the levels that have had messages, highest first.</summary>
    public PriorityLevel[] Levels { get; private set; } = [];

    public long CountedEnd { get; private set; }

    public long TailCount { get; private set; }

    public long TailBytes { get; private set; }

    public int EntryCount { get; private set; }

    /// <summary>Gets the footprint of the messages that are in memory.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>Gets or sets the handler for each message that leaves the memory.</summary>
    public Action<QueueMessage>? Evicted { get; set; }

    /// <summary>Gets or sets the offset below which everything that an earlier leader may have delivered must be loaded.</summary>
    public long ClaimedEnd { get; set; }

    public bool HasLoadedClaims => CountedEnd >= ClaimedEnd && !Array.Exists(Levels, level => level.TailCount > 0 && HasClaimedTail(level));

    /// <summary>Gets the offset below which every unfinished message has an entry.</summary>
    public long LoadedEnd
    {
        get
        {
            var end = CountedEnd;
            foreach (var level in Levels)
            {
                end = Math.Min(end, LoadedEndOf(level));
            }

            return end;
        }
    }

    /// <summary>Gets the lowest offset that is not finished.</summary>
    public long StartOffset
    {
        get
        {
            var start = CountedEnd;
            foreach (var level in Levels)
            {
                start = Math.Min(start, level.First?.Offset ?? LoadedEndOf(level));
            }

            return start;
        }
    }

    /// <summary>Gets the time at which the oldest loaded message that is not finished was enqueued.</summary>
    public long? OldestEnqueuedMs
    {
        get
        {
            var oldestMs = long.MaxValue;
            foreach (var level in Levels)
            {
                oldestMs = Math.Min(oldestMs, level.First?.EnqueuedMs ?? long.MaxValue);
            }

            return oldestMs == long.MaxValue ? null : oldestMs;
        }
    }

    /// <summary>Gets a level whose tail must be read before the next message is known; null if there is none.</summary>
    public PriorityLevel? NextToLoad
    {
        get
        {
            foreach (var level in Levels)
            {
                if (level.TailCount > 0 && (HasClaimedTail(level) || (ready.FreshOf(level.Index).Count == 0 && MayAdvance(level))))
                {
                    return level;
                }
            }

            return null;
        }
    }

    public PriorityLevel LevelOf(byte priority) => levelsByIndex[ready.LevelOf(priority)] ?? AddLevel(ready.LevelOf(priority));

    public long LoadedEndOf(PriorityLevel level) => level.TailCount > 0 ? level.Cursor : CountedEnd;

    /// <summary>Returns whether a level may overtake the other tails. Without checkpoints, the limit on ranges ends that.</summary>
    public bool MayAdvance(PriorityLevel level) =>
        progress?.StoresCheckpoints != false || finishedAhead.RangeCount < maxRangesAhead || LoadedEndOf(level) == LoadedEnd;

    /// <summary>Counts a message at or above <see cref="CountedEnd"/> as part of its level's tail.</summary>
    public void Count(long offset, int size, byte priority)
    {
        Invariant.Check(offset >= CountedEnd);
        CountTo(offset);
        var level = LevelOf(priority);
        if (!WasFinished(level, offset))
        {
            level.Cursor = level.TailCount == 0 ? offset : level.Cursor;
            AddToTail(level, size, +1);
        }

        CountedEnd = offset + 1;
    }

    /// <summary>Passes over offsets that have no messages, such as transaction markers.</summary>
    public void CountTo(long end)
    {
        if (end > CountedEnd)
        {
            CountedEnd = end;
            progress?.MarkChanged();
        }
    }

    public bool IsInTail(PriorityLevel level, in MessageFacts facts) =>
        facts.Offset >= LoadedEndOf(level) && facts.Offset < CountedEnd && ready.LevelOf(facts.Priority) == level.Index
        && !WasFinished(level, facts.Offset);

    /// <summary>Creates the entry of the first message in a level's tail.</summary>
    public void Load(in MessageFacts facts, QueueMessage? message)
    {
        var level = LevelOf(facts.Priority);
        Invariant.Check(level.TailCount > 0 && facts.Offset >= level.Cursor);
        var returns = progress?.ReturnsOf(facts.Offset) ?? 0;
        var entry = new QueueEntry(facts) { Message = message, Returns = returns, StoredRejection = QueueProgress.RejectionOf(returns) };
        AddToTail(level, facts.Size, -1);
        level.Cursor = facts.Offset + 1;
        level.Add(entry);
        ready.Add(entry);
        EntryCount++;
        MemoryBytes += message?.Footprint ?? 0;
    }

    public void Finish(QueueEntry entry)
    {
        var level = LevelOf(entry.Priority);
        level.Remove(entry);
        EntryCount--;
        Evict(entry);
        if (progress is null)
        {
            return;
        }

        var maxRanges = progress.StoresCheckpoints ? maxRangesAhead : int.MaxValue;
        if (entry.Offset < Math.Max(rangesEnd, LoadedEnd) || finishedAhead.TryAdd(entry.Offset, maxRanges))
        {
            progress.Finish(entry.Offset, entry.Offset);
        }
        else
        {
            level.FinishedEnd = Math.Max(level.FinishedEnd, entry.Offset + 1);
            progress.MarkChanged();
        }
    }

    /// <summary>Finishes a message of a durable queue's tail without loading it, unless that needs too many ranges.</summary>
    public bool TryFinishInTail(in MessageFacts facts)
    {
        discarded ??= new([]);
        discarded.RemoveBelow(LoadedEnd);
        if (!discarded.TryAdd(facts.Offset, maxRangesAhead))
        {
            return false;
        }

        AddToTail(LevelOf(facts.Priority), facts.Size, -1);
        progress!.Finish(facts.Offset, facts.Offset);
        return true;
    }

    public void FinishTails()
    {
        if (TailCount > 0)
        {
            rangesEnd = Math.Min(rangesEnd, LoadedEnd);
            Array.ForEach(Levels, static level => level.TailCount = 0);
            (TailCount, TailBytes) = (0, 0);
            progress?.MarkChanged();
        }
    }

    public void Evict(QueueEntry entry)
    {
        if (entry.Message is { } message)
        {
            entry.Message = null;
            MemoryBytes -= message.Footprint;
            Evicted?.Invoke(message);
        }
    }

    public void EvictAll()
    {
        foreach (var entry in Levels.SelectMany(static level => level.From(0)).TakeWhile(_ => MemoryBytes > 0))
        {
            Evict(entry);
        }

        Invariant.Check(MemoryBytes == 0);
    }

    /// <summary>Adds the ranges of everything that all cursors have passed, and returns the checkpoint for the rest.</summary>
    public QueueCheckpoint BeginWrite()
    {
        Invariant.Check(TailCount == Levels.Sum(static level => level.TailCount) && TailBytes >= 0);
        var end = Math.Max(rangesEnd, LoadedEnd);
        var next = rangesEnd;
        foreach (var offset in Levels.SelectMany(level => EntriesOf(level, end)).Order().Append(end))
        {
            if (offset > next)
            {
                progress!.Finish(next, offset - 1);
            }

            next = offset + 1;
        }

        rangesEnd = end;
        finishedAhead.RemoveThrough(end);
        return new() { RangesEnd = end, Levels = Array.ConvertAll(Levels, Describe) };
    }

    private LevelCheckpoint Describe(PriorityLevel level)
    {
        var unloaded = level.Inherited?.Open.Where(offset => offset >= LoadedEndOf(level)) ?? [];
        long[] open = level.FinishedEnd > rangesEnd ? [.. EntriesOf(level, level.FinishedEnd).Reverse(), .. unloaded] : [];
        var deadLetteredEnd = Math.Max(level.DeadLetteredEnd, level.DeadLetters.End);
        return new(level.Index, level.Deliveries.End, level.FlaggedEnd, deadLetteredEnd, level.FinishedEnd, open);
    }

    private IEnumerable<long> EntriesOf(PriorityLevel level, long end) =>
        level.From(rangesEnd).Select(static entry => entry.Offset).Where(offset => offset < end);

    private bool HasClaimedTail(PriorityLevel level) => level.Cursor < ClaimedEnd
        && level.Cursor < (progress?.Inherited is null ? progress?.UncertainEnd : level.Inherited?.ReservedEnd);

    private bool WasFinished(PriorityLevel level, long offset) =>
        progress is not null && (progress.IsFinished(offset) || progress.Inherited?.IsFinished(level.Inherited, offset) == true
            || discarded?.Contains(offset) == true);

    private PriorityLevel AddLevel(int index)
    {
        var level = levelsByIndex[index] = new(index, progress?.Inherited?.Find(index));
        Levels = [.. Levels.Append(level).OrderByDescending(static one => one.Index)];
        if (index > 0)
        {
            progress?.MarkChanged();
        }

        return level;
    }

    private void AddToTail(PriorityLevel level, int size, int sign)
    {
        level.TailCount += sign;
        TailCount += sign;
        TailBytes += sign * size;
    }
}
