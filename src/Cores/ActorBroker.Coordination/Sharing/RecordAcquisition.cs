using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>Gives records of a partition to one member, batch by batch, until it has what it wants or there is no more for it.</summary>
/// <param name="priority">Records of a lower one are left to others.</param>
internal sealed class RecordAcquisition(RecordWindow window, SharePartitionSettings settings, AcquireRequest request, byte priority, MonotonicTime now)
{
    private readonly List<AcquiredRecords> acquired = [];
    private long count;

    /// <summary>How many records more may be given out that nobody has had.</summary>
    private long room = window.RoomFor(settings, now);

    /// <summary>Whatever comes next is for another request.</summary>
    private bool isOver;

    public IReadOnlyList<AcquiredRecords> Acquired => acquired;

    private int Wanted => (int)Math.Max(0, request.MaxRecords - count);

    /// <param name="from">Nothing before this is to be given out.</param>
    /// <param name="batches">What the log has from there on; offsets that none of them covers are gone.</param>
    public void Run(Offset from, IReadOnlyList<LogBatch> batches)
    {
        foreach (var batch in batches)
        {
            if (batch.Last < from)
            {
                continue;
            }

            if (batch.First > from)
            {
                PassOver(from, batch.First - 1);
                from = batch.First;
            }

            if (batch.IsAborted)
            {
                PassOver(from, batch.Last);
            }
            else
            {
                Take(from, batch);
            }

            if (isOver || Wanted == 0)
            {
                return;
            }

            from = batch.Last + 1;
        }
    }

    /// <summary>There is nothing to be had at these offsets: nobody is to look there again.</summary>
    private void PassOver(Offset first, Offset last)
    {
        while (first <= last && !isOver)
        {
            if (first == window.End)
            {
                isOver = room <= 0;
                if (!isOver)
                {
                    Extend(last).Settle(DeliveryState.Archived);
                }

                return;
            }

            var end = Offset.Min(last, window[window.Find(first)].Last);
            if (window[window.Find(first)].State == DeliveryState.Available)
            {
                Isolate(first, end).Settle(DeliveryState.Archived);
            }

            first = end + 1;
        }
    }

    private void Take(Offset from, LogBatch batch)
    {
        while (from <= batch.Last && !isOver && !(request.IsExact && Wanted == 0))
        {
            if (from == window.End)
            {
                TakeNew(batch);
                return;
            }

            var range = window[window.Find(from)];
            var last = Offset.Min(batch.Last, range.Last);
            if (range.IsFree(now) && range.Priority >= priority)
            {
                TakeAgain(from, last, range.DeliveryCount, batch);
            }

            from = last + 1;
        }
    }

    private void TakeNew(LogBatch batch)
    {
        isOver = room <= 0;
        if (!isOver)
        {
            var first = window.End;
            Lock(Extend(request.IsExact ? Offset.Min(batch.Last, first + (Math.Min(Wanted, room) - 1)) : batch.Last), batch);
            isOver = window.End <= batch.Last;
        }
    }

    /// <summary>
    /// A record that came back often may be the one that its members fail at. It is delivered with fewer and fewer others, so that these are not archived together with it.
    /// </summary>
    private void TakeAgain(Offset first, Offset last, short deliveries, LogBatch batch)
    {
        if (deliveries >= settings.SuspicionCount)
        {
            isOver = true;
            if (count > 0)
            {
                return;
            }

            var isLast = settings.DeliveryCountLimit > 2 && deliveries + 1 >= settings.DeliveryCountLimit;
            last = first + (isLast ? 0 : Math.Max(1, (last - first + 1) >> (deliveries - settings.SuspicionCount + 1)) - 1);
        }

        if (request.IsExact)
        {
            last = Offset.Min(last, first + (Wanted - 1));
        }

        Lock(Isolate(first, last), batch);
    }

    private RecordRange Extend(Offset last)
    {
        var range = window.Extend(last);
        room -= range.Count;
        return range;
    }

    private RecordRange Isolate(Offset first, Offset last)
    {
        window.Cut(last + 1);
        return window[window.Cut(first)];
    }

    private void Lock(RecordRange range, LogBatch batch)
    {
        range.State = DeliveryState.Acquired;
        range.DeliveryCount++;
        range.Owner = request.MemberId;
        range.LockedUntil = now + settings.LockDurationMs;
        count += range.Count;
        Tell(new AcquiredRecords(range.First, range.Last, range.DeliveryCount), batch);
    }

    /// <summary>Members acknowledge what they are told together at once: about as many records as they asked for, but never a part of a batch.</summary>
    private void Tell(AcquiredRecords records, LogBatch batch)
    {
        if (acquired.Count > 0 && acquired[^1] is var before && before.Last + 1 == records.First && before.DeliveryCount == records.DeliveryCount
            && (records.First > batch.First || before.Last - before.First + 1 < request.BatchSize))
        {
            acquired[^1] = before with { Last = records.Last };
        }
        else
        {
            acquired.Add(records);
        }
    }
}
