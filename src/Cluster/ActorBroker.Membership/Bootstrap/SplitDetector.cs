using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>The voters, and the members that a node reaches.</summary>
internal sealed record VoterContact(List<Address> Voters, HashSet<Address> Reached)
{
    public bool IsMinority => Voters.Count(Reached.Contains) <= Voters.Count / 2;

    /// <summary>Gets whether the node is in the half that stays if the voters are split evenly.</summary>
    public bool IsHalfWithFirst =>
        2 * Voters.Count(Reached.Contains) == Voters.Count && Reached.Contains(Voters.Min(Member.AddressOrdering)!);
}

/// <summary>
/// Decides when a member without a majority leaves, to restart and rejoin. That takes evidence that a voter runs without it: the voter is
/// in another cluster, one of the two has quarantined the other, or it cannot join because of this node. The caller supplies the time.
/// </summary>
/// <param name="timeout">Longer than a voter takes to respond.</param>
internal sealed class SplitDetector(Address self, TimeSpan timeout)
{
    /// <summary>How long a voter's refusal counts. The voter repeats it at each attempt to reach it.</summary>
    private static readonly TimeSpan EvidenceValidity = TimeSpan.FromSeconds(10);

    private readonly Dictionary<Address, (TimeSpan First, TimeSpan Last)> evidence = [];
    private readonly Dictionary<Address, TimeSpan> quarantinedBy = [];
    private readonly Dictionary<Address, TimeSpan> joiners = [];
    private readonly Dictionary<Address, TimeSpan> blockedJoiners = [];
    private TimeSpan? obstructingSince;

    /// <summary>The nodes that have responded since a voter quarantined this node; null while no check is in progress.</summary>
    private (TimeSpan Since, HashSet<Address> Responders)? check;

    /// <summary>Returns whether the caller must keep pinging the voters.</summary>
    public bool NeedsPings(VoterContact contact) => check is not null || contact.IsMinority;

    /// <summary>Handles a response from a member of any cluster, and returns whether to leave.</summary>
    /// <param name="isListed">Whether this node's cluster has a member at that address, which then is an earlier incarnation.</param>
    public bool OnMemberResponded(Address node, bool isListed, VoterContact contact, TimeSpan now)
    {
        check?.Responders.Add(node);
        return contact.IsMinority && !contact.Reached.Contains(node) && (!isListed || HasLasted(node, now));
    }

    /// <summary>Handles a node's notice that it has quarantined this node, and returns whether too few voters still accept it.</summary>
    public bool OnQuarantinedBy(Address node, VoterContact contact, TimeSpan now)
    {
        quarantinedBy[node] = now;
        check ??= contact.Voters.Contains(node) ? (now, [self]) : null;
        var accepting = contact.Reached.Where(other => !quarantinedBy.TryGetValue(other, out var at) || now - at > EvidenceValidity);
        return (contact with { Reached = [.. accepting] }).IsMinority;
    }

    /// <summary>Returns whether to leave because a quarantined voter still runs. After a mutual quarantine, neither is notified.</summary>
    public bool OnQuarantinedVoterSeen(Address voter, VoterContact contact, TimeSpan now) =>
        contact.IsMinority && !contact.IsHalfWithFirst && HasLasted(voter, now);

    /// <summary>Returns whether no majority has responded since a quarantine. The other voters' notices may have been lost.</summary>
    public bool OnTick(VoterContact contact, TimeSpan now)
    {
        if (!contact.IsMinority)
        {
            evidence.Clear();
        }

        check = check is { } open && (contact with { Reached = open.Responders }).IsMinority ? open : null;
        return now - check?.Since >= timeout;
    }

    /// <summary>Records a response from a node that waits to join. Its journal already takes part in the quorum.</summary>
    public void OnJoinerResponded(Address node, TimeSpan now) => joiners[node] = now;

    /// <summary>Records that a node waits to join because it cannot reach this node.</summary>
    public void OnJoinerBlocked(Address node, TimeSpan now) => blockedJoiners[node] = now;

    /// <summary>Returns whether this node lacks a majority only because waiting voters cannot reach it. It cannot lead them.</summary>
    public bool IsObstructing(VoterContact contact, TimeSpan now)
    {
        var usable = With(contact, joiners);
        obstructingSince = usable.IsMinority && !With(usable, blockedJoiners).IsMinority ? obstructingSince ?? now : null;
        return now - obstructingSince >= timeout;

        VoterContact With(VoterContact known, Dictionary<Address, TimeSpan> seen) =>
            known with { Reached = [.. known.Reached, .. seen.Keys.Where(node => now - seen[node] < timeout)] };
    }

    private bool HasLasted(Address voter, TimeSpan now)
    {
        var first = evidence.TryGetValue(voter, out var seen) && now - seen.Last <= EvidenceValidity ? seen.First : now;
        evidence[voter] = (first, now);
        return now - first >= timeout;
    }
}
