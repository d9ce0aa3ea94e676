using Akka.Actor;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>Tracks round trips to other nodes. The caller supplies the time.</summary>
/// <param name="validity">How long a response proves that a node is reachable.</param>
internal sealed class PeerPings(TimeSpan validity)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Pings that are further apart start a new attempt, because the node may have been reachable in between.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(3);

    private readonly Dictionary<Address, TimeSpan> responded = [];
    private readonly Dictionary<Address, (TimeSpan First, TimeSpan Last)> pending = [];

    public bool IsReachable(Address node, TimeSpan now) => responded.TryGetValue(node, out var at) && now - at < validity;

    /// <summary>Returns how long pings to the node have gone without a response.</summary>
    public TimeSpan UnresponsiveFor(Address node) => pending.TryGetValue(node, out var sent) ? sent.Last - sent.First : TimeSpan.Zero;

    /// <summary>Returns whether a ping is due, and records it as sent.</summary>
    public bool TryPing(Address node, TimeSpan now)
    {
        var isPending = pending.TryGetValue(node, out var sent) && now - sent.Last <= MaxInterval;
        if (IsReachable(node, now) || (isPending && now - sent.Last < MinInterval))
        {
            return false;
        }

        pending[node] = (isPending ? sent.First : now, now);
        return true;
    }

    public void OnResponse(Address node, TimeSpan now)
    {
        responded[node] = now;
        pending.Remove(node);
    }
}
