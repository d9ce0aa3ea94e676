using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>
/// Slows a member's gossip and leader actions to one round per second while it knows that all members are up, reachable and in
/// agreement. Their short intervals matter only during a change, and a member that learns of one resumes them immediately. Thread-safe.
/// </summary>
internal sealed class GossipPacing(TimeProvider time)
{
    public static readonly TimeSpan QuietInterval = TimeSpan.FromSeconds(1);

    private static readonly Type?[] PacedTicks =
        [ClusterInternals.Find("InternalClusterAction+GossipTick"), ClusterInternals.Find("InternalClusterAction+LeaderActionsTick")];

    private readonly Lock gate = new();
    private readonly long[] lastTicks = new long[PacedTicks.Length];
    private long? settledAt;

    /// <summary>Gets or sets the callback for whether all members are up, reachable and in agreement.</summary>
    public Action<bool>? OnObserved { get; set; }

    /// <summary>Notes the state that the cluster daemon has published.</summary>
    /// <param name="gossip">An <c>Akka.Cluster.Gossip</c>.</param>
    public void Observe(object gossip)
    {
        var overview = ClusterInternals.Overview.Read(gossip);
        var isSettled = ClusterInternals.Members.Read(gossip) is IReadOnlyCollection<Member> { Count: > 0 } members
            && ClusterInternals.Seen.Read(overview) is IReadOnlySet<UniqueAddress> seen
            && ClusterInternals.IsAllReachable.Read(ClusterInternals.Reachability.Read(overview)) is true
            && members.All(member => member.Status == MemberStatus.Up && seen.Contains(member.UniqueAddress));
        lock (gate)
        {
            settledAt = isSettled ? settledAt ?? time.GetTimestamp() : null;
        }

        OnObserved?.Invoke(isSettled);
    }

    /// <summary>Returns false for a periodic tick that the daemon can skip.</summary>
    public bool IsNeeded(object message)
    {
        if (Array.IndexOf(PacedTicks, message.GetType()) is not (>= 0 and var kind))
        {
            return true;
        }

        lock (gate)
        {
            // The other members may still be waiting to hear that all agree.
            if (settledAt is { } since && time.GetElapsedTime(since) >= QuietInterval
                && time.GetElapsedTime(lastTicks[kind]) < QuietInterval)
            {
                return false;
            }

            lastTicks[kind] = time.GetTimestamp();
            return true;
        }
    }
}
