using Akka.Actor;

namespace ActorBroker.Membership.Connectivity;

/// <summary>A node's contact with the majority of the voters.</summary>
internal enum QuorumContact
{
    /// <summary>The node reaches a majority.</summary>
    Reached,

    /// <summary>The node reaches no majority, and has no reason so far to send its clients to other brokers.</summary>
    Lost,

    /// <summary>So many voters are known to be stopped that no controller can elect leaders.</summary>
    Stopped,

    /// <summary>A majority and other brokers may be running behind a network partition.</summary>
    Isolated,
}

/// <summary>Determines the <see cref="QuorumContact"/> of a node. The caller supplies the time.</summary>
internal sealed class IsolationDetector(IReadOnlyCollection<Address> voters)
{
    /// <summary>Gives probes the time to return, and the majority the time to elect new leaders.</summary>
    private static readonly TimeSpan IsolationDelay = TimeSpan.FromMilliseconds(700);

    /// <summary>Covers the time from a restarted node's open port to its first message.</summary>
    private static readonly TimeSpan StoppedValidity = TimeSpan.FromSeconds(3);

    private readonly Dictionary<Address, TimeSpan> stopped = [];
    private readonly Dictionary<Address, TimeSpan> reachedAt = [];
    private readonly Dictionary<Address, TimeSpan> disconnectedAt = [];
    private TimeSpan? suspectedSince;

    public IReadOnlyCollection<Address> Voters { get; set; } = voters;

    /// <summary>Records that a member's connections broke. A break long after it fell silent is only a timeout.</summary>
    public void OnDisconnected(Address member, TimeSpan now)
    {
        if (IsNearLastContact(member, now))
        {
            disconnectedAt[member] = now;
        }
    }

    /// <summary>
    /// Records that a member refuses connections. A process that ends also breaks its open connections, so a member that
    /// first fell silent may be running behind a firewall that rejects packets.
    /// </summary>
    public void OnMemberRefused(Address member, TimeSpan now)
    {
        if (disconnectedAt.TryGetValue(member, out var at) && IsNearLastContact(member, at))
        {
            OnStopped(member, now);
        }
    }

    /// <summary>Records that a node is not part of any cluster: it refuses connections, or waits to join.</summary>
    public void OnStopped(Address node, TimeSpan now) => stopped[node] = now;

    /// <param name="reached">The members that this node reaches, including itself.</param>
    /// <param name="brokers">All members that are brokers.</param>
    public QuorumContact Assess(IReadOnlySet<Address> reached, IEnumerable<Address> brokers, TimeSpan now)
    {
        foreach (var node in reached)
        {
            stopped.Remove(node);
            reachedAt[node] = now;
        }

        suspectedSince = IsMajority(IsUnresponsive) && brokers.Any(IsUnresponsive) ? suspectedSince ?? now : null;
        return IsMajority(reached.Contains) ? QuorumContact.Reached
            : !IsMajority(voter => !IsStopped(voter)) ? QuorumContact.Stopped
            : now - suspectedSince >= IsolationDelay ? QuorumContact.Isolated
            : QuorumContact.Lost;

        bool IsStopped(Address node) => stopped.TryGetValue(node, out var at) && now - at < StoppedValidity;
        bool IsUnresponsive(Address node) => !reached.Contains(node) && !IsStopped(node);
    }

    private bool IsNearLastContact(Address member, TimeSpan at) => (at - reachedAt.GetValueOrDefault(member, at)).Duration() < StoppedValidity;

    private bool IsMajority(Func<Address, bool> counts) => 2 * Voters.Count(counts) > Voters.Count;
}
