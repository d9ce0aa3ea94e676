using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>
/// The leader of one partition: brings followers to its own log, counts what they hold, and moves the high watermark. It has no I/O and no
/// clock. Each <c>Step</c> takes one event and the time in milliseconds, and adds what is to be done to a list, in order; an event that comes out of
/// carrying out an effect may be stepped at once, with effects going to the end of the same list.
/// <para>The high watermark is the smallest log end (with group commit: flushed end) of the maximal ISR: the committed in-sync replicas and those that
/// any unanswered proposal would add. It stands still while there are fewer committed in-sync replicas than <c>min.insync.replicas</c> (KIP-966), and
/// never goes back.</para>
/// <para>A follower is first asked for its state. When its log is a prefix of the leader's, pushes begin. Everything of that is one session; a break begins the next one.</para>
/// </summary>
public sealed class LeaderCore
{
    private readonly Leadership led = new();
    private readonly InSyncReplicas inSync;
    private readonly FollowerSessions sessions;
    private readonly FollowerPushes pushes;
    private readonly LeaderSettings settings;

    public LeaderCore(LeaderSettings settings)
    {
        this.settings = settings;
        inSync = new InSyncReplicas(led, settings);
        sessions = new FollowerSessions(led, inSync, settings);
        pushes = new FollowerPushes(led, inSync, settings);
    }

    /// <summary>Whether this replica leads and no follower has told of a newer epoch. Nothing may be appended otherwise.</summary>
    public bool IsLeading { get; private set; }

    /// <summary>Gets the decision with which this leader has resigned in favor of a follower; null if it has not.</summary>
    internal Withdrawal? Withdrawal => led.Superior is { } successor ? new Withdrawal(LeaderEpoch, successor, LeavesIsr: true) : null;

    /// <summary>The node of this replica.</summary>
    public NodeId Self => led.Self;

    public Offset HighWatermark => led.HighWatermark;

    public Offset LogEndOffset => led.LogEnd;

    /// <summary>Gets the lowest log start offset that the maximal ISR has confirmed. Unknown while a member has no session.</summary>
    public Offset LowWatermark => led.Followers.Values.Where(follower => IsInMaximalIsr(follower.Node))
        .Aggregate(led.LogStart, static (lowest, follower) => Offset.Min(lowest, follower.LogStart));

    /// <summary>Unknown before the first leadership.</summary>
    public LeaderEpoch LeaderEpoch => led.State?.LeaderEpoch ?? LeaderEpoch.Unknown;

    /// <summary>The newest committed partition epoch that is known.</summary>
    public PartitionEpoch PartitionEpoch => led.State.Epoch;

    /// <summary>The partition as the leader knows it: ahead of the image when the controller has accepted a proposal.</summary>
    public PartitionState State => led.State;

    /// <summary>The committed in-sync replicas.</summary>
    public ImmutableArray<NodeId> Isr => led.State.Isr;

    /// <summary>Whether an append that wants all acknowledgements must be refused (NOT_ENOUGH_REPLICAS).</summary>
    public bool IsUnderMinIsr => led.IsUnderMinIsr;

    /// <summary>Gets whether the ISR would still have its minimum size without this leader.</summary>
    internal bool IsAboveMinIsr => led.IsAboveMinIsr;

    /// <summary>The proposal that is not decided; null when there is none.</summary>
    public IsrProposal? Proposal => inSync.Proposal;

    /// <summary>The largest session used so far; the next leadership of this broker registration begins above it.</summary>
    public long LastSession => sessions.Last;

    /// <summary>Whether no tick is needed: every follower is in sync, holds everything and knows the offsets, or is away. Events may end that.</summary>
    public bool IsQuiet
    {
        get
        {
            if (inSync.Proposal is not null)
            {
                return false;
            }

            foreach (var follower in led.Followers.Values)
            {
                if (led.State.Isr.Contains(follower.Node) ? !pushes.HasAll(follower) : !IsAway(follower))
                {
                    return false;
                }
            }

            return true;
        }
    }

    /// <summary>Whether the high watermark waits for the node: it is in the committed ISR, or in one that was proposed.</summary>
    public bool IsInMaximalIsr(NodeId node) => inSync.IsInMaximalIsr(node);

    /// <summary>What a follower is known to hold: null for a node that is no follower or has not said yet in this session.</summary>
    public Offset? LogEndOf(NodeId node) =>
        led.Followers.TryGetValue(node, out var follower) && follower.Phase == StreamPhase.Streaming ? follower.LogEnd : null;

    /// <summary>Whether the follower is being pushed to (its log is a prefix of this one).</summary>
    public bool IsStreaming(NodeId node) => LogEndOf(node) is not null;

    /// <summary>Gets the offset from which compaction must keep tombstones and markers for the connected followers.</summary>
    public Offset KeepTombstonesFrom =>
        led.Followers.Keys.Aggregate(new Offset(long.MaxValue), (lowest, node) => Offset.Min(lowest, LogEndOf(node) ?? lowest));

    /// <summary>Notes a compaction that removed tombstones or markers, all below <see cref="KeepTombstonesFrom"/>.</summary>
    public void OnTombstonesRemoved(Offset below)
    {
        led.TombstoneWatermark = Offset.Max(led.TombstoneWatermark, below);
        foreach (var follower in led.Followers.Values.Where(follower => follower.RemovedDuringCopy < below))
        {
            follower.RemovedDuringCopy = below;
        }
    }

    public void Step(BecomeLeader start, MonotonicTime now, List<LeaderEffect> effects)
    {
        led.Begin(start);
        sessions.BeginAfter(start.AfterSession);
        IsLeading = true;
        inSync.Forget();
        inSync.GoOnWith(start.Undecided, now);
        AddFollowers(now, effects);
        AdvanceHighWatermark(effects);
        inSync.Review(now, effects);
    }

    public void Step(in StateChanged change, MonotonicTime now, List<LeaderEffect> effects)
    {
        var next = change.State;
        if (!IsLeading || next.Epoch.Value < led.State.Epoch.Value)
        {
            return;
        }

        if (next.LeaderEpoch != led.State.LeaderEpoch || next.Leader != led.Self)
        {
            Step(default(Resign), now, effects);
            return;
        }

        var isNewer = next.Epoch.Value > led.State.Epoch.Value;
        var wasUnder = IsUnderMinIsr;
        // Of the same partition epoch only the brokers can be news: an answer of the controller may have come before its image.
        led.State = isNewer ? next : next with { Isr = led.State.Isr };
        if (isNewer)
        {
            inSync.Forget();
        }

        AddFollowers(now, effects);
        AfterIsrChange(wasUnder, now, effects);
    }

    public void Step(in Resign resign, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (!IsLeading)
        {
            return;
        }

        IsLeading = false;
        led.Followers.Clear();
        inSync.Forget();
        effects.Add(new LeaderEffect { Kind = LeaderEffectKind.FailWaiting, Failure = WaitingFailure.NotLeader });
    }

    public void Step(in Appended appended, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (appended.From != led.LogEnd || appended.End <= appended.From)
        {
            throw new ArgumentException($"an append of [{appended.From},{appended.End}) at log end {led.LogEnd}");
        }

        foreach (var follower in led.Followers.Values)
        {
            follower.NoteIfCaughtUp(led.LogEnd, now);
        }

        led.LogEnd = appended.End;
        AdvanceHighWatermark(effects);
        pushes.PushTail(appended, now, effects);
    }

    public void Step(in LogFlushed log, MonotonicTime now, List<LeaderEffect> effects)
    {
        led.Flushed = Offset.Max(led.Flushed, log.Offset);
        if (IsLeading && led.Rule.AfterFlush)
        {
            AdvanceHighWatermark(effects);
        }
    }

    public void Step(in LogStartMoved log, MonotonicTime now, List<LeaderEffect> effects)
    {
        led.LogStart = Offset.Max(led.LogStart, log.Offset);
        pushes.TellOffsets(effects);
    }

    /// <summary>The topic's settings have changed.</summary>
    public void Step(in DurabilityRule durability, MonotonicTime now, List<LeaderEffect> effects)
    {
        var wasUnder = IsLeading && IsUnderMinIsr;
        led.Rule = durability;
        if (IsLeading)
        {
            AfterIsrChange(wasUnder, now, effects);
        }
    }

    public void Step(in ProposalAnswered answer, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (!IsLeading)
        {
            return;
        }

        var wasUnder = IsUnderMinIsr;
        if (inSync.Take(answer, now))
        {
            AfterIsrChange(wasUnder, now, effects);
        }
    }

    /// <summary>A follower's state, or its announcement (session 0) that it waits for a session.</summary>
    public void Step(in FollowerState answer, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (led.Find(answer.Stream) is not { } follower)
        {
            return;
        }

        if (answer.Stream.Session == 0)
        {
            sessions.OnAnnounced(follower, now, effects);
        }
        else if (answer.Stream.Session == follower.Session && follower.Phase == StreamPhase.Streaming)
        {
            follower.ConfirmLogStart(answer.LogStartOffset);
            inSync.Review(now, effects);
        }
        else if (answer.Stream.Session == follower.Session && follower.Phase == StreamPhase.Probing && sessions.TryAlign(follower, answer, now, effects))
        {
            pushes.Begin(follower, answer, now);
            inSync.Review(now, effects);
            GoOn(follower, effects);
        }
        else if (led.Superior is not null)
        {
            Step(default(Resign), now, effects);
        }
    }

    public void Step(in PushAck ack, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (led.Find(ack.Stream) is not { } follower || ack.Stream.Session != follower.Session || follower.Phase != StreamPhase.Streaming)
        {
            return;
        }

        if (ack.Verdict == PushVerdict.Failed)
        {
            // The others do not wait the lag time for what cannot be written.
            follower.CannotWriteBefore = now + settings.LagTimeMaxMs;
            sessions.Pause(follower, now);
            inSync.Review(now, effects);
            return;
        }

        if (ack.Verdict == PushVerdict.Diverged || ack.LogEndOffset > led.LogEnd)
        {
            sessions.Restart(follower, now, effects);
            return;
        }

        follower.Take(ack, led.LogEnd, now);
        if (!IsInMaximalIsr(follower.Node))
        {
            inSync.Review(now, effects);
        }

        GoOn(follower, effects);
    }

    public void Step(in Refusal refusal, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (led.Find(refusal.Stream) is not { } follower || refusal.Stream.Session != follower.Session)
        {
            return;
        }

        if (refusal.Reason == RefusalReason.FencedLeaderEpoch && refusal.Known > led.State.LeaderEpoch)
        {
            Step(default(Resign), now, effects);
            return;
        }

        sessions.Pause(follower, now);
    }

    public void Step(in PushedFromLog pushed, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (FindReading(pushed.Follower, pushed.Session) is not { } follower)
        {
            return;
        }

        follower.IsReading = false;
        // When the follower missed a push while the read was under way, what was read is out of place.
        if (pushed.From == follower.Next)
        {
            if (pushed.End <= pushed.From)
            {
                sessions.Pause(follower, now);
                return;
            }

            follower.Sent(pushed.End, pushed.Bytes, now);
        }

        pushes.Pump(follower, effects);
    }

    public void Step(in ReadFailed failed, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (FindReading(failed.Follower, failed.Session) is { } follower)
        {
            // Either the log start has passed the follower, which its next state will show, or the disk is ill.
            sessions.Pause(follower, now);
        }
    }

    public void Step(in StreamBroken broken, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (led.Followers.TryGetValue(broken.Node, out var follower))
        {
            sessions.Pause(follower, now);
        }
    }

    public void Step(in PeerCongestion congestion, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (led.Followers.TryGetValue(congestion.Node, out var follower) && follower.IsCongested != congestion.IsCongested)
        {
            follower.IsCongested = congestion.IsCongested;
            pushes.Pump(follower, effects);
        }
    }

    public void Step(in Tick tick, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (!IsLeading)
        {
            return;
        }

        foreach (var follower in led.Followers.Values)
        {
            if (follower.Phase != StreamPhase.Streaming)
            {
                if (now >= follower.NextProbeAt)
                {
                    sessions.Begin(follower, now, effects);
                }
            }
            else if (!pushes.TryGoOn(follower, now, effects))
            {
                sessions.Restart(follower, now, effects);
            }
        }

        inSync.Retry(now, effects);
        inSync.Review(now, effects);
    }

    /// <summary>Of a follower that is out of sync: it cannot join while its broker is fenced, and no push to it is due. The news of its return begins a session, so nobody has to ask for it meanwhile.</summary>
    private bool IsAway(FollowerProgress follower) => follower.Replica.IsFenced && (follower.Phase != StreamPhase.Streaming || pushes.HasAll(follower));

    private FollowerProgress? FindReading(NodeId node, long session) =>
        led.Followers.TryGetValue(node, out var follower) && follower.IsReading && follower.Session == session ? follower : null;

    private void AddFollowers(MonotonicTime now, List<LeaderEffect> effects)
    {
        foreach (var node in led.Followers.Keys)
        {
            if (led.State.Find(node) is null)
            {
                led.Followers.Remove(node);
            }
        }

        foreach (var replica in led.State.Replicas)
        {
            if (replica.Node == led.Self)
            {
                continue;
            }

            if (!led.Followers.TryGetValue(replica.Node, out var follower))
            {
                follower = led.Followers[replica.Node] = new FollowerProgress(replica, now);
                sessions.Begin(follower, now, effects);
            }
            else if (follower.MustBeginAgain(replica))
            {
                sessions.Restart(follower, now, effects);
            }
        }
    }

    private void AfterIsrChange(bool wasUnder, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (!wasUnder && IsUnderMinIsr)
        {
            effects.Add(new LeaderEffect { Kind = LeaderEffectKind.FailWaiting, Failure = WaitingFailure.NotEnoughReplicasAfterAppend });
        }

        inSync.Review(now, effects);
        AdvanceHighWatermark(effects);
    }

    /// <summary>The follower holds more than before, or has room for more.</summary>
    private void GoOn(FollowerProgress follower, List<LeaderEffect> effects)
    {
        AdvanceHighWatermark(effects);
        pushes.Pump(follower, effects);
        pushes.TellOffsets(follower, effects);
    }

    private void AdvanceHighWatermark(List<LeaderEffect> effects)
    {
        if (IsUnderMinIsr)
        {
            return;
        }

        var held = inSync.HeldByAll();
        if (held > led.HighWatermark)
        {
            Invariant.Check(held <= led.LogEnd);
            Invariant.Check(inSync.AllHold(held));
            led.HighWatermark = held;
            effects.Add(new LeaderEffect { Kind = LeaderEffectKind.AdvanceHighWatermark, HighWatermark = held });
            pushes.TellOffsets(effects);
        }
    }
}
