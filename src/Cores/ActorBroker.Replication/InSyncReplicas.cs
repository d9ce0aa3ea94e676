using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>The in-sync replicas of a leader: who should leave and join, the one proposal to the controller at a time, and what all of them hold.</summary>
internal sealed class InSyncReplicas(Leadership led, LeaderSettings settings)
{
    private ImmutableArray<NodeId> proposed = [];
    private bool awaitsImage;
    private int firstAttempt;
    private int attempts;
    private MonotonicTime retryAt;

    /// <summary>The proposal that is not decided; null when there is none.</summary>
    public IsrProposal? Proposal { get; private set; }

    /// <summary>Whether the high watermark waits for the node: it is in the committed ISR, or in one that was proposed.</summary>
    public bool IsInMaximalIsr(NodeId node) => led.State.Isr.Contains(node) || proposed.Contains(node);

    /// <summary>The smallest log end (with group commit: flushed end) of the maximal ISR; unknown while one of them has not said what it holds.</summary>
    public Offset HeldByAll()
    {
        var lowest = led.Rule.AfterFlush ? Offset.Min(led.Flushed, led.LogEnd) : led.LogEnd;
        foreach (var follower in led.Followers.Values)
        {
            if (IsInMaximalIsr(follower.Node))
            {
                var held = follower.Phase == StreamPhase.Streaming ? led.HeldBy(follower) : Offset.Unknown;
                lowest = Offset.Min(lowest, held);
            }
        }

        return lowest;
    }

    /// <summary>Returns whether every follower in the committed ISR has acknowledged the records below an offset.</summary>
    public bool AllHold(Offset end)
    {
        foreach (var follower in led.Followers.Values)
        {
            if (follower.LogEnd < end && led.State.Isr.Contains(follower.Node))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Proposes the in-sync replicas as they should be when they are not.</summary>
    public void Review(MonotonicTime now, List<LeaderEffect> effects)
    {
        if (Proposal is not null || now < retryAt || !NeedsChange(now))
        {
            return;
        }

        var isr = ImmutableArray.CreateBuilder<ReplicaInfo>();
        foreach (var replica in led.State.Replicas)
        {
            if (replica.Node == led.Self || ShouldBeInSync(led.Followers[replica.Node], now))
            {
                isr.Add(replica);
                if (replica.Node != led.Self && !led.State.Isr.Contains(replica.Node))
                {
                    // It joins with what is committed, and has the lag time for the rest.
                    Invariant.Check(led.Followers[replica.Node].LogEnd >= Offset.Max(led.HighWatermark, led.EpochStart));
                    led.Followers[replica.Node].BeginLagTime(now);
                }
            }
        }

        proposed = [.. isr.Select(replica => replica.Node)];
        firstAttempt = attempts + 1;
        Proposal = new IsrProposal(led.State.LeaderEpoch, led.State.Epoch, 0, isr.ToImmutable());
        Send(now, effects);
    }

    /// <summary>Sends a proposal again whose answer does not come.</summary>
    public void Retry(MonotonicTime now, List<LeaderEffect> effects)
    {
        if (Proposal is not null && !awaitsImage && now >= retryAt)
        {
            Send(now, effects);
        }
    }

    /// <summary>Takes the controller's answer.</summary>
    /// <returns>Whether other replicas are in sync now, or are waited for.</returns>
    public bool Take(in ProposalAnswered answer, MonotonicTime now)
    {
        if (Proposal is null || answer.Base != Proposal.Base || answer.Attempt < firstAttempt || answer.Attempt > Proposal.Attempt)
        {
            return false;
        }

        switch (answer.Result)
        {
            case ProposalResult.Accepted:
                led.State = led.State with { Isr = proposed, Epoch = answer.Epoch };
                Forget();
                return true;
            case ProposalResult.Outdated:
                awaitsImage = true;
                return false;
            case ProposalResult.Refused when answer.Attempt == Proposal.Attempt:
                // Proposals are delivered in order: the controller has refused the earlier attempts too, if it ever saw them.
                HoldBackProposed(now);
                Forget();
                retryAt = now + settings.ProposalRetryMs;
                return true;
            default:
                // An attempt whose answer was lost may be committed: its replicas go on to count.
                retryAt = now + settings.ProposalRetryMs;
                return false;
        }
    }

    /// <summary>Goes on where a leader of the same registration and epoch ended.</summary>
    public void GoOnWith(IsrProposal? undecided, MonotonicTime now)
    {
        if (undecided is null || undecided.LeaderEpoch != led.State.LeaderEpoch || undecided.Base != led.State.Epoch)
        {
            return;
        }

        Proposal = undecided;
        proposed = [.. undecided.Isr.Select(replica => replica.Node)];
        // Refusals of the attempts before say nothing about those that follow.
        attempts = undecided.Attempt;
        firstAttempt = attempts + 1;
        retryAt = now;
    }

    /// <summary>Whatever was proposed is decided, or is another leader's now.</summary>
    public void Forget()
    {
        Proposal = null;
        proposed = [];
        awaitsImage = false;
        retryAt = MonotonicTime.Zero;
    }

    private void HoldBackProposed(MonotonicTime now)
    {
        foreach (var node in proposed)
        {
            if (!led.State.Isr.Contains(node) && led.Followers.TryGetValue(node, out var follower))
            {
                follower.NoProposalBefore = now + settings.ProposalRetryMs;
            }
        }
    }

    private bool NeedsChange(MonotonicTime now)
    {
        foreach (var follower in led.Followers.Values)
        {
            if (ShouldBeInSync(follower, now) != led.State.Isr.Contains(follower.Node))
            {
                return true;
            }
        }

        return false;
    }

    private bool ShouldBeInSync(FollowerProgress follower, MonotonicTime now)
    {
        if (follower.Replica.IsFenced || now < follower.CannotWriteBefore)
        {
            return false;
        }

        if (led.State.Isr.Contains(follower.Node))
        {
            if (follower.Phase == StreamPhase.Streaming && follower.LogEnd < led.HighWatermark)
            {
                // It has lost records that it acknowledged.
                return false;
            }

            var hasAll = follower.Phase == StreamPhase.Streaming && follower.LogEnd >= led.LogEnd;
            return hasAll || now - follower.CaughtUpAt <= settings.LagTimeMaxMs;
        }

        return follower.Phase == StreamPhase.Streaming
            && now >= follower.NoProposalBefore
            && (led.IsUnderMinIsr || !settings.IsDemoted(follower.Node))
            && follower.LogStart >= led.LogStart
            && led.HeldBy(follower) >= led.HighWatermark
            && led.HeldBy(follower) >= led.EpochStart;
    }

    private void Send(MonotonicTime now, List<LeaderEffect> effects)
    {
        Proposal = Proposal! with { Attempt = ++attempts };
        retryAt = now + settings.ProposalRetryMs;
        effects.Add(new LeaderEffect { Kind = LeaderEffectKind.ProposeIsr, Proposal = Proposal });
    }
}
