namespace ActorBroker.Services.Runtime.State;

/// <summary>The entry of a state topic that names the holder of a unit of work.</summary>
/// <param name="IsTakeover">Whether an earlier holder may still have been writing when the claim was made.</param>
internal sealed record LeaseClaim(int Node, string Token, bool IsTakeover);

internal enum LeaseState
{
    Claiming,

    /// <summary>The claim is committed, but the predecessor may still be writing.</summary>
    Waiting,

    /// <summary>The holder may start a write.</summary>
    Valid,

    /// <summary>The renewal is overdue. The holder must not start a write.</summary>
    Suspended,

    /// <summary>A successor may be about to start. The holder must also abort its writes in progress.</summary>
    Expired,
    Lost,
}

/// <summary>
/// One node's lease on a unit of work. It is claimed by a conditional append, and renewed by a confirmed read that still
/// finds the claim. The caller supplies a monotonic time. See docs/decisions/0039-tasks-hold-leases.md.
/// </summary>
/// <param name="token">Unique to this instance.</param>
internal sealed class WorkLease(int node, string token)
{
    public const int RenewIntervalMs = 300;
    public const int ValidMs = 1000;
    public const int ExpiryMs = 4000;

    /// <summary>Outlasts a pause of 5 s. It is safe only when no successor can run 1.0.0, which waits 5 s.</summary>
    public const int LongExpiryMs = 6000;

    public const int TakeoverMs = 6600;

    /// <summary>The most that a lease gains from a slow removal. It covers the time that TCP needs to recover from a blip.</summary>
    public const int MaxGraceMs = 4000;

    /// <summary>After a longer lapse, a consumer group may have moved the unit's partitions. Its default session is 45 s.</summary>
    public const int MaxLapseMs = 20_000;

    private LeaseClaim? own;
    private long waitMs;
    private long? startsMs;
    private long renewedMs;
    private long graceMs;
    private bool isLost;

    /// <summary>Gets the test for whether <see cref="LongExpiryMs"/> applies.</summary>
    public Func<bool> IsLong { get; init; } = static () => false;

    public LeaseState StateAt(long nowMs) => isLost ? LeaseState.Lost : startsMs is null ? LeaseState.Claiming : (nowMs - renewedMs) switch
    {
        >= MaxLapseMs => LeaseState.Lost,
        _ when nowMs < startsMs => LeaseState.Waiting,
        < ValidMs => LeaseState.Valid,
        < ExpiryMs => LeaseState.Suspended,
        var lapseMs when lapseMs < LongExpiryMs + graceMs && IsLong() => LeaseState.Suspended,
        _ => LeaseState.Expired,
    };

    /// <summary>Returns the claim to append after a state that has <paramref name="current"/>; null if none is needed.</summary>
    /// <param name="hasExited">Whether the holder's process seems to have ended, so that it has no write in progress.</param>
    public LeaseClaim? Claim(LeaseClaim? current, bool hasExited)
    {
        if (isLost || startsMs is not null || IsOwn(current))
        {
            return null;
        }

        // A holder that took over may have stopped before its own wait was over.
        var isIdle = current is { IsTakeover: false } && (hasExited || current.Node == node);
        waitMs = Math.Max(waitMs, current is null ? 0 : isIdle ? ValidMs : TakeoverMs);
        return own = new(node, token, waitMs == TakeoverMs);
    }

    /// <summary>Applies the claim in the newest known state, after a confirmed read that started at <paramref name="sentMs"/>.</summary>
    /// <param name="unclaimedMs">The time from then for which the unit cannot be placed elsewhere, unless this process exits.</param>
    public void Observe(LeaseClaim? current, long sentMs, long nowMs, long unclaimedMs = 0)
    {
        if (IsOwn(current) && StateAt(nowMs) != LeaseState.Lost)
        {
            (renewedMs, startsMs) = (startsMs is null ? sentMs : Math.Max(renewedMs, sentMs), startsMs ?? nowMs + waitMs);
            graceMs = Math.Clamp(unclaimedMs - (renewedMs - sentMs), 0, MaxGraceMs);
        }
        else
        {
            isLost |= startsMs is not null;
        }
    }

    /// <summary>Ends the lease.</summary>
    /// <returns>The claim to delete, so that the successor need not wait; null if this lease's own wait is not over.</returns>
    public LeaseClaim? Release(long nowMs)
    {
        isLost = true;
        return waitMs == 0 || nowMs >= startsMs ? own : null;
    }

    private bool IsOwn(LeaseClaim? current) => current is not null && current == own;
}
