namespace ActorBroker.Queues.Core;

/// <summary>The ready entries of a window, in the order of delivery.</summary>
/// <remarks>
/// A classic queue has strict priorities, and a returned message gets its old place. A quorum queue delivers returned messages first,
/// and then two messages with a priority above 4 for each other one. Without a delivery limit, it requeues at the back instead.
/// </remarks>
internal sealed class ReadyEntries(bool isQuorum, byte maxPriority)
{
    private const int HighInARow = 2;

    private static readonly Queue<QueueEntry> None = [];

    private readonly Level?[] levels = new Level?[isQuorum ? 2 : maxPriority + 1];
    private Queue<QueueEntry>? quorumReturns;

    /// <summary>Gets or sets a quorum queue's place in the rotation between its levels.</summary>
    public int Rotation { get; set; }

    /// <summary>Gets a quorum queue's returned messages in their order, each with the argument that it was returned with.</summary>
    public IEnumerable<KeyValuePair<long, long>> Returns => (quorumReturns ?? None).Select(static entry => (Entry: entry, Behind: 0L))
        .Concat(levels.OfType<Level>().SelectMany(static level => level.Requeued))
        .Select(static one => KeyValuePair.Create(one.Entry.Offset, one.Behind));

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Gets the entries in no particular order.</summary>
    public IEnumerable<QueueEntry> All =>
        levels.OfType<Level>()
            .SelectMany(static level => level.Returned.UnorderedItems.Select(static item => item.Element).Concat(level.Fresh))
            .Concat(levels.OfType<Level>().SelectMany(static level => level.Requeued, static (_, one) => one.Entry))
            .Concat(quorumReturns ?? []);

    /// <summary>Gets the number of returned entries that precede the fresh ones.</summary>
    public int ReturnedCount => (quorumReturns?.Count ?? 0) + levels.Sum(static level => level?.Returned.Count ?? 0);

    /// <summary>Returns a level's entries that have not been handed out, oldest first. The caller must not change them.</summary>
    public Queue<QueueEntry> FreshOf(int level) => levels[level]?.Fresh ?? None;

    public int LevelOf(byte priority) => isQuorum ? priority > 4 ? 1 : 0 : Math.Min(priority, maxPriority);

    public void Add(QueueEntry entry)
    {
        (levels[LevelOf(entry.Priority)] ??= new()).Fresh.Enqueue(entry);
        (Count, Bytes) = (Count + 1, Bytes + entry.Size);
    }

    /// <param name="behind">The end of the messages that the entry follows; 0 to return it to the front.</param>
    public void Return(QueueEntry entry, long behind = 0)
    {
        if (behind > 0)
        {
            (levels[LevelOf(entry.Priority)] ??= new()).Requeued.Enqueue((entry, behind));
        }
        else if (isQuorum && entry.IsRedelivered)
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
            entry = NextLevel().Dequeue();
            Rotation = (Rotation + 1) % (HighInARow + 1);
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
            Filter(level.Fresh, static entry => entry);
            Filter(level.Requeued, static one => one.Entry);
        }

        Filter(quorumReturns ?? [], static entry => entry);
        Count -= removed.Count;
        Bytes -= removed.Values.Sum(static entry => (long)entry.Size);
        return removed;

        void Filter<T>(Queue<T> entries, Func<T, QueueEntry> entryOf)
        {
            var kept = entries.Where(one => !removed.ContainsKey(entryOf(one).Offset)).ToList();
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
        if (isQuorum && Rotation == HighInARow && levels is [{ IsEmpty: false } low, { IsEmpty: false } high])
        {
            return high.Place < low.Place ? high : low;
        }

        return Array.FindLast(levels, static level => level is { IsEmpty: false })!;
    }

    private sealed class Level
    {
        public Queue<QueueEntry> Fresh { get; } = [];

        public PriorityQueue<QueueEntry, long> Returned { get; } = new();

        public Queue<(QueueEntry Entry, long Behind)> Requeued { get; } = [];

        public bool IsEmpty => Fresh.Count + Returned.Count + Requeued.Count == 0;

        /// <summary>Gets a number that orders the levels by the time at which their first entries were enqueued.</summary>
        public long Place => StartsWithRequeued ? (2 * Requeued.Peek().Behind) - 1 : 2 * Peek().Offset;

        private bool StartsWithReturned => Returned.Count > 0 && (Fresh.Count == 0 || Returned.Peek().Offset < Fresh.Peek().Offset);

        private bool StartsWithRequeued =>
            Requeued.Count > 0 && Returned.Count == 0 && (Fresh.Count == 0 || Requeued.Peek().Behind <= Fresh.Peek().Offset);

        public QueueEntry Peek() => StartsWithReturned ? Returned.Peek() : StartsWithRequeued ? Requeued.Peek().Entry : Fresh.Peek();

        public QueueEntry Dequeue() =>
            StartsWithReturned ? Returned.Dequeue() : StartsWithRequeued ? Requeued.Dequeue().Entry : Fresh.Dequeue();
    }
}
