using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>What became of a read for a follower.</summary>
public enum FeedResult : byte
{
    /// <summary>It was read and sent.</summary>
    Sent,

    /// <summary>It may not be sent yet, and is tried again with the next tick.</summary>
    Deferred,

    /// <summary>The log cannot be read there.</summary>
    Failed,
}

/// <summary>
/// A replica that leads others: steps <see cref="LeaderCore"/> with what happens, and has its effects carried out in order. It has no I/O and no clock; who derives from it brings the log, the
/// way to other nodes, and the time.
/// </summary>
public abstract class LeaderRole(LeaderSettings settings)
{
    private readonly List<LeaderEffect> effects = [];

    /// <summary>High watermarks that wait for records to travel with.</summary>
    private readonly Dictionary<NodeId, Push> unsentOffsets = [];

    /// <summary>Reads that wait until they may be sent.</summary>
    private readonly List<LeaderEffect> deferred = [];

    /// <summary>The session and the log start with which each follower was last sent appended records.</summary>
    private readonly Dictionary<NodeId, (long Session, Offset LogStart)> lastTails = [];
    private readonly bool defersHighWatermarks = settings.DefersHighWatermarks;
    private bool hasAppendedSinceTick;
    private bool isTicking;

    public LeaderCore Core { get; } = new(settings);

    protected abstract MonotonicTime Now { get; }

    private bool NeedsTicks => Core.IsLeading && (!Core.IsQuiet || (defersHighWatermarks && unsentOffsets.Count > 0));

    /// <summary>Leads from now on, or hears news of the partition that it leads.</summary>
    public void Lead(PartitionState state)
    {
        if (Core.IsLeading && Core.LeaderEpoch == state.LeaderEpoch)
        {
            Core.Step(new StateChanged(state), Now, effects);
        }
        else if (Core.LeaderEpoch < state.LeaderEpoch)
        {
            StartLeading(state);
        }

        CarryOut();
    }

    public void Resign()
    {
        Core.Step(default(Resign), Now, effects);
        CarryOut();
        unsentOffsets.Clear();
        lastTails.Clear();
        deferred.Clear();
    }

    public virtual void OnAck(in PushAck ack)
    {
        LookAtCongestion();
        Core.Step(ack, Now, effects);
        CarryOut();
    }

    public void OnState(in FollowerState state)
    {
        Core.Step(state, Now, effects);
        CarryOut();
    }

    public void OnRefusal(in Refusal refusal)
    {
        Core.Step(refusal, Now, effects);
        CarryOut();
    }

    public void OnStreamBroken(NodeId node)
    {
        Core.Step(new StreamBroken(node), Now, effects);
        CarryOut();
    }

    /// <param name="flushed">Everything below survives a power failure.</param>
    public void OnFlushed(Offset flushed)
    {
        Core.Step(new LogFlushed(flushed), Now, effects);
        CarryOut();
    }

    public void OnLogStartMoved(Offset logStart)
    {
        Core.Step(new LogStartMoved(logStart), Now, effects);
        CarryOut();
    }

    public void OnDurabilityChanged(DurabilityRule rule)
    {
        Core.Step(rule, Now, effects);
        CarryOut();
    }

    public void OnProposalAnswered(in ProposalAnswered answer)
    {
        Core.Step(answer, Now, effects);
        CarryOut();
    }

    /// <summary>Comes again and again while <see cref="SetTicking"/> wants it.</summary>
    public void OnTick()
    {
        if (Core.IsLeading)
        {
            effects.AddRange(deferred);
            deferred.Clear();
            LookAtCongestion();
            Core.Step(default(Tick), Now, effects);
            CarryOut();
            if (defersHighWatermarks && !hasAppendedSinceTick)
            {
                SendOffsets();
            }
        }

        hasAppendedSinceTick = false;
        if (!NeedsTicks)
        {
            StopTicking();
        }
    }

    /// <summary>No records came to take the offsets along.</summary>
    public void SendOffsets()
    {
        foreach (var (node, push) in unsentOffsets)
        {
            Send(node, push);
        }

        unsentOffsets.Clear();
    }

    /// <summary>Starts a leadership from the current state of the log. <see cref="CarryOut()"/> must follow.</summary>
    protected void StartLeading(PartitionState state)
    {
        Resign();
        Core.Step(Begin(state), Now, effects);
    }

    /// <summary>Takes what was just written. <see cref="CarryOut()"/> pushes it.</summary>
    /// <returns>Whether <see cref="SendTail"/> will want it.</returns>
    protected bool TakeAppended(in Appended appended)
    {
        hasAppendedSinceTick = true;
        LookAtCongestion();
        Core.Step(appended, Now, effects);
        foreach (var effect in effects)
        {
            if (effect.Kind == LeaderEffectKind.PushTail)
            {
                return true;
            }
        }

        return false;
    }

    protected void CarryOut()
    {
        for (var i = 0; i < effects.Count; i++)
        {
            CarryOut(effects[i]);
        }

        effects.Clear();
        if (!isTicking && NeedsTicks)
        {
            isTicking = true;
            SetTicking(true);
        }
    }

    protected void StopTicking()
    {
        isTicking = false;
        SetTicking(false);
    }

    /// <summary>Notes the epoch in the log, and says how the log is.</summary>
    protected abstract BecomeLeader Begin(PartitionState state);

    /// <summary>Whether more may be sent to the node: all partitions share what it takes.</summary>
    protected abstract bool HasRoom(NodeId node);

    protected abstract void SetTicking(bool isWanted);

    /// <summary><see cref="SendOffsets"/> is wanted soon.</summary>
    protected abstract void RequestSendOffsets();

    /// <summary>Sends what was just appended.</summary>
    protected abstract void SendTail(NodeId node, in Push push);

    /// <summary>Reads from the log and sends it, unless it has to wait.</summary>
    /// <param name="effect">A <see cref="LeaderEffectKind.ReadAndPush"/>.</param>
    /// <param name="push">Gets its end, its last epoch and its size.</param>
    protected abstract FeedResult ReadAndSend(in LeaderEffect effect, ref Push push);

    /// <summary>Sends a push without bytes.</summary>
    protected abstract void Send(NodeId node, in Push push);

    protected abstract void Send(NodeId node, in FetchState fetch);

    protected abstract void Send(NodeId node, in Truncate truncate);

    /// <summary>Publishes it, and answers what waits below it.</summary>
    protected abstract void AdvanceHighWatermark(Offset highWatermark);

    /// <summary>Asks the controller; <see cref="OnProposalAnswered"/> takes what it says.</summary>
    protected abstract void Propose(IsrProposal proposal);

    /// <summary>Answers everything that waits for the high watermark.</summary>
    protected abstract void FailWaiting(WaitingFailure failure);

    private void CarryOut(in LeaderEffect effect)
    {
        switch (effect.Kind)
        {
            case LeaderEffectKind.PushTail:
                // Records take the offsets along.
                unsentOffsets.Remove(effect.Node);
                lastTails[effect.Node] = (effect.Push.Stream.Session, effect.Push.LogStartOffset);
                SendTail(effect.Node, effect.Push);
                break;
            case LeaderEffectKind.ReadAndPush:
                Feed(effect);
                break;
            case LeaderEffectKind.SendHighWatermark:
                SendHighWatermark(effect);
                break;
            case LeaderEffectKind.SendFetchState:
                Send(effect.Node, effect.FetchState);
                break;
            case LeaderEffectKind.SendTruncate:
                Send(effect.Node, effect.Truncate);
                break;
            case LeaderEffectKind.AdvanceHighWatermark:
                AdvanceHighWatermark(effect.HighWatermark);
                break;
            case LeaderEffectKind.ProposeIsr:
                Propose(effect.Proposal!);
                break;
            case LeaderEffectKind.FailWaiting:
                FailWaiting(effect.Failure);
                break;
        }
    }

    private void Feed(in LeaderEffect effect)
    {
        var push = effect.Push;
        switch (ReadAndSend(effect, ref push))
        {
            case FeedResult.Sent:
                unsentOffsets.Remove(effect.Node);
                Core.Step(new PushedFromLog(effect.Node, push.Stream.Session, push.From, push.End, push.Bytes), Now, effects);
                break;
            case FeedResult.Deferred:
                deferred.Add(effect);
                break;
            case FeedResult.Failed:
                Core.Step(new ReadFailed(effect.Node, push.Stream.Session), Now, effects);
                break;
        }
    }

    /// <summary>The core says the high watermark whenever nothing is under way. The next records take it along, and mostly they come soon; a follower that is sent
    /// none is told a little later.</summary>
    private void SendHighWatermark(in LeaderEffect effect)
    {
        if (effect.Push.WantsAck)
        {
            unsentOffsets.Remove(effect.Node);
            Send(effect.Node, effect.Push);
            return;
        }

        unsentOffsets[effect.Node] = effect.Push;

        // A new session and a new log start are urgent: elections and DeleteRecords wait for them. So is a high watermark that a
        // successor could not raise itself, because its ISR would be below the minimum.
        if (!defersHighWatermarks || !Core.IsAboveMinIsr || !lastTails.TryGetValue(effect.Node, out var tail)
            || tail != (effect.Push.Stream.Session, effect.Push.LogStartOffset))
        {
            RequestSendOffsets();
        }
    }

    private void LookAtCongestion()
    {
        if (!Core.IsLeading)
        {
            return;
        }

        foreach (var replica in Core.State.Replicas)
        {
            if (replica.Node != Core.Self)
            {
                Core.Step(new PeerCongestion(replica.Node, !HasRoom(replica.Node)), Now, effects);
            }
        }
    }
}
