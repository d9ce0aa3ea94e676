using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>
/// One partition as a share group consumes it (KIP-932): which records members have, which are done, and which somebody may have. Kept by the partition's leader, without clock or I/O.
/// What members say counts when it is written: <see cref="BeginWrite"/> gives what there is to write, <see cref="EndWrite"/> takes what came of it; what comes meanwhile goes with the next write.
/// </summary>
public sealed class SharePartition
{
    private readonly RecordWindow window;
    private readonly RecordSchedule schedule;

    /// <summary>Where the next write has to look for changes.</summary>
    private List<(Offset First, Offset Last)> waiting = [];
    private List<(Offset First, Offset Last)> writing = [];
    private bool isWriting;

    /// <summary>Nothing below this is available.</summary>
    private Offset availableFrom;

    /// <summary>Whether there may be records on their way to the dead-letter topic.</summary>
    private bool hasDeadLetters;

    /// <param name="start">The first offset that is not done.</param>
    /// <param name="stored">What was stored of those behind it, in the order of their offsets. What lies between them was given to nobody, or to members of the leader before.</param>
    /// <param name="now">Records that have come back wait from now on for their next delivery.</param>
    public SharePartition(Offset start, IEnumerable<StateBatch> stored, SharePartitionSettings settings, MonotonicTime now)
    {
        Settings = settings;
        window = new RecordWindow(start);
        schedule = new RecordSchedule(window);
        availableFrom = start;
        foreach (var batch in stored)
        {
            if (batch.Last < window.End)
            {
                continue;
            }

            if (batch.First > window.End)
            {
                window.Extend(batch.First - 1);
            }

            var range = window.Extend(batch.Last);
            range.DeliveryCount = batch.DeliveryCount;
            Settle(range, batch.State, now);
            if (batch.State == DeliveryState.Archiving)
            {
                range.IsRejected = batch.DeliveryCount < settings.DeliveryCountLimit; // the leader before knew, but did not store it
            }
        }

        AdvanceStart();
    }

    /// <summary>They hold from the next step on; locks stay as they are.</summary>
    public SharePartitionSettings Settings { get; set; }

    /// <summary>The first offset that is not done.</summary>
    public Offset StartOffset => window.Start;

    /// <summary>The first offset that was never given to anybody.</summary>
    public Offset EndOffset => window.End;


    /// <summary>Whether a write is under way.</summary>
    public bool IsWriting => isWriting;

    /// <summary>All records in the order of their offsets, for those who look from outside.</summary>
    public IEnumerable<StateBatch> Records
    {
        get
        {
            for (var i = 0; i < window.Count; i++)
            {
                yield return new StateBatch(window[i].First, window[i].Last, window[i].State, window[i].DeliveryCount);
            }
        }
    }

    /// <summary>Nobody may have what lies from here on.</summary>
    private Offset SelectableTo => Settings.SchedulesRecords ? schedule.End : window.End;

    /// <summary>Whether somebody may have records that the log holds already.</summary>
    public bool HasAvailable(MonotonicTime now) => FindNext(now) < window.End;

    /// <summary>Whether a member could get any record at all: else too many are out.</summary>
    public bool CanAcquire(MonotonicTime now) => HasAvailable(now) || (Settings.SchedulesRecords ? IsToSchedule(now) : window.RoomFor(Settings, now) > 0);

    /// <summary>The first offset that somebody may have; where priorities count, the first of the highest one.</summary>
    public Offset FindNext(MonotonicTime now)
    {
        var place = window.Find(availableFrom);
        while (place < window.Count && window[place].State != DeliveryState.Available)
        {
            place++;
        }

        availableFrom = place < window.Count ? window[place].First : window.End;
        while (place < window.Count && !window[place].IsFree(now))
        {
            place++;
        }

        for (var i = place + 1; Settings.OrdersByPriority && i < window.Count && window[i].First < SelectableTo; i++)
        {
            place = window[i].Priority > window[place].Priority && window[i].IsFree(now) ? i : place;
        }

        return place < window.Count && window[place].First < SelectableTo ? window[place].First : window.End;
    }

    /// <summary>Whether the headers of further records are wanted, so that there are enough to give out.</summary>
    public bool IsToSchedule(MonotonicTime now) => FindUnscheduled() < window.End || (window.CountFree(now) < Settings.LookAheadRecords && window.RoomFor(Settings, now) > 0);

    /// <summary>The first offset whose record is to be scheduled.</summary>
    public Offset FindUnscheduled() => schedule.FindNext();

    /// <summary>Takes what is known of records from <see cref="FindUnscheduled"/> on, without gaps: from now on members may have them, each in its time.</summary>
    public void Schedule(IReadOnlyList<ScheduledRecords> records)
    {
        schedule.Take(records);
        Tidy();
    }

    /// <summary>Gives records to a member.</summary>
    /// <param name="batches">What the log has from <see cref="FindNext"/> on, in order.</param>
    /// <returns>What the member has now, in the order of offsets. Nothing does not mean that there is no more behind: aborted batches are passed over.</returns>
    public IReadOnlyList<AcquiredRecords> Acquire(in AcquireRequest request, IReadOnlyList<LogBatch> batches, MonotonicTime now)
    {
        var first = FindNext(now);
        var priority = Settings.OrdersByPriority && first < window.End ? window[window.Find(first)].Priority : (byte)0;
        var acquisition = new RecordAcquisition(window, Settings, request, priority, now);
        acquisition.Run(first, Settings.SchedulesRecords ? schedule.Cut(batches) : batches);
        if (batches.Count > 0)
        {
            window.Join(first, batches[^1].Last);
        }

        AdvanceStart();
        return acquisition.Acquired;
    }

    /// <summary>Takes what a member says of its records: all of it, or nothing.</summary>
    /// <param name="acknowledgements">In the order of their offsets.</param>
    public AcknowledgeResult Acknowledge(string memberId, IReadOnlyList<Acknowledgement> acknowledgements, MonotonicTime now)
    {
        foreach (var acknowledgement in acknowledgements)
        {
            if (Check(memberId, acknowledgement) is var problem && problem != AcknowledgeResult.Done)
            {
                return problem;
            }
        }

        var result = AcknowledgeResult.Done;
        foreach (var acknowledgement in acknowledgements)
        {
            var first = Offset.Max(acknowledgement.First, StartOffset);
            while (first <= acknowledgement.Last)
            {
                var type = acknowledgement.TypeAt(first, out var last);
                Take(first, last, type, now);
                result = type == AcknowledgeType.Renew ? result : AcknowledgeResult.AwaitsWrite;
                first = last + 1;
            }
        }

        return result;
    }

    /// <summary>A member is gone: others may have what it had.</summary>
    public void Release(string memberId, MonotonicTime now)
    {
        for (var i = 0; i < window.Count; i++)
        {
            if (window[i].IsLocked && window[i].Owner == memberId)
            {
                Release(window[i], now);
            }
        }

        Tidy();
    }

    /// <summary>Takes records back that members have had for too long, and lets those go whose time has come.</summary>
    /// <returns>When to look again; null while nobody has records, and none waits.</returns>
    public MonotonicTime? Expire(MonotonicTime now)
    {
        MonotonicTime? next = null;
        for (var i = 0; i < window.Count; i++)
        {
            var range = window[i];
            if (range.IsLocked && range.LockedUntil <= now)
            {
                Release(range, now);
            }

            if (range.State == DeliveryState.Acquired || (range.State == DeliveryState.Available && range.LockedUntil > now))
            {
                // What is being written may stay with its owner when the write fails.
                var until = range.LockedUntil > now ? range.LockedUntil : now + Settings.LockDurationMs;
                next = next is { } earliest && earliest <= until ? earliest : until;
            }
            else if (range.State == DeliveryState.Available)
            {
                range.LockedUntil = MonotonicTime.Zero;
            }
        }

        Tidy();
        return next;
    }

    /// <summary>The log begins later now: what lies before is done, whoever has it.</summary>
    public void DropBelow(Offset logStart)
    {
        if (logStart > StartOffset)
        {
            window.MoveStart(logStart);
            AdvanceStart();
            MarkStart();
        }
    }

    /// <summary>The next write tells the start, even when no record has changed.</summary>
    public void MarkStart() => waiting.Add((StartOffset, StartOffset - 1));

    /// <summary>What there is to write; null while there is nothing, or a write is under way.</summary>
    public ShareStateChange? BeginWrite()
    {
        if (isWriting || waiting.Count == 0)
        {
            return null;
        }

        isWriting = true;
        (writing, waiting) = (waiting, writing);
        waiting.Clear();
        writing.Sort();
        var batches = new List<StateBatch>(writing.Count);
        foreach (var range in Ranges(writing, Storing.Waiting))
        {
            range.Storing = Storing.Writing;
            Add(batches, range.ToStored());
        }

        return new ShareStateChange(StartOffset, CountFinal(), batches);
    }

    /// <summary>The write has ended. When it failed, members still have what they had.</summary>
    public void EndWrite(bool isWritten, MonotonicTime now)
    {
        foreach (var range in Ranges(writing, Storing.Writing))
        {
            range.Storing = Storing.Stored;
            if (isWritten && range.Next is { } next)
            {
                Settle(range, next, now);
            }
            else if (range.Next is not null)
            {
                range.Next = null;
            }
            else if (!isWritten)
            {
                MarkChanged(range);
            }
        }

        foreach (var (first, last) in writing)
        {
            window.Join(first, last);
        }

        writing.Clear();
        isWriting = false;
        AdvanceStart();
    }

    /// <summary>The first records that have to reach the dead-letter topic; null when there are none. Before it is stored that nobody gets them any more, they are not among them.</summary>
    public DeadLetters? FindDeadLetters()
    {
        var isAny = false;
        for (var i = 0; hasDeadLetters && i < window.Count; i++)
        {
            var range = window[i];
            if (range is { State: DeliveryState.Archiving, Storing: Storing.Stored })
            {
                return new DeadLetters(range.First, range.Last, range.DeliveryCount, range.IsRejected);
            }

            isAny |= range.State == DeliveryState.Archiving;
        }

        hasDeadLetters = isAny;
        return null;
    }

    /// <summary>Dead letters have reached their topic: the group is done with them.</summary>
    public void Archive(Offset first, Offset last)
    {
        first = Offset.Max(first, StartOffset);
        if (first > last)
        {
            return;
        }

        window.Cut(last + 1);
        for (var i = window.Cut(first); i < window.Count && window[i].First <= last; i++)
        {
            if (window[i].State == DeliveryState.Archiving)
            {
                window[i].Settle(DeliveryState.Archived);
                MarkChanged(window[i]);
            }
        }

        Tidy();
    }

    private static void Add(List<StateBatch> batches, StateBatch next)
    {
        if (batches.Count > 0 && batches[^1] is var before && before.Last + 1 == next.First && before.State == next.State && before.DeliveryCount == next.DeliveryCount)
        {
            batches[^1] = before with { Last = next.Last };
        }
        else
        {
            batches.Add(next);
        }
    }

    private IEnumerable<RecordRange> Ranges(List<(Offset First, Offset Last)> places, Storing storing)
    {
        foreach (var (first, last) in places)
        {
            for (var i = window.Find(first); i < window.Count && window[i].First <= last; i++)
            {
                if (window[i].Storing == storing)
                {
                    yield return window[i];
                }
            }
        }
    }

    private AcknowledgeResult Check(string memberId, in Acknowledgement acknowledgement)
    {
        if (acknowledgement.Last < StartOffset)
        {
            return AcknowledgeResult.Done; // said before, or gone from the log
        }

        if (acknowledgement.First >= EndOffset)
        {
            return AcknowledgeResult.InvalidRecordState;
        }

        if (acknowledgement.Last >= EndOffset)
        {
            return AcknowledgeResult.InvalidRequest;
        }

        for (var i = window.Find(acknowledgement.First); i < window.Count && window[i].First <= acknowledgement.Last; i++)
        {
            if (!window[i].IsLocked || window[i].Owner != memberId)
            {
                return AcknowledgeResult.InvalidRecordState;
            }
        }

        return !Settings.IsRenewAllowed && acknowledgement.Types.Contains(AcknowledgeType.Renew) ? AcknowledgeResult.InvalidRecordState : AcknowledgeResult.Done;
    }

    private void Take(Offset first, Offset last, AcknowledgeType type, MonotonicTime now)
    {
        window.Cut(last + 1);
        for (var i = window.Cut(first); i < window.Count && window[i].First <= last; i++)
        {
            var range = window[i];
            if (type == AcknowledgeType.Renew)
            {
                range.LockedUntil = now + Settings.LockDurationMs;
                continue;
            }

            range.Next = type switch
            {
                AcknowledgeType.Accept => DeliveryState.Acknowledged,
                AcknowledgeType.Release => WhenReleased(range),
                AcknowledgeType.Reject => WhenGivenUp,
                _ => DeliveryState.Archived,
            };
            range.IsRejected = type == AcknowledgeType.Reject;
            range.Storing = Storing.Waiting;
        }

        if (type != AcknowledgeType.Renew)
        {
            waiting.Add((first, last));
        }
    }

    private DeliveryState WhenGivenUp => Settings.KeepsDeadLetters ? DeliveryState.Archiving : DeliveryState.Archived;

    private DeliveryState WhenReleased(RecordRange range) => range.DeliveryCount >= Settings.DeliveryCountLimit ? WhenGivenUp : DeliveryState.Available;

    private void Release(RecordRange range, MonotonicTime now)
    {
        range.IsRejected = false;
        Settle(range, WhenReleased(range), now);
        MarkChanged(range);
    }

    private void Settle(RecordRange range, DeliveryState state, MonotonicTime now)
    {
        range.Settle(state);
        if (state == DeliveryState.Available)
        {
            range.LockedUntil = Settings.BackoffAfter(range.DeliveryCount) is var waitMs and > 0 ? now + waitMs : MonotonicTime.Zero;
            availableFrom = Offset.Min(availableFrom, range.First);
        }

        hasDeadLetters |= state == DeliveryState.Archiving;
    }

    private void MarkChanged(RecordRange range)
    {
        range.Storing = Storing.Waiting;
        waiting.Add((range.First, range.Last));
    }

    private void Tidy()
    {
        window.Join(StartOffset, EndOffset);
        AdvanceStart();
    }

    /// <summary>What is done at the beginning is forgotten once it is stored.</summary>
    private void AdvanceStart()
    {
        var done = 0;
        while (done < window.Count && window[done].State.IsFinal() && window[done].Storing == Storing.Stored)
        {
            done++;
        }

        if (done > 0)
        {
            window.MoveStart(window[done - 1].Last + 1);
        }
    }

    private int CountFinal()
    {
        var count = 0L;
        for (var i = 0; i < window.Count; i++)
        {
            count += (window[i].Next ?? window[i].State).IsFinal() ? window[i].Count : 0;
        }

        return (int)Math.Min(int.MaxValue, count);
    }
}
