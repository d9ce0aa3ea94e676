using System.Globalization;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Node.Figures;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Node;

/// <summary>Collects the settings of all nodes, including the controllers and workers that clients cannot reach.</summary>
internal sealed class SettingsService
{
    /// <summary>The name of the actor that responds to other nodes. Release 1.0.0 has none, so a query to it times out.</summary>
    public const string ActorName = "settings";

    private readonly ActorSystem system;
    private readonly BrokerOptions options;
    private readonly ClusterState cluster;

    public SettingsService(ActorSystem system, BrokerOptions options, ClusterState cluster, SettingsReporter reporter)
    {
        this.system = system;
        this.options = options;
        this.cluster = cluster;
        var self = options.Node.Id;
        Peers = new NodePeers(
            system, self, Nodes, AddressOf, _ => Task.Run(() => new NodeAnswer(self.Value) { Settings = reporter.Report() }))
        {
            ActorName = ActorName,
            Timeout = TimeSpan.FromSeconds(4),
        };
    }

    public NodePeers Peers { get; }

    private IReadOnlyList<VoterOptions> Voters => ClusterVoters.Of(system).Current ?? options.Cluster.Voters;

    /// <summary>Returns the value of an entry that starts with <see cref="NodeSettingsReport.EntryName"/>.</summary>
    public async Task<string> DescribeAsync(string entry)
    {
        var nodes = Nodes().Where(node => entry == NodeSettingsReport.EntryName
            || entry == string.Create(CultureInfo.InvariantCulture, $"{NodeSettingsReport.EntryName}.{node.Value}"));
        var reports = await Task.WhenAll(nodes.Select(async node =>
            (await Peers.AskAsync(node, new NodeQuestion()).ConfigureAwait(false))?.Settings
                ?? new(node.Value, null))).ConfigureAwait(false);
        return NodeSettingsReport.Format(reports);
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
