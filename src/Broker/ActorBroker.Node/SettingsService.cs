using System.Globalization;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Node.Figures;
using ActorBroker.Server;
using ActorBroker.Server.Network;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Node;

/// <summary>Collects the settings and reports of all nodes, including the controllers and workers that clients cannot reach.</summary>
internal sealed class SettingsService
{
    /// <summary>The name of the actor that responds to other nodes. Release 1.0.0 has none, so a query to it times out.</summary>
    public const string ActorName = "settings";

    /// <summary>Shorter than the timeout for settings, because <c>doctor</c> must not wait long for a node that is frozen.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(3);

    private readonly ActorSystem system;
    private readonly BrokerOptions options;
    private readonly ClusterState cluster;
    private readonly SelfReporter reporter;

    public SettingsService(ActorSystem system, BrokerOptions options, ClusterState cluster, SelfReporter reporter)
    {
        this.system = system;
        this.options = options;
        this.cluster = cluster;
        this.reporter = reporter;
        var self = options.Node.Id;
        Peers = new NodePeers(
            system, self, Nodes, AddressOf, query => Task.Run(() => query.Report
                ? new NodeAnswer(self.Value) { Report = reporter.Report() }
                : new NodeAnswer(self.Value) { Settings = reporter.Settings!.Report() }))
        {
            ActorName = ActorName,
            Timeout = TimeSpan.FromSeconds(4),
        };
        reporter.ListAbsentNodes = ListAbsentNodes;
    }

    public NodePeers Peers { get; }

    private IReadOnlyList<VoterOptions> Voters => ClusterVoters.Of(system).Current ?? options.Cluster.Voters;

    /// <summary>Adds a broker to this node's report, and lets its clients request the settings and reports.</summary>
    public void Attach(Broker broker, ListenerHost host)
    {
        reporter.Server = new(broker, host);
        broker.Report = reporter.Report;
        broker.DescribeNodeSettings = DescribeAsync;
    }

    /// <summary>Returns the value of an entry with the nodes' settings or reports.</summary>
    private async Task<string> DescribeAsync(string entry)
    {
        if (entry == SelfReport.ClusterEntryName)
        {
            return SelfReport.Format(await Task.WhenAll(Nodes().Select(RequestReportAsync)).ConfigureAwait(false));
        }

        var nodes = Nodes().Where(node => entry == NodeSettingsReport.EntryName
            || entry == string.Create(CultureInfo.InvariantCulture, $"{NodeSettingsReport.EntryName}.{node.Value}"));
        var reports = await Task.WhenAll(nodes.Select(async node =>
            (await Peers.AskAsync(node, new NodeQuestion()).ConfigureAwait(false))?.Settings
                ?? new(node.Value, null))).ConfigureAwait(false);
        return NodeSettingsReport.Format(reports);
    }

    private async Task<SelfReport> RequestReportAsync(NodeId node)
    {
        var request = Peers.AskAsync(node, new NodeQuestion { Report = true });
        await ((Task)request).WaitAsync(ReportTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (request.IsCompletedSuccessfully ? request.Result?.Report : null) ?? new SelfReport(node.Value);
    }

    private IEnumerable<(NodeId Node, HostPort Address)> ListAbsentNodes()
    {
        var members = Members();
        var brokers = from broker in cluster.Image.Brokers.Values
                      from endpoint in broker.Endpoints
                      where endpoint.Listener == InternalListeners.Cluster
                      select (Node: broker.Id, Address: new HostPort(endpoint.Host, endpoint.Port));
        return brokers.Concat(Voters.Select(static voter => (Node: voter.Id, voter.Address)))
            .Where(node => !members.Exists(member => member.Node == node.Node));
    }

    private IEnumerable<NodeId> Nodes() => Members().Select(static member => member.Node)
        .Concat(cluster.Image.Brokers.Keys)
        .Concat(options.Node.UsesBootstrapServers ? [] : Voters.Select(static voter => voter.Id))
        .Append(options.Node.Id).Where(static node => node != NodeId.None).Distinct().Order();

    private Address? AddressOf(NodeId node) => Members().LastOrDefault(member => member.Node == node).Address;

    /// <summary>A standalone node must not load Akka.Cluster.</summary>
    private List<(NodeId Node, Address Address)> Members() => options.Cluster.IsClustered ? ClusterMembers() : [];

    private List<(NodeId Node, Address Address)> ClusterMembers() =>
        [.. Cluster.Get(system).State.Members.Select(static member => (MemberNode.NodeOf(member), member.Address))];
}
