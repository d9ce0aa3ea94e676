using System.Collections.Immutable;
using Akka.Actor;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>What a voter knows of the members.</summary>
/// <param name="Members">The members that are not down, most senior first. Empty while the voter waits to join.</param>
/// <param name="Missed">The members that the voter's own failure detector misses.</param>
internal sealed record VoterView(
    Incarnation Self, List<Incarnation> Members, ImmutableArray<Address> Missed, Func<Address, bool> IsMonitored);

/// <summary>
/// Decides one voter's vote on a <see cref="DowningRequest"/>. It collects which members the nodes involved miss, and lets
/// <see cref="BrokenLinks"/> decide. The caller supplies the time, and sends the pings.
/// </summary>
internal sealed class DowningVoter
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromMilliseconds(750);

    /// <summary>Lets the failure detector decide first, but keeps a much slower one from blocking a failover.</summary>
    private static readonly TimeSpan MonitoredPingTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Longer than the interval at which a request is repeated, and than a round trip.</summary>
    private static readonly TimeSpan EvidenceValidity = TimeSpan.FromSeconds(1);

    private readonly PeerPings pings = new(RefreshInterval);
    private readonly Dictionary<Address, (LinkEvidence<Address> Evidence, TimeSpan At)> reports = [];

    public void OnReport(Address node, ImmutableArray<Address> missed, TimeSpan now)
    {
        pings.OnResponse(node, now);
        reports[node] = (new(IsReachable: true, missed), now);
    }

    /// <summary>Records that a node's address refuses connections.</summary>
    public void OnRefused(Address node, TimeSpan now) => reports[node] = (LinkEvidence<Address>.Unreachable, now);

    /// <summary>Returns null while evidence is missing. The accuser repeats its request.</summary>
    /// <param name="due">Receives the nodes to ping, each with whether it has responded recently.</param>
    public bool? Vote(Address accuser, DowningRequest request, VoterView view, TimeSpan now, List<(Address Node, bool HasResponded)> due)
    {
        var subject = request.Subject.Address;
        if (request.Subject == view.Self || IsExcluded(new(accuser, request.SenderUid)))
        {
            return false;
        }

        if (IsExcluded(request.Subject) || subject == view.Self.Address)
        {
            return true;
        }

        // A voter that waits to join knows no members, but the request says which of its two nodes is the senior one.
        var (senior, junior) = request.IsSenior ? (accuser, subject) : (subject, accuser);
        return request.IsHearsay
            ? BrokenLinks.GivesWay(subject, subject, Look, RankOf)
            : BrokenLinks.GivesWay(subject, accuser, Look, node => Math.Max(RankOf(node), node == junior ? RankOf(senior) + 1 : 0));

        bool IsExcluded(Incarnation node) => view.Members is not [] && !view.Members.Contains(node);

        int RankOf(Address node) => Math.Max(0, view.Members.FindIndex(member => member.Address == node));

        LinkEvidence<Address>? Look(Address node)
        {
            if (node == view.Self.Address)
            {
                return new(IsReachable: true, view.Missed);
            }

            if (view.Missed.Contains(node))
            {
                return LinkEvidence<Address>.Unreachable;
            }

            var known = reports.TryGetValue(node, out var report) && now - report.At < EvidenceValidity ? report.Evidence : null;
            if (pings.TryPing(node, now))
            {
                due.Add((node, known is { IsReachable: true }));
            }

            // A denial can make the accuser leave, so it needs proof. The failure detector may just be slower than the accuser's.
            var timeout = view.IsMonitored(node) ? MonitoredPingTimeout : PingTimeout;
            return known ?? (pings.UnresponsiveFor(node) >= timeout ? LinkEvidence<Address>.Unreachable : null);
        }
    }
}
