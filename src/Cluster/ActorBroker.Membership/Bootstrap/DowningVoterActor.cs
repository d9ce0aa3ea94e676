using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>
/// Casts this node's vote on a <see cref="DowningRequest"/>. It asks the nodes involved which members they miss, and lets
/// <see cref="BrokenLinks"/> decide. A voter that waits to join votes too, which lets the survivors of a lost majority remove the dead
/// members.
/// </summary>
internal sealed class DowningVoterActor : HandlerActor
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromMilliseconds(750);

    /// <summary>Lets the failure detector decide first, but keeps a much slower one from blocking a failover.</summary>
    private static readonly TimeSpan MonitoredPingTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Longer than the interval at which a request is repeated, and than a round trip.</summary>
    private static readonly TimeSpan EvidenceValidity = TimeSpan.FromSeconds(1);

    private readonly AkkaCluster cluster = AkkaCluster.Get(Context.System);
    private readonly TimeSpan? probeLimit = AddressProbe.LimitOf(Context.System);
    private readonly PeerPings pings = new(RefreshInterval);
    private readonly Dictionary<Address, (LinkEvidence<Address> Evidence, TimeSpan At)> reports = [];
    private readonly NodeId self;
    private readonly TimeProvider time;
    private readonly long startedAt;

    public DowningVoterActor(NodeId self, TimeProvider time)
    {
        this.self = self;
        this.time = time;
        startedAt = time.GetTimestamp();
        Receive<DowningRequest>(OnRequest);
        Receive<BootstrapAnswer>(OnAnswer);
        Receive<LinkReport>(report => OnReport(report.Missed));
        Receive<Probed>(OnProbed);
    }

    private TimeSpan Now => time.GetElapsedTime(startedAt);

    /// <summary>Returns the members that this node's own failure detector misses.</summary>
    public static IEnumerable<Address> FindMissed(AkkaCluster cluster) => cluster.State.Members
        .Where(member => member.Status != MemberStatus.Down && !cluster.FailureDetector.IsAvailable(member.Address))
        .Select(static member => member.Address);

    private void OnRequest(DowningRequest request)
    {
        if (Vote(request) is { } isGranted)
        {
            Sender.Tell(new DowningResponse(request.Subject, isGranted), Self);
        }
    }

    private void OnAnswer(BootstrapAnswer answer)
    {
        // A response from outside the cluster comes from the node's next incarnation.
        if (answer is { IsMember: true, ReportsLinks: true })
        {
            Sender.Tell(new LinkQuery(), Self);
        }
        else if (answer.IsMember)
        {
            OnReport([]);
        }
    }

    private void OnReport(ImmutableArray<Address> missed)
    {
        pings.OnResponse(Sender.Path.Address, Now);
        reports[Sender.Path.Address] = (new(IsReachable: true, missed), Now);
    }

    private void OnProbed(Probed probe)
    {
        if (probe.State == AddressState.Refuses)
        {
            reports[probe.Node] = (LinkEvidence<Address>.Unreachable, Now);
        }
    }

    /// <summary>Returns null while a ping is in flight. The sender repeats its request.</summary>
    private bool? Vote(DowningRequest request)
    {
        var members = cluster.State.Members.Where(static member => member.Status != MemberStatus.Down).ToList();
        var (accuser, subject) = (Sender.Path.Address, request.Subject.Address);
        if (request.Subject.Equals(cluster.SelfUniqueAddress) || IsExcluded(new UniqueAddress(accuser, request.SenderUid)))
        {
            return false;
        }

        // A voter that waits to join knows no members, but the request says which of its two nodes is the senior one.
        var (senior, junior) = request.IsSenior ? (accuser, subject) : (subject, accuser);
        var ranks = members.DistinctBy(static member => member.Address)
            .ToDictionary(static member => member.Address, member => members.Count(other => other.IsSeniorTo(member)));
        ranks[junior] = Math.Max(ranks.GetValueOrDefault(junior), ranks.GetValueOrDefault(senior) + 1);
        return IsExcluded(request.Subject) || subject == cluster.SelfAddress
            ? true
            : BrokenLinks.GivesWay(subject, accuser, Look, node => ranks.GetValueOrDefault(node));

        bool IsExcluded(UniqueAddress node) => members is not [] && !members.Exists(member => member.UniqueAddress.Equals(node));
    }

    private LinkEvidence<Address>? Look(Address node)
    {
        if (node == cluster.SelfAddress)
        {
            return new(IsReachable: true, [.. FindMissed(cluster)]);
        }

        if (!cluster.FailureDetector.IsAvailable(node))
        {
            return LinkEvidence<Address>.Unreachable;
        }

        var known = reports.TryGetValue(node, out var report) && Now - report.At < EvidenceValidity ? report.Evidence : null;
        if (pings.TryPing(node, Now))
        {
            BootstrapActor.At(Context, node).Tell(new BootstrapQuestion(self, cluster.SelfUniqueAddress.Uid), Self);
            if (known is not { IsReachable: true } && probeLimit is { } limit)
            {
                // This node may have had no connection that an exit could break.
                AddressProbe.LookAsync(node, limit)
                    .PipeTo(Self, success: state => new Probed(node, state), failure: _ => new Probed(node, AddressState.Silent));
            }
        }

        // A denial can make the sender leave, so it needs proof. The failure detector may just be slower than the sender's.
        var timeout = cluster.FailureDetector.IsMonitoring(node) ? MonitoredPingTimeout : PingTimeout;
        return known ?? (pings.UnresponsiveFor(node) >= timeout ? LinkEvidence<Address>.Unreachable : null);
    }

    private sealed record Probed(Address Node, AddressState State);
}
