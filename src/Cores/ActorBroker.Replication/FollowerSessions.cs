using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>
/// How a leader's streams begin and break: a follower is asked for its state, the divergence of its log is found by epochs (KIP-101, KIP-279), and it truncates until its log is a prefix of the
/// leader's. Every attempt is a session.
/// </summary>
internal sealed class FollowerSessions(Leadership led, InSyncReplicas inSync, LeaderSettings settings)
{
    /// <summary>The largest session used so far.</summary>
    public long Last { get; private set; }

    /// <summary>Sessions begin above it.</summary>
    public void BeginAfter(long session) => Last = Math.Max(Last, session);

    /// <summary>Begins a new session at once.</summary>
    public void Restart(FollowerProgress follower, MonotonicTime now, List<LeaderEffect> effects)
    {
        follower.ProbePauseMs = 0;
        Begin(follower, now, effects);
    }

    /// <summary>Ends the session; the next one begins after a pause.</summary>
    public void Pause(FollowerProgress follower, MonotonicTime now)
    {
        follower.Reset(led.LogEnd, now);
        follower.NextProbeAt = now + Math.Max(follower.ProbePauseMs, settings.ProbeRetryMs);
    }

    /// <summary>Begins a new session; the one after it follows later each time.</summary>
    public void Begin(FollowerProgress follower, MonotonicTime now, List<LeaderEffect> effects)
    {
        follower.Reset(led.LogEnd, now);
        follower.Session = ++Last;
        follower.Phase = StreamPhase.Probing;
        follower.ProbePauseMs = Math.Clamp(follower.ProbePauseMs * 2, settings.ProbeRetryMs, settings.ProbeRetryMaxMs);
        Ask(follower, LeaderEpoch.Unknown, now, effects);
    }

    /// <summary>The follower waits for a session. A question that was asked just now reaches it anyway.</summary>
    public void OnAnnounced(FollowerProgress follower, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (follower.Phase == StreamPhase.Idle || (follower.Phase == StreamPhase.Probing && follower.ProbePauseMs > settings.ProbeRetryMs))
        {
            Restart(follower, now, effects);
        }
    }

    /// <summary>Compares the follower's log with this one by epochs, and goes on until it is a prefix of it.</summary>
    /// <returns>Whether it is one, and pushes may begin.</returns>
    public bool TryAlign(FollowerProgress follower, in FollowerState answer, MonotonicTime now, List<LeaderEffect> effects)
    {
        follower.ProbePauseMs = settings.ProbeRetryMs;
        var end = answer.LogEndOffset;
        if (end < led.LocalStart)
        {
            Truncate(follower, led.LocalStart, restartAt: true, now, effects);
            return false;
        }

        if (LogDivergence.Find(led.Epochs, led.LogStart, led.LogEnd, answer, out var older) is not { } divergence)
        {
            Ask(follower, older, now, effects);
            return false;
        }

        // The follower has committed records that this log lacks. Unless this log has committed others in their place, it can go.
        if (divergence < answer.HighWatermark && divergence >= Offset.Max(led.HighWatermark, led.EpochStart))
        {
            Pause(follower, now);
            led.Superior = follower.Replica.IsFenced ? null : follower.Replica;
            return false;
        }

        // What the follower has below this log's start cannot be compared, and may be another history.
        if (divergence < led.LocalStart || (divergence == led.LogStart && answer.LogStartOffset < led.LogStart)
            || HasMissedTombstones(follower, divergence))
        {
            Truncate(follower, led.LocalStart, restartAt: true, now, effects);
            return false;
        }

        if (divergence < end || answer.Asked != LeaderEpoch.Unknown)
        {
            // Also where nothing is cut but an epoch of the follower that wrote nothing: what it is pushed next is older than that epoch.
            Truncate(follower, divergence, restartAt: false, now, effects);
            return false;
        }

        follower.RemovedDuringCopy = end == led.LocalStart ? Offset.Zero : follower.RemovedDuringCopy;
        return true;
    }

    /// <summary>
    /// Returns whether the follower may hold records whose tombstones or transaction markers this log can no longer supply.
    /// An in-sync replica never does, because only committed records are compacted.
    /// </summary>
    private bool HasMissedTombstones(FollowerProgress follower, Offset end) =>
        end > led.LocalStart && end < (follower.RemovedDuringCopy ?? led.TombstoneWatermark) && !inSync.IsInMaximalIsr(follower.Node);

    private void Ask(FollowerProgress follower, LeaderEpoch epoch, MonotonicTime now, List<LeaderEffect> effects)
    {
        follower.NextProbeAt = now + follower.ProbePauseMs;
        effects.Add(new LeaderEffect
        {
            Kind = LeaderEffectKind.SendFetchState, Node = follower.Node, FetchState = new FetchState(led.KeyOf(follower), epoch),
        });
    }

    private void Truncate(FollowerProgress follower, Offset to, bool restartAt, MonotonicTime now, List<LeaderEffect> effects)
    {
        follower.NextProbeAt = now + follower.ProbePauseMs;
        effects.Add(new LeaderEffect
        {
            Kind = LeaderEffectKind.SendTruncate, Node = follower.Node, Truncate = new Truncate(led.KeyOf(follower), to, restartAt),
        });
    }
}
