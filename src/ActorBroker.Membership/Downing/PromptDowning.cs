using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Downing;

/// <summary>What a node knows of the members at some moment.</summary>
/// <param name="Members">Those that are neither down nor removed, this node included.</param>
/// <param name="Unreachable">Those of them that somebody does not hear.</param>
/// <param name="StillHeard">Those of the unreachable that this node watches, and hears.</param>
/// <param name="Self">This node.</param>
/// <param name="IsLeader">Whether this node is the first of those that it reaches.</param>
public sealed record MembershipView(
    ImmutableHashSet<UniqueAddress> Members, ImmutableHashSet<UniqueAddress> Unreachable, ImmutableHashSet<UniqueAddress> StillHeard, Address Self, bool IsLeader);

/// <summary>
/// Whom to down without waiting for Akka.NET's split brain resolver. A node downs others only while it reaches a majority of the voters of the metadata quorum: all voters,
/// not only those that are members, so that the others cannot have one too. Then
/// <list type="bullet">
/// <item>members whose process has ended are downed at once;</item>
/// <item>members that are not heard are downed when they have been the same ones for a while, and a majority of the voters has answered since: in a cut network some of
/// those behind the cut are missed earlier than others. The resolver would decide the same, but it looks only once a second. The leader is the first to act; where it has no
/// majority itself, since two others do not hear each other, the voters act in turn, so that one of the two stays;</item>
/// <item>a member that this node still hears is not downed by it: the trouble may be with the one who misses it.</item>
/// </list>
/// A side without the majority downs nobody here: the resolver decides what becomes of it. Pure: what is seen and the time are given.
/// </summary>
/// <param name="voters">The addresses of the voters.</param>
/// <param name="stableAfter">How long those that are not heard must have been the same.</param>
public sealed class PromptDowning(IEnumerable<Address> voters, TimeSpan stableAfter)
{
    /// <summary>Between questions to a voter that has not answered, in turns.</summary>
    private const double ShortestPause = 0.25;
    private const double LongestPause = 5;

    private readonly ImmutableArray<Address> voters = [.. voters.Distinct().Order(Member.AddressOrdering)];
    private readonly HashSet<UniqueAddress> ended = [];
    private readonly Dictionary<Address, TimeSpan> answered = [];
    private ImmutableHashSet<UniqueAddress> silent = [];
    private TimeSpan silentSince;
    private TimeSpan askAgainAt;

    /// <summary>Whether time alone may change the decision.</summary>
    public bool IsWaiting => ended.Count > 0 || !silent.IsEmpty;

    /// <summary>A voter that is a member has answered.</summary>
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

        ImmutableArray<Address> reached = [.. view.Members.Except(ended).Except(silent).Select(static member => member.Address)];
        if (!IsMajority(reached))
        {
            return [];
        }

        var isSure = now - silentSince >= PatienceOf(view) && IsMajority(reached.Where(address => address == view.Self || HasAnsweredSince(address)));
        return [.. ended, .. isSure ? silent.Except(view.StillHeard) : []];
    }

    /// <summary>
    /// The voters to ask now, after <see cref="Decide"/>: those whose answers count and are missing, once this node's turn has begun, and again after longer and longer pauses.
    /// Members fall silent when machines are overloaded, and questions of all to all would keep them so.
    /// </summary>
    public ImmutableArray<Address> Ask(MembershipView view, TimeSpan now)
    {
        var sinceTurn = now - silentSince - (PatienceOf(view) - stableAfter);
        if (silent.IsEmpty || sinceTurn < TimeSpan.Zero || now < askAgainAt)
        {
            return [];
        }

        askAgainAt = now + (stableAfter * Math.Clamp(sinceTurn / stableAfter, ShortestPause, LongestPause));
        return [.. voters.Where(voter => voter != view.Self && !HasAnsweredSince(voter) && silent.All(member => member.Address != voter))];
    }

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
        return turn < 0 ? TimeSpan.MaxValue : (turn + 1) * stableAfter;
    }
}
