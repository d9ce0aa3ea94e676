using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>The records of a partition that a group has been given and is not done with, as ranges without holes between them.</summary>
internal sealed class RecordWindow(Offset start)
{
    private readonly List<RecordRange> ranges = [];

    /// <summary>The first offset that is not done.</summary>
    public Offset Start { get; private set; } = start;

    /// <summary>The first offset that was never given out.</summary>
    public Offset End => ranges.Count == 0 ? Start : ranges[^1].Last + 1;

    public int Count => ranges.Count;

    public RecordRange this[int index] => ranges[index];

    /// <summary>How many records more may be given out that nobody has had.</summary>
    public long RoomFor(SharePartitionSettings settings, MonotonicTime now)
    {
        if (!settings.DelaysRecords)
        {
            return settings.MaxRecordLocks - (End - Start);
        }

        var (open, delayed) = (0L, 0L);
        foreach (var range in ranges)
        {
            var isDelayed = range.State == DeliveryState.Available && range.LockedUntil > now;
            delayed += isDelayed ? range.Count : 0;
            open += isDelayed || range.State.IsFinal() ? 0 : range.Count;
        }

        return delayed < settings.MaxDelayedRecords ? settings.MaxRecordLocks - open : 0;
    }

    /// <summary>Records that somebody may have at once.</summary>
    public long CountFree(MonotonicTime now) => ranges.Sum(range => range.IsFree(now) ? range.Count : 0);

    /// <summary>The place of the range that holds an offset of the window; <see cref="Count"/> for <see cref="End"/>.</summary>
    public int Find(Offset offset)
    {
        var (low, high) = (0, ranges.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (ranges[middle].Last < offset)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>Makes a range begin at <paramref name="offset"/>, and returns its place.</summary>
    public int Cut(Offset offset)
    {
        var place = Find(offset);
        if (place == ranges.Count || ranges[place].First == offset)
        {
            return place;
        }

        ranges.Insert(place + 1, ranges[place].SplitAt(offset));
        return place + 1;
    }

    /// <summary>Takes in what comes after the window.</summary>
    public RecordRange Extend(Offset last)
    {
        var range = new RecordRange(End, last);
        ranges.Add(range);
        return range;
    }

    /// <summary>Joins ranges that are alike, from the one that holds <paramref name="first"/> to the one that holds <paramref name="last"/>, and their neighbours.</summary>
    public void Join(Offset first, Offset last)
    {
        if (ranges.Count == 0 || last < Start)
        {
            return;
        }

        var from = Math.Max(0, Find(first) - 1);
        var to = Math.Min(ranges.Count - 1, Find(last) + 1);
        var kept = from;
        for (var i = from + 1; i <= to; i++)
        {
            if (!ranges[kept].TryJoin(ranges[i]))
            {
                ranges[++kept] = ranges[i];
            }
        }

        ranges.RemoveRange(kept + 1, to - kept);
    }

    /// <summary>Drops everything below <paramref name="offset"/>.</summary>
    public void MoveStart(Offset offset)
    {
        if (offset >= End)
        {
            ranges.Clear();
        }
        else
        {
            ranges.RemoveRange(0, Find(offset));
            ranges[0].DropBelow(offset);
        }

        Start = offset;
    }
}
