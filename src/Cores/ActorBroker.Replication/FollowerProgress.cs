using ActorBroker.Model;

namespace ActorBroker.Replication;

internal enum StreamPhase : byte
{
    /// <summary>Nothing is asked; a probe follows at <see cref="FollowerProgress.NextProbeAt"/>.</summary>
    Idle,

    /// <summary>Asked for its state or told to truncate; asked again at <see cref="FollowerProgress.NextProbeAt"/>.</summary>
    Probing,

    /// <summary>Its log is a prefix of the leader's, and pushes go on from <see cref="FollowerProgress.Next"/>.</summary>
    Streaming,
}

/// <summary>What a leader knows of one follower.</summary>
internal sealed class FollowerProgress(ReplicaInfo replica, MonotonicTime now)
{
    private readonly InFlightPushes inFlight = new();
    private Offset markEnd = Offset.Unknown;
    private MonotonicTime markedAt = now;

    public ReplicaInfo Replica { get; set; } = replica;

    public NodeId Node => Replica.Node;

    public StreamPhase Phase { get; set; }

    public long Session { get; set; }

    /// <summary>What the follower is known to hold; unknown until it said so to this leader.</summary>
    public Offset LogEnd { get; set; } = Offset.Unknown;

    public Offset Flushed { get; set; } = Offset.Unknown;

    /// <summary>
    /// Gets the offset below which tombstones were removed since the follower started to copy this log from scratch.
    /// Null if the follower's log has another origin.
    /// </summary>
    public Offset? RemovedDuringCopy { get; set; }

    /// <summary>Gets the log start offset that the follower has confirmed in this session.</summary>
    public Offset LogStart { get; private set; } = Offset.Unknown;

    /// <summary>Gets the time since which the leader awaits the confirmation of a higher log start offset.</summary>
    public MonotonicTime? LogStartAwaitedSince { get; set; }

    /// <summary>Where the next push begins.</summary>
    public Offset Next { get; set; }

    public Offset SentHighWatermark { get; set; } = Offset.Unknown;

    public Offset SentLogStart { get; set; } = Offset.Unknown;

    /// <summary>A <see cref="LeaderEffectKind.ReadAndPush"/> that was not answered yet.</summary>
    public bool IsReading { get; set; }

    /// <summary>It could not write what was pushed, as with a full disk, and is not counted on before this time, or before it has written something again.</summary>
    public MonotonicTime CannotWriteBefore { get; set; }

    public bool IsCongested { get; set; }

    public MonotonicTime NextProbeAt { get; set; }

    public long ProbePauseMs { get; set; }

    public MonotonicTime LastProgressAt { get; set; } = now;

    public MonotonicTime LastNudgeAt { get; set; }

    /// <summary>When it last held everything that the leader held; in the beginning it gets the whole lag time.</summary>
    public MonotonicTime CaughtUpAt { get; private set; } = now;

    /// <summary>After the controller refused it: not proposed before.</summary>
    public MonotonicTime NoProposalBefore { get; set; }

    public long InFlightBytes => inFlight.Bytes;

    public bool HasInFlight => inFlight.Count > 0;

    /// <summary>Notes that it holds everything at this moment, which is about to end: the lag time counts from here.</summary>
    public void NoteIfCaughtUp(Offset leaderEnd, MonotonicTime now)
    {
        if (Phase == StreamPhase.Streaming && LogEnd >= leaderEnd)
        {
            CaughtUpAt = now;
        }
    }

    public void ConfirmLogStart(Offset logStart) => (LogStart, LogStartAwaitedSince) = (Offset.Max(LogStart, logStart), null);

    public void BeginLagTime(MonotonicTime now) => CaughtUpAt = now;

    public void Sent(Offset end, int bytes, MonotonicTime now)
    {
        if (inFlight.Count == 0)
        {
            LastProgressAt = now;
        }

        inFlight.Add(end, bytes);
        Next = end;
    }

    /// <summary>Takes the broker as the newest image has it.</summary>
    /// <returns>Whether the stream to it is worth nothing any more: it has registered again, or it is back and waits for one.</returns>
    public bool MustBeginAgain(ReplicaInfo news)
    {
        var registeredAgain = Replica.BrokerEpoch != news.BrokerEpoch;
        var returned = Replica.IsFenced && !news.IsFenced;
        Replica = news;
        RemovedDuringCopy = registeredAgain ? null : RemovedDuringCopy;
        if (returned)
        {
            NoProposalBefore = MonotonicTime.Zero;
        }

        return registeredAgain || (returned && Phase != StreamPhase.Streaming);
    }

    /// <summary>Takes the acknowledgement of pushes that were written, or of which one is missing.</summary>
    public void Take(in PushAck ack, Offset leaderEnd, MonotonicTime now)
    {
        if (ack.LogEndOffset > LogEnd)
        {
            CannotWriteBefore = MonotonicTime.Zero;
        }

        Acknowledge(ack.LogEndOffset, Offset.Min(ack.FlushedOffset, ack.LogEndOffset), leaderEnd, now);
        // An older one was overtaken by an acknowledgement that says more.
        if (ack.Verdict == PushVerdict.Gap && ack.LogEndOffset == LogEnd)
        {
            Rewind(ack.LogEndOffset);
        }
    }

    /// <summary>Takes what the follower holds; less than known is without effect.</summary>
    public void Acknowledge(Offset logEnd, Offset flushed, Offset leaderEnd, MonotonicTime now)
    {
        if (logEnd > LogEnd)
        {
            LogEnd = logEnd;
            LastProgressAt = now;
        }

        if (flushed > Flushed)
        {
            Flushed = flushed;
        }

        inFlight.RemoveUpTo(LogEnd);
        if (LogEnd >= leaderEnd)
        {
            CaughtUpAt = now;
            Mark(leaderEnd, now);
        }
        else if (LogEnd >= markEnd)
        {
            // It has all that there was when the mark was set: it lags by the time since.
            CaughtUpAt = MonotonicTime.Max(CaughtUpAt, markedAt);
            Mark(leaderEnd, now);
        }
    }

    /// <summary>The stream is over; what the follower holds has to be asked for again.</summary>
    public void Reset(Offset leaderEnd, MonotonicTime now)
    {
        NoteIfCaughtUp(leaderEnd, now);
        Phase = StreamPhase.Idle;
        inFlight.Clear();
        IsReading = false;
        LogEnd = Offset.Unknown;
        Flushed = Offset.Unknown;
        SentHighWatermark = Offset.Unknown;
        SentLogStart = Offset.Unknown;
        LogStart = Offset.Unknown;
    }

    /// <summary>Goes on from an offset in the same session.</summary>
    public void Rewind(Offset next)
    {
        inFlight.Clear();
        Next = next;
    }

    private void Mark(Offset end, MonotonicTime now)
    {
        markEnd = end;
        markedAt = now;
    }
}

/// <summary>Ends and sizes of the pushes that are not acknowledged, oldest first.</summary>
internal sealed class InFlightPushes
{
    private readonly Queue<(Offset End, int Bytes)> pushes = new();

    public int Count => pushes.Count;

    public long Bytes { get; private set; }

    public void Add(Offset end, int bytes)
    {
        pushes.Enqueue((end, bytes));
        Bytes += bytes;
    }

    public void RemoveUpTo(Offset end)
    {
        while (pushes.TryPeek(out var first) && first.End <= end)
        {
            Bytes -= first.Bytes;
            pushes.Dequeue();
        }
    }

    public void Clear()
    {
        pushes.Clear();
        Bytes = 0;
    }
}
