using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Downing;

/// <summary>What a node knows of the members at some moment.</summary>
/// <param name="Members">Those that are neither down nor removed, this node included.</param>
/// <param name="Unreachable">Those of them that somebody does not hear.</param>
/// <param name="StillHeard">Unreachable members that this node's own failure detector does not miss.</param>
/// <param name="Self">This node.</param>
/// <param name="IsLeader">Whether this node acts first: it is the cluster leader or the most senior member.</param>
public sealed record MembershipView(
    ImmutableHashSet<UniqueAddress> Members, ImmutableHashSet<UniqueAddress> Unreachable, ImmutableHashSet<UniqueAddress> StillHeard, Address Self, bool IsLeader);

/// <summary>
/// Selects the members that this node proposes to down. The voters then decide (<see cref="DowningBallot"/>). A node
/// proposes only while it reaches a majority of all voters of the metadata quorum, including those that wait to join.
/// <list type="bullet">
/// <item>A member whose process has ended is proposed immediately.</item>
/// <item>Unreachable members are proposed when their set has been stable and a majority of the voters has responded
/// since, because the nodes behind a partition are not all missed at the same time. The leader acts first, then the
/// voters one after the other, then the brokers.</item>
/// <item>A member that only other nodes miss is left to them.</item>
/// </list>
/// A side without the majority downs no member, and keeps running. The caller supplies the view and the time.
/// </summary>
/// <param name="voters">The addresses of the voters.</param>
/// <param name="stableAfter">How long those that are not heard must have been the same.</param>
public sealed class PromptDowning(IEnumerable<Address> voters, TimeSpan stableAfter)
{
    /// <summary>Between questions to a voter that has not answered, in turns.</summary>
    private const double ShortestPause = 0.25;
    private const double LongestPause = 5;
    private const int MaxTurns = 5;

    /// <summary>Longer than the interval at which a waiting voter contacts the members.</summary>
    private static readonly TimeSpan JoinerValidity = TimeSpan.FromSeconds(3);

    /// <summary>After a partition, connections recover at different times within the timeout of a connection attempt.</summary>
    private static readonly TimeSpan MaxRecoveryGrace = TimeSpan.FromSeconds(3);

    private readonly HashSet<UniqueAddress> ended = [];
    private readonly Dictionary<Address, TimeSpan> answered = [];
    private readonly Dictionary<Address, TimeSpan> joiners = [];
    private ImmutableArray<Address> voters = Sorted(voters);
    private ImmutableHashSet<UniqueAddress> silent = [];
    private TimeSpan silentSince;
    private TimeSpan askAgainAt;
    private TimeSpan? partitionedSince;
    private TimeSpan graceUntil;

    /// <summary>Whether time alone may change the decision.</summary>
    public bool IsWaiting => ended.Count > 0 || !silent.IsEmpty;

    internal ImmutableArray<Address> Voters { get => voters; set => voters = Sorted(value); }

    /// <summary>Records that a node runs and waits to join. A voter then counts toward the majority.</summary>
    internal void OnJoinerSeen(Address node, TimeSpan now)
    {
        if (voters.Contains(node))
        {
            joiners[node] = answered[node] = now;
        }
    }

    /// <summary>A voter has answered.</summary>
    public void HasAnswered(Address voter, TimeSpan now) => answered[voter] = now;

    /// <summary>A member's process has ended.</summary>
    public void HasEnded(UniqueAddress member) => ended.Add(member);

    public bool IsKnownToHaveEnded(UniqueAddress member) => ended.Contains(member);

    /// <summary>The members to down now; the same ones again as long as the view has them.</summary>
    /// <param name="now">Since any moment that stays the same.</param>
    public ImmutableArray<UniqueAddress> Decide(MembershipView view, TimeSpan now)
    {
        ended.IntersectWith(view.Members);
        var unheard = view.Unreachable.Intersect(view.Members).Except(ended);
        if (!unheard.SetEquals(silent))
        {
            silent = unheard;
            silentSince = askAgainAt = now;
        }

        var missed = silent.Except(view.StillHeard);
        HashSet<Address> reached =
        [
            .. view.Members.Except(ended).Except(missed).Select(static member => member.Address),
            .. joiners.Where(joiner => now - joiner.Value < JoinerValidity).Select(static joiner => joiner.Key),
        ];
        if (!IsMajority(reached))
        {
            partitionedSince = missed.IsEmpty ? null : partitionedSince ?? now;
            return [];
        }

        if (now - partitionedSince is { } lasted)
        {
            (graceUntil, partitionedSince) = (now + (lasted < MaxRecoveryGrace ? lasted : MaxRecoveryGrace), null);
        }

        var isSure = now >= graceUntil && now - silentSince >= PatienceOf(view)
            && IsMajority(reached.Where(address => address == view.Self || HasAnsweredSince(address)));
        return [.. ended, .. isSure ? missed : []];
    }

    /// <summary>
    /// The voters to ask now, after <see cref="Decide"/>: those whose answers count and are missing, once this node's turn has begun, and again after longer and longer pauses.
    /// Members fall silent when machines are overloaded, and questions of all to all would keep them so.
    /// </summary>
    public ImmutableArray<Address> Ask(MembershipView view, TimeSpan now)
    {
        var sinceTurn = now - silentSince - (PatienceOf(view) - stableAfter);
        var missed = silent.Except(view.StillHeard);
        if (missed.IsEmpty || sinceTurn < TimeSpan.Zero || now < askAgainAt)
        {
            return [];
        }

        askAgainAt = now + (stableAfter * Math.Clamp(sinceTurn / stableAfter, ShortestPause, LongestPause));
        return [.. voters.Where(voter => voter != view.Self && !HasAnsweredSince(voter) && missed.All(member => member.Address != voter))];
    }

    private static ImmutableArray<Address> Sorted(IEnumerable<Address> nodes) => [.. nodes.Distinct().Order(Member.AddressOrdering)];

    private bool HasAnsweredSince(Address address) => answered.TryGetValue(address, out var at) && at >= silentSince;

    private bool IsMajority(IEnumerable<Address> reached) => 2 * reached.Count(voters.Contains) > voters.Length;

    /// <summary>A turn is longer than news of the one before take.</summary>
    private TimeSpan PatienceOf(MembershipView view)
    {
        if (view.IsLeader)
        {
            return stableAfter;
        }

        var turn = voters.IndexOf(view.Self);
        return Math.Min((turn < 0 ? voters.Length : turn) + 1, MaxTurns) * stableAfter;
    }
}
