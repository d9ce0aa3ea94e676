using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>Which records of a share partition are known by their headers: nobody may have the others, where headers say something of the delivery.</summary>
internal sealed class RecordSchedule(RecordWindow window)
{
    /// <summary>What lies below is known, or was given to somebody.</summary>
    public Offset End { get; private set; } = window.Start;

    /// <summary>The first offset whose record is to be looked at.</summary>
    public Offset FindNext()
    {
        var place = window.Find(Offset.Max(End, window.Start));
        while (place < window.Count && window[place].State != DeliveryState.Available)
        {
            place++;
        }

        return End = place < window.Count ? Offset.Max(End, window[place].First) : window.End;
    }

    /// <summary>Takes what the headers say of records from <see cref="FindNext"/> on, without gaps.</summary>
    public void Take(IReadOnlyList<ScheduledRecords> records)
    {
        foreach (var scheduled in records)
        {
            if (scheduled.Last >= window.End)
            {
                window.Extend(scheduled.Last);
            }

            window.Cut(scheduled.Last + 1);
            for (var i = window.Cut(Offset.Max(scheduled.First, window.Start)); i < window.Count && window[i].First <= scheduled.Last; i++)
            {
                if (window[i].State == DeliveryState.Available)
                {
                    Take(window[i], scheduled);
                }
            }

            End = scheduled.Last + 1;
        }
    }

    /// <summary>The part of batches that somebody may have.</summary>
    public IReadOnlyList<LogBatch> Cut(IReadOnlyList<LogBatch> batches) =>
        [.. batches.Where(batch => batch.First < End).Select(batch => batch with { Last = Offset.Min(batch.Last, End - 1) })];

    private static void Take(RecordRange range, in ScheduledRecords scheduled)
    {
        if (scheduled.IsPassedOver)
        {
            range.Settle(DeliveryState.Archived);
        }
        else
        {
            range.LockedUntil = MonotonicTime.Max(range.LockedUntil, scheduled.NotBefore);
            range.Priority = scheduled.Priority;
        }
    }
}
