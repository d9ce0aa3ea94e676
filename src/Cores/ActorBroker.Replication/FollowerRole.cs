using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>
/// A replica that follows a leader: steps <see cref="FollowerCore"/> with what happens, and has its effects carried out in order. It has no I/O and no clock; who derives from it brings the log,
/// the way to the leader, and the time. Pushes that come together are written together.
/// </summary>
public abstract class FollowerRole
{
    private readonly List<FollowerEffect> effects = [];

    public FollowerCore Core { get; } = new();

    protected abstract MonotonicTime Now { get; }

    protected abstract Offset LogEndOffset { get; }

    /// <inheritdoc cref="Truncated.RestartedLogStart"/>
    protected virtual Offset RestartedLogStart => LogEndOffset;

    /// <summary>Follows from now on, or hears news of the partition.</summary>
    public void Follow(BecomeFollower start)
    {
        Core.Step(start, Now, effects);
        CarryOut();
    }

    public void Resign() => Core.Step(default(Resign), Now, effects);

    /// <inheritdoc cref="FollowerCore.Retract"/>
    internal void Retract()
    {
        Write();
        Core.Retract(effects);
        CarryOut();
    }

    public void OnFetchState(in FetchState fetch)
    {
        Write();
        Core.Step(fetch, Now, effects);
        CarryOut();
    }

    public void OnTruncate(in Truncate truncate)
    {
        Write();
        Core.Step(truncate, Now, effects);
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

    public void OnDurabilityChanged(DurabilityRule rule)
    {
        Core.Step(rule, Now, effects);
        CarryOut();
    }

    /// <summary>Writes the records of the pushes that were accepted, if there are any; then calls <see cref="OnWritten"/> or <see cref="OnWriteFailed"/>. The core hears of nothing but pushes
    /// before.</summary>
    public abstract void Write();

    /// <summary>Takes a push; <see cref="CarryOut()"/> has to follow.</summary>
    /// <returns>Whether its records belong to the next <see cref="Write"/>.</returns>
    protected bool TryAccept(in Push push)
    {
        Core.Step(push, Now, effects);
        foreach (var effect in effects)
        {
            if (effect.Kind == FollowerEffectKind.Write)
            {
                return true;
            }
        }

        return false;
    }

    protected void OnWritten()
    {
        Core.Step(new Written(LogEndOffset), Now, effects);
        CarryOut();
    }

    protected void OnWriteFailed()
    {
        Core.Step(new WriteFailed(LogEndOffset), Now, effects);
        CarryOut();
    }

    protected virtual void CarryOut()
    {
        try
        {
            for (var i = 0; i < effects.Count; i++)
            {
                CarryOut(effects[i]);
            }
        }
        finally
        {
            effects.Clear();
        }
    }

    protected abstract void Send(in PushAck ack);

    protected abstract void Send(in FollowerState state);

    protected abstract void Send(in Refusal refusal);

    protected abstract void AdvanceHighWatermark(Offset highWatermark);

    protected abstract void SetLogStart(Offset logStart);

    /// <summary>Committed records are lost from the offset on: an unclean election.</summary>
    protected abstract void ReportDivergence(Offset at);

    /// <summary>The leader may name the log's own end: then nothing is cut.</summary>
    protected abstract void TruncateTo(Offset end);

    /// <summary>Empties the log, and lets it begin at the offset.</summary>
    protected abstract void RestartAt(Offset start);

    private void CarryOut(in FollowerEffect effect)
    {
        switch (effect.Kind)
        {
            case FollowerEffectKind.SendAck:
                Send(effect.Ack);
                break;
            case FollowerEffectKind.SendState:
                Send(effect.State);
                break;
            case FollowerEffectKind.SendRefusal:
                Send(effect.Refusal);
                break;
            case FollowerEffectKind.SetHighWatermark:
                AdvanceHighWatermark(effect.Offset);
                break;
            case FollowerEffectKind.SetLogStart:
                SetLogStart(effect.Offset);
                break;
            case FollowerEffectKind.ReportDivergedBelowHighWatermark:
                ReportDivergence(effect.Offset);
                break;
            case FollowerEffectKind.Truncate:
                TruncateTo(effect.Offset);
                Core.Step(new Truncated(LogEndOffset), Now, effects);
                break;
            case FollowerEffectKind.RestartAt:
                RestartAt(effect.Offset);
                Core.Step(new Truncated(LogEndOffset) { RestartedLogStart = RestartedLogStart }, Now, effects);
                break;
        }
    }
}
