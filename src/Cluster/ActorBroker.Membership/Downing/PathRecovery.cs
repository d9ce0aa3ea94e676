using Akka.Actor;

namespace ActorBroker.Membership.Downing;

/// <summary>
/// Postpones the removal of a silent member, once, when its address accepts connections again. After a blip on a lossy path, an
/// established connection needs seconds to retransmit its backlog. The caller supplies the time, and probes.
/// </summary>
internal sealed class PathRecovery(TimeSpan removalTimeout)
{
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(400);

    /// <summary>A paused process accepts connections throughout, and one lost packet must not postpone its removal.</summary>
    private const int MinFailures = 2;

    private static readonly TimeSpan MinSilence = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Address, Outage> outages = [];

    /// <summary>Returns whether to probe a member now.</summary>
    public bool TryProbe(Address member, TimeSpan silence, TimeSpan now)
    {
        if (silence < MinSilence)
        {
            return false;
        }

        var outage = Find(member, silence, now) ?? (outages[member] = new(now));
        var isDue = outage.RecoveredAt is null && now >= outage.NextProbeAt;
        outage.NextProbeAt = isDue ? now + ProbeTimeout : outage.NextProbeAt;
        return isDue;
    }

    public void OnProbed(Address member, bool isAccepted, TimeSpan now)
    {
        if (outages.TryGetValue(member, out var outage))
        {
            outage.RecoveredAt ??= isAccepted && outage.Failures >= MinFailures ? now : null;
            outage.Failures = isAccepted ? 0 : outage.Failures + 1;
        }
    }

    /// <summary>Returns the silence that counts for a removal. After a recovery, three quarters of the timeout remain.</summary>
    public TimeSpan Discount(Address member, TimeSpan silence, TimeSpan now) =>
        now - Find(member, silence, now)?.RecoveredAt + (removalTimeout / 4) is { } counted && counted < silence ? counted : silence;

    public void Forget(Address member) => outages.Remove(member);

    private Outage? Find(Address member, TimeSpan silence, TimeSpan now) =>
        outages.TryGetValue(member, out var outage) && now - silence < outage.NoticedAt ? outage : null;

    private sealed record Outage(TimeSpan NoticedAt)
    {
        public TimeSpan NextProbeAt { get; set; }

        public int Failures { get; set; }

        public TimeSpan? RecoveredAt { get; set; }
    }
}
