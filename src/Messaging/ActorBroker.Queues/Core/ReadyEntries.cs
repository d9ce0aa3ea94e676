namespace ActorBroker.Queues.Core;

/// <summary>The ready entries of a window, in the order of delivery.</summary>
/// <remarks>
/// A classic queue has strict priorities, and a returned message gets its old place. A quorum queue delivers returned messages first,
/// and then two messages with a priority above 4 for each other one.
/// </remarks>
internal sealed class ReadyEntries(bool isQuorum, byte maxPriority)
{
    private const int HighInARow = 2;

    private static readonly Queue<QueueEntry> None = [];

    private readonly Level?[] levels = new Level?[isQuorum ? 2 : maxPriority + 1];
    private Queue<QueueEntry>? quorumReturns;
    private int highInARow;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Gets the entries in no particular order.</summary>
    public IEnumerable<QueueEntry> All =>
        levels.OfType<Level>()
            .SelectMany(static level => level.Returned.UnorderedItems.Select(static item => item.Element).Concat(level.Fresh))
            .Concat(quorumReturns ?? []);

    public int ReturnedCount => Count - levels.Sum(static level => level?.Fresh.Count ?? 0);

    /// <summary>Returns a level's entries that have not been handed out, oldest first. The caller must not change them.</summary>
    public Queue<QueueEntry> FreshOf(int level) => levels[level]?.Fresh ?? None;

    public int LevelOf(byte priority) => isQuorum ? priority > 4 ? 1 : 0 : Math.Min(priority, maxPriority);

    public void Add(QueueEntry entry)
    {
        (levels[LevelOf(entry.Priority)] ??= new()).Fresh.Enqueue(entry);
        (Count, Bytes) = (Count + 1, Bytes + entry.Size);
    }

    public void Return(QueueEntry entry)
    {
        if (isQuorum && entry.IsRedelivered)
        {
            (quorumReturns ??= []).Enqueue(entry);
        }
        else
        {
            (levels[LevelOf(entry.Priority)] ??= new()).Returned.Enqueue(entry, entry.Offset);
        }

        (Count, Bytes) = (Count + 1, Bytes + entry.Size);
    }

    public QueueEntry? Peek() => Count == 0 ? null : quorumReturns is { Count: > 0 } ? quorumReturns.Peek() : NextLevel().Peek();

    public QueueEntry Dequeue()
    {
        if (quorumReturns?.TryDequeue(out var entry) is not true)
        {
            var level = NextLevel();
            entry = level.StartsWithReturned ? level.Returned.Dequeue() : level.Fresh.Dequeue();
            highInARow = (highInARow + 1) % (HighInARow + 1);
        }

        (Count, Bytes) = (Count - 1, Bytes - entry!.Size);
        return entry;
    }

    /// <summary>Removes the entries that match, and returns them by offset. The others keep their order.</summary>
    public Dictionary<long, QueueEntry> Remove(Func<QueueEntry, bool> matches)
    {
        var removed = All.Where(matches).ToDictionary(static entry => entry.Offset);
        foreach (var level in levels.OfType<Level>())
        {
            var returned = level.Returned.UnorderedItems.Where(item => !removed.ContainsKey(item.Priority)).ToList();
            level.Returned.Clear();
            level.Returned.EnqueueRange(returned);
            Filter(level.Fresh);
        }

        Filter(quorumReturns ?? []);
        Count -= removed.Count;
        Bytes -= removed.Values.Sum(static entry => (long)entry.Size);
        return removed;

        void Filter(Queue<QueueEntry> entries)
        {
            var kept = entries.Where(entry => !removed.ContainsKey(entry.Offset)).ToList();
            entries.Clear();
            kept.ForEach(entries.Enqueue);
        }
    }

    /// <summary>Releases the memory of the levels that are empty.</summary>
    public void TrimExcess()
    {
        for (var index = 0; index < levels.Length; index++)
        {
            levels[index] = levels[index] is { IsEmpty: false } level ? level : null;
        }

        quorumReturns?.TrimExcess();
    }

    private Level NextLevel()
    {
        if (isQuorum && highInARow == HighInARow && levels is [{ IsEmpty: false } low, { IsEmpty: false } high])
        {
            return high.Peek().Offset < low.Peek().Offset ? high : low;
        }

        return Array.FindLast(levels, static level => level is { IsEmpty: false })!;
    }

    private sealed class Level
    {
        public Queue<QueueEntry> Fresh { get; } = [];

        public PriorityQueue<QueueEntry, long> Returned { get; } = new();

        public bool IsEmpty => Fresh.Count == 0 && Returned.Count == 0;

        public bool StartsWithReturned => Returned.Count > 0 && (Fresh.Count == 0 || Returned.Peek().Offset < Fresh.Peek().Offset);

        public QueueEntry Peek() => StartsWithReturned ? Returned.Peek() : Fresh.Peek();
    }
}
