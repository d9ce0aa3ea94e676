using ActorBroker.Client;
using ActorBroker.Model.Figures;
using UnsyncedEntry = ActorBroker.Model.Configs.UnsyncedEntry;

namespace ActorBroker.Diagnosis;

/// <summary>Derives findings from the nodes' reports, without further requests.</summary>
internal static class ReportChecks
{
    /// <summary>The same share as in the alert FilesUsedUp.</summary>
    private const double MaxFileShare = 0.85;

    public static IEnumerable<Finding> Of(IReadOnlyList<SelfReport> nodes) =>
    [
        .. CertificateChecks.Of(nodes).Concat(OfPeers(nodes)).Concat(nodes.SelectMany(StorageChecks.Of)).Concat(OfAddresses(nodes))
            .Select(static finding => finding.Rank == FindingRank.Normal ? finding with { Rank = FindingRank.Cause } : finding),
        .. nodes.Where(static node => node.OpenFiles > MaxFileShare * node.MaxOpenFiles && node.MaxOpenFiles > 0).Select(OfFiles),
        .. OfIsolation(nodes),
        .. TieringHealth.Of(nodes),
        .. ServiceChecks.Of(nodes.SelectMany(static node => node.ServiceProblems, static (node, problem) => (node.Node, problem))),
        .. EncryptionChecks.Of([.. nodes.Where(static node => node.Secrets is not null).Select(static node => (node.Node, node.Secrets!))]),
        .. ClientChecks.Of(nodes),
        .. LimitChecks.Of(nodes),
        .. SettingChecks.Of(nodes),
        .. OpenDoorChecks.Of(nodes).Concat(OfFlushMode(nodes)).Select(static finding => finding with { Rank = FindingRank.Advisory }),
    ];

    /// <summary>Returns a finding for each node without a complete report.</summary>
    /// <param name="brokers">The brokers that the cluster lists as alive.</param>
    public static IEnumerable<Finding> OfMissing(ClusterReports reports, IReadOnlyList<BrokerAddress> brokers)
    {
        var frozen = reports.Silent.Where(reports.Unreachable.ContainsKey).ToList();
        if (frozen is not [])
        {
            var (does, it) = frozen is [_] ? ("does", "it") : ("do", "them");
            yield return Finding.Problem(
                $"{Wording.Nodes(frozen, "broker")} {does} not respond to clients or to the other nodes",
                $"Start {it}, or check the machines and their network") with
            {
                Outage = new(OutageKind.Unresponsive, frozen),
            };
        }

        foreach (var broker in brokers.Where(broker => reports.Unreachable.ContainsKey(broker.NodeId) && !frozen.Contains(broker.NodeId)))
        {
            yield return AddressHealth.Unreachable(broker, reports.Unreachable[broker.NodeId]);
        }

        foreach (var node in reports.Silent.Except(frozen).Except(reports.Nodes.Select(static one => one.Node)))
        {
            yield return Finding.Warning(
                $"node {node} belongs to the cluster but did not report its state",
                "Start it, or upgrade it if it runs release 1.0.0. If it is gone permanently, run "
                + $"actorbroker cluster unregister {node}") with
            {
                Outage = new(OutageKind.Unreported, node),
            };
        }

        if (reports.Nodes.Where(static node => node.Version == 0).Select(static node => node.Node).ToList() is [_, ..] earlier)
        {
            yield return Finding.Warning(
                $"the certificates, settings and clients of {Wording.Nodes(earlier, "broker")} were not checked",
                "Apache Kafka and release 1.0.0 do not report them. Upgrade to include them") with
            {
                Rank = FindingRank.Unchecked,
            };
        }
    }

    private static IEnumerable<Finding> OfIsolation(IReadOnlyList<SelfReport> nodes) =>
        from node in nodes
        where node.IsQuorumLost && nodes.Any(static other => other is { HasMetadata: true, IsQuorumLost: false })
        select Finding.Problem(
            $"{node.Role} {node.Node} is running, but is cut off from the other nodes",
            "Check the network and firewalls between them, in both directions. It rejoins automatically") with
        {
            Outage = new(OutageKind.CutOff, node.Node),
        };

    private static IEnumerable<Finding> OfPeers(IReadOnlyList<SelfReport> nodes) =>
        from node in nodes
        from peer in node.RejectedPeers
        group (node.Node, Peer: peer) by peer.Nodes is [] ? peer.Address : Wording.Nodes(peer.Nodes) into same
        let first = same.First()
        let reasons = same.DistinctBy(static one => one.Peer.Reason).Take(2).Select(static one => $"{one.Peer.Reason} (on node {one.Node})")
        select first.Peer.Nodes is []
            ? Finding.Warning(
                $"{Wording.Nodes(same.Select(static one => one.Node))} and the peer at {same.Key} keep failing to connect on the cluster "
                + $"port: {first.Peer.Reason}",
                "If the peer is a node, correct its settings and restart it. Otherwise keep it away from the cluster port")
            : Finding.Problem(
                $"{same.Key} cannot join the cluster, because its connections are rejected: {string.Join("; ", reasons)}",
                "Correct that cookie, certificate or data directory, and restart the node") with
            {
                Outage = new(OutageKind.Rejected, first.Peer.Nodes),
            };

    private static IEnumerable<Finding> OfAddresses(IReadOnlyList<SelfReport> nodes) =>
        from node in nodes
        from fault in node.AddressFaults
        group node.Node by fault into same
        let fault = same.Key
        let brokers = Wording.Nodes(same, "broker")
        select Finding.Warning(
            fault.Error is null
                ? $"several brokers advertise {fault.Address} for listener {fault.Listener}, including {brokers}"
                : $"listener {fault.Listener} of {brokers} advertises {fault.Address}, which is unreachable from the broker "
                    + $"({fault.Error})",
            "Set advertised.listeners on each broker to its own address, as clients reach it. If that is so already, set "
            + "network.check-advertised to false") with
        {
            Broker = same.First(),
            Outage = new(OutageKind.ReportedAddress, [.. same]),
        };

    private static Finding OfFiles(SelfReport node) => Finding.Warning(
        $"node {node.Node} has {node.OpenFiles} open files and sockets, and its limit is {node.MaxOpenFiles}",
        "Raise the limit (ulimit -n, or LimitNOFILE of the service), or find the client that leaks connections") with
    {
        Broker = node.Node,
    };

    /// <summary>Points a cluster that predates the built-in defaults to group commit.</summary>
    private static IEnumerable<Finding> OfFlushMode(IReadOnlyList<SelfReport> nodes) =>
        nodes.Where(static node => node.IsUnsynced).Select(static node => node.Node).ToList() is [_, ..] unsynced
            ? [Finding.Warning($"{UnsyncedEntry.Cause} (nodes: {string.Join(", ", unsynced)})", UnsyncedEntry.Advice)]
            : [];
}
