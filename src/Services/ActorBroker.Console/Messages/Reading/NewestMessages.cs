namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>Keeps the newest records that were found, up to a number and an amount of text, and knows what it had no room for.</summary>
internal sealed class NewestMessages(int limit)
{
    private readonly Dictionary<int, long> dropped = [];
    private PriorityQueue<Message, (long TimeMs, int Partition, long Offset)> found = new();
    private long weight;
    private bool isHeavy;

    public IEnumerable<Message> All => found.UnorderedItems.Select(static one => one.Element);

    /// <summary>Whether only newer records have room.</summary>
    public bool IsFull => found.Count >= limit || isHeavy;

    /// <summary>The time of the oldest record that is kept.</summary>
    public long OldestMs => found.TryPeek(out var oldest, out _) ? oldest.TimestampMs : long.MinValue;

    /// <summary>Whether a record has its place here if it is wanted. One that has not counts as dropped: somebody may go on to it.</summary>
    public bool HasRoomFor(long timeMs, int partition, long offset)
    {
        if (!IsFull || !found.TryPeek(out _, out var oldest) || (timeMs, partition, offset).CompareTo(oldest) > 0)
        {
            return true;
        }

        Drop(partition, offset);
        return false;
    }

    public void Add(Message message)
    {
        found.Enqueue(message, (message.TimestampMs, message.Partition, message.Offset));
        weight += message.Weight;
        while (found.Count > limit || (weight > MessageReader.MaxPageBytes && found.Count > 1))
        {
            isHeavy |= found.Count <= limit;
            var oldest = found.Dequeue();
            weight -= oldest.Weight;
            Drop(oldest.Partition, oldest.Offset);
        }
    }

    public void Remove(Predicate<Message> which)
    {
        var kept = All.Where(one => !which(one)).ToList();
        if (kept.Count < found.Count)
        {
            found = new(kept.Select(static one => (one, (one.TimestampMs, one.Partition, one.Offset))));
            weight = kept.Sum(static one => (long)one.Weight);
        }
    }

    /// <summary>The offset after the last record of a partition that was dropped; 0 when none was.</summary>
    public long NextOlder(int partition) => dropped.TryGetValue(partition, out var offset) ? offset + 1 : 0;

    private void Drop(int partition, long offset) => dropped[partition] = Math.Max(offset, dropped.GetValueOrDefault(partition));
}
