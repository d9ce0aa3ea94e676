using System.Collections.Immutable;
using ActorBroker.Membership.Bootstrap;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Downing;

/// <summary>
/// Keeps a ballot open for each member that <see cref="PromptDowning"/> proposes, and applies the <see cref="RemovalRule"/> to its result.
/// The caller supplies the view and the time, and sends the messages.
/// </summary>
internal sealed class DowningProposer(PromptDowning downing, RemovalRule rule)
{
    private readonly Dictionary<UniqueAddress, DowningBallot> ballots = [];

    /// <summary>The members whose removal has been decided, but is not in the view yet.</summary>
    private readonly HashSet<UniqueAddress> downed = [];

    /// <summary>Since when other nodes have missed the members that this node still hears.</summary>
    private Dictionary<UniqueAddress, TimeSpan> missedByOthers = [];

    /// <summary>Gets the members about which to ask a voter that has responded to a ping.</summary>
    public IEnumerable<UniqueAddress> Subjects => ballots.Keys;

    /// <summary>Returns whether this node proposes a member only because other nodes miss it.</summary>
    public bool IsHearsay(UniqueAddress member) => missedByOthers.ContainsKey(member);

    public void SetVoters(ImmutableArray<Address> voters)
    {
        downing.Voters = voters;
        ballots.Clear();
    }

    public void OnVote(Address voter, DowningResponse vote, TimeSpan now) =>
        ballots.FirstOrDefault(ballot => ballot.Key == vote.Subject).Value?.Record(voter, vote.IsGranted, now);

    /// <param name="silenceOf">Returns the time since this node last heard from a member.</param>
    /// <param name="react">Is called for each proposed member.</param>
    /// <returns>The voters to ping.</returns>
    public ImmutableArray<Address> Step(
        MembershipView view, Func<Address, TimeSpan> silenceOf, TimeSpan now, Action<UniqueAddress, Reaction> react)
    {
        downed.IntersectWith(view.Members);
        List<UniqueAddress> proposed = [.. downing.Decide(view, now).Union(FindUnresolved(view, now)).Except(downed)];

        // A missed member's ballot stays open while another member's flapping interrupts the proposals.
        var missed = view.Unreachable.Intersect(view.Members).Except(view.StillHeard).Except(downed);
        var isPollDue = false;
        foreach (var member in proposed.Union(ballots.Keys).ToList())
        {
            var isProposed = proposed.Contains(member);
            if (!isProposed && !missed.Contains(member))
            {
                ballots.Remove(member);
                continue;
            }

            if (IsHearsay(member) && downed.Count > 0)
            {
                // Without first-hand evidence, the ballots against both ends of a cut can pass. Remove only one of them.
                ballots.Remove(member);
                continue;
            }

            var ballot = ballots.GetValueOrDefault(member) ?? (ballots[member] = new(downing.Voters, view.Self, now));
            var silence = missedByOthers.TryGetValue(member, out var since) ? now - since : silenceOf(member.Address);
            var reaction = rule.Decide(ballot, downing.IsKnownToHaveEnded(member) ? null : silence, now);
            if (isProposed && !(IsHearsay(member) && reaction == Reaction.Leave))
            {
                react(member, reaction);
            }

            if (isProposed && reaction == Reaction.Remove)
            {
                downed.Add(member);
                foreach (var other in ballots.Keys.Where(IsHearsay).ToList())
                {
                    ballots.Remove(other);
                }
            }
            else
            {
                isPollDue |= ballot.TryPoll(now);
            }
        }

        return isPollDue ? downing.Voters.Remove(view.Self) : downing.Ask(view, now);
    }

    /// <summary>
    /// Returns the members that others have missed for longer than a removal takes. Neither end of such a cut reaches a majority, so the
    /// leader has the voters judge it. A single voter's own vote would be no evidence.
    /// </summary>
    private IEnumerable<UniqueAddress> FindUnresolved(MembershipView view, TimeSpan now)
    {
        var heard = view.StillHeard.Intersect(view.Members).Where(member => member.Address != view.Self);
        missedByOthers = heard.ToDictionary(static member => member, member => missedByOthers.GetValueOrDefault(member, now));
        var timeout = rule.RemovalTimeout + (3 * rule.DenialTimeout);
        return view.IsLeader && downing.Voters.Length > 1
            ? missedByOthers.Keys.Where(member => now - missedByOthers[member] > timeout)
            : [];
    }
}
