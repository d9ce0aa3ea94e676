using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Decides which connection holds a session, and accepts changes only from that one.</summary>
/// <remarks>
/// A takeover gives the previous holder a moment to report its last acknowledgements, and whether its client had disconnected. Safety
/// does not depend on that report, because a holder stores what it does beforehand.
/// </remarks>
internal sealed class SessionClaims(CoordinatorParts parts, ClusterSessions sessions, SubscriptionIndex index, WillPublisher wills)
{
    private const string TakenOver = "another connection has taken over the session";
    private const int HandoverMs = 3000;
    private const int WillWaitMs = 5000;

    /// <summary>By how much a claim must precede the holder's to be outdated. Clocks differ between coordinators.</summary>
    private const int OutdatedMs = 1000;

    private const int MaxSessionBytes = 12 << 20;

    private readonly Dictionary<string, Handover> handovers = [];

    private StateWriter Writer => parts.Writer;

    /// <summary>Makes the node and the coordinator agree on the node's sessions.</summary>
    public void Greet(NodeLink link, NodeHello hello)
    {
        if (link.IsClosed)
        {
            return;
        }

        var (lost, claiming) = (hello.Held.ToHashSet(), hello.Claiming.ToHashSet());
        link.IsGreeted = true;
        foreach (var session in sessions.HeldBy(link.Node, link.Run))
        {
            var holder = session.Holder!;
            if (!lost.Remove(holder.Connection) && !claiming.Contains(holder.Connection))
            {
                // The node has given up a claim that succeeded.
                ReleaseLater(session, new(PublishesWill: false, session.Stored.Terms.ExpirySeconds));
                continue;
            }

            sessions.ScheduleGroups(session);
            if (session.Assigned is not [])
            {
                Writer.Reply(link.Channel, new AssignMessages(holder.Connection, [.. session.Assigned]));
            }

            if (handovers.ContainsKey(session.ClientId))
            {
                Evict(holder, ReasonCode.SessionTakenOver, TakenOver);
            }
        }

        foreach (var connection in lost)
        {
            Writer.Reply(link.Channel, new EvictConnection(
                connection, (byte)ReasonCode.ServerBusy, "the session was lost while this node was unreachable"));
        }
    }

    /// <param name="connectedMs">When the CONNECT packet arrived, by this node's clock.</param>
    public void Claim(NodeLink link, ClaimSession claim, long connectedMs)
    {
        if (link.IsClosed)
        {
            return;
        }

        if (sessions.Find(claim.ClientId) is { } found)
        {
            sessions.Expire(found);
        }

        var (session, holder) = (sessions.Find(claim.ClientId), new SessionHolder(link.Node, link.Run, claim.Connection));
        if (session?.Holder == holder)
        {
            // Only a write shows that this is still the coordinator.
            session.SaveDefinition();
            Grant(link, session);
        }
        else if (FindObstacle(session?.Stored, claim, connectedMs) is var (code, reason))
        {
            Writer.Reply(link.Channel, new ClaimRefused(claim.Connection, (byte)code, reason));
        }
        else if (session?.Holder is { } previous)
        {
            if (!handovers.TryGetValue(claim.ClientId, out var handover))
            {
                handovers[claim.ClientId] = handover = new(session, parts.Context.UptimeMs + HandoverMs, []);
                Evict(previous, ReasonCode.SessionTakenOver, TakenOver);
                parts.Context.Counters.Takeovers++;
            }

            handover.Claims.Add(() => Claim(link, claim, connectedMs));
        }
        else
        {
            if (claim.IsClean && session is not null)
            {
                sessions.End(session);
            }

            Grant(link, sessions.Attach(claim.ClientId, claim.Terms, holder, connectedMs));
        }
    }

    public void Update(NodeLink link, UpdateSession update)
    {
        // A repeated request must not be followed by its original.
        if (link.IsClosed)
        {
            return;
        }

        var session = sessions.Find(update.ClientId);
        var isStored = session?.Holder == new SessionHolder(link.Node, link.Run, update.Connection);
        if (isStored)
        {
            var before = Writer.Changes.Bytes;
            sessions.Update(session!, update.Subscriptions, update.Progress);
            if (Writer.Changes.Bytes - before > MaxSessionBytes)
            {
                isStored = false;
                Delete(session!, ReasonCode.QuotaExceeded, "the session's state is too large to store");
            }
            else if (update.End is not null)
            {
                Release(session!, update.End);
            }
        }

        Writer.Reply(link.Channel, new SessionUpdated(update.Connection, isStored));
    }

    public void Delete(CoordinatedSession session, ReasonCode code, string reason)
    {
        if (session.Holder is { } holder)
        {
            Evict(holder, code, reason);
            Release(session, new(PublishesWill: true, ExpirySeconds: 0));
        }
        else
        {
            sessions.End(session);
        }
    }

    /// <summary>Releases a session in a decision of its own, unless it has another holder by then.</summary>
    public void ReleaseLater(CoordinatedSession session, ConnectionEnd? end)
    {
        var holder = session.Holder;
        Writer.Decide(() =>
        {
            if (holder is not null && session.Holder == holder)
            {
                Evict(holder, ReasonCode.SessionTakenOver, "the connection has lost its session");
                Release(session, end);
            }
        });
    }

    /// <summary>Ends the handovers whose holders do not respond.</summary>
    public void Tick()
    {
        foreach (var handover in handovers.Values.Where(static one => !one.IsForced))
        {
            if (handover.DeadlineMs <= parts.Context.UptimeMs || !parts.Links.MayRespond(handover.Session.Holder!.Node))
            {
                handover.IsForced = true;
                ReleaseLater(handover.Session, null);
            }
        }
    }

    private (ReasonCode Code, string Reason)? FindObstacle(StoredSession? stored, ClaimSession claim, long connectedMs)
    {
        // The first attempt may have got the session and lost it again, which has published this very will.
        if (claim is { IsRepeat: true, Terms.Will.Qos: 2 })
        {
            return (ReasonCode.ServerBusy, "the connection to the coordinator was interrupted; connect again");
        }

        return stored switch
        {
            null when sessions.Count >= parts.Context.Options.MaxSessions =>
                (ReasonCode.QuotaExceeded, "the cluster is at mqtt.max-sessions"),
            null when sessions.Memory.FindShortage(claim.Terms.Principal, SessionMemory.Of(claim.ClientId, claim.Terms, null)) is { } why =>
                (ReasonCode.QuotaExceeded, why),
            { Terms.Principal: not SessionTerms.Anonymous and var owner } when owner != claim.Terms.Principal =>
                (ReasonCode.NotAuthorized, "the client id belongs to another user's session"),
            not null when claim.AgeMs >= OutdatedMs && connectedMs < stored.ConnectedMs - OutdatedMs =>
                (ReasonCode.ServerBusy, "a later connection has the same client id"),
            _ => null,
        };
    }

    private void Release(CoordinatedSession session, ConnectionEnd? end)
    {
        sessions.Release(session, end);
        if (handovers.Remove(session.ClientId, out var handover))
        {
            handover.Claims.ForEach(Writer.Decide);
        }
    }

    private void Evict(SessionHolder holder, ReasonCode code, string reason)
    {
        if (parts.Links.Find(holder) is { } link)
        {
            Writer.Reply(link.Channel, new EvictConnection(holder.Connection, (byte)code, reason));
        }
    }

    private void Grant(NodeLink link, CoordinatedSession session)
    {
        var (stored, progress, will, isSent) = (session.Stored, session.Progress, wills.FindPending(session.ClientId), false);
        Writer.OnceStored(() =>
        {
            if (will is null)
            {
                Send();
                return;
            }

            // The will of the previous connection must not follow the messages of this one.
            parts.Writer.Run(SendAfterAsync(will));
            parts.Writer.Run(SendAfterAsync(parts.Context.DelayAsync(WillWaitMs)));
        });

        async Task SendAfterAsync(Task wait)
        {
            await wait;
            Send();
        }

        // The backlog is taken as late as possible, because the node must search all later records for each session.
        void Send()
        {
            if (!isSent)
            {
                var connection = stored.Holder!.Connection;
                var (backlog, ends) = stored.IsResumed ? index.HandOver(session) : default;
                isSent = true;
                link.Channel.Send(session.Holder != stored.Holder
                    ? new ClaimRefused(connection, (byte)ReasonCode.ServerBusy, TakenOver)
                    : new SessionClaimed(connection, stored.IsResumed, stored.Subscriptions, progress, backlog, ends));
            }
        }
    }

    /// <param name="Claims">The claims to decide again when the session has no holder.</param>
    private sealed record Handover(CoordinatedSession Session, long DeadlineMs, List<Action> Claims)
    {
        public bool IsForced { get; set; }
    }
}
