using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Node.Status;
using ActorBroker.Server.Network;
using ActorBroker.WebConsole;

namespace ActorBroker.Services;

/// <summary>Tells the console what only the node knows.</summary>
/// <param name="find">The node, once it has opened its logs.</param>
internal sealed class ConsoleNode(BrokerOptions options, Func<BrokerNode?> find) : IConsoleNode
{
    private volatile Reached? reached;

    public int NodeId => options.Node.Id.Value;

    public string ClusterId => Started?.ClusterId ?? "";

    public string Version => BrokerVersion.Text;

    /// <summary>The node has none while it starts anew, after the others took it for dead.</summary>
    public ConsoleAccess? Access
    {
        get
        {
            var listeners = Started?.Listeners ?? [];
            if (reached?.Listeners != listeners)
            {
                reached = new Reached(listeners, ConsoleListener.AccessOf(options, listeners));
            }

            return reached?.Access;
        }
    }

    public (bool IsReady, string Text) Health => ServiceNode.HealthOf(Started);

    public string? AuditTopic => Started?.Image is { } image ? Metadata.ClusterDefaults.AuditTopic(options, image) : options.Audit.Topic;

    public IReadOnlyList<KnownNode> Nodes => Started is { Image: { } image, Voters: var voters }
        ? [.. ConsoleNodes.Of(image, voters).Where(known => KnowsVoterIds || image.Brokers.ContainsKey(new(known.Id)))]
        : [];

    private bool KnowsVoterIds => !options.Node.UsesBootstrapServers || options.Node.Roles.HasFlag(NodeRoles.Controller);

    public Task<IReadOnlyList<NodeAnswer>> AskNodesAsync(NodeQuestion question, int? node = null) =>
        Started is { } self ? self.AskNodesAsync(question, node) : Task.FromResult<IReadOnlyList<NodeAnswer>>([]);

    public bool MayDescribe(string? principal, AclResourceType type, string name = "") => Started?.Allows(principal, Metadata.AclOperation.Describe, type switch
    {
        AclResourceType.Topic => (Metadata.ResourceType.Topic, name),
        AclResourceType.Group => (Metadata.ResourceType.Group, name),
        _ => null,
    }) == true;

    public Task<(string Id, string Password)?> MakeTokenAsync(string principal, long lifetimeMs) =>
        Started is { } self ? self.MakeTokenAsync(principal, lifetimeMs) : Task.FromResult<(string Id, string Password)?>(null);

    public (RightAnswer? Answer, string? Problem) Explain(string principal, string? host, string operation, string resourceType, string? resourceName) =>
        Started?.ExplainRight(new RightQuestion(principal, host, operation, resourceType, resourceName)) is not { } report ? (null, "the node is not ready yet")
        : report.Problem is { } problem ? (null, problem)
        : (new RightAnswer(report.IsAllowed, report.Reason, report.Rule is { } rule ? ConsoleNodes.Of(rule) : null, report.Command), null);

    public async Task<GroupStory?> TellGroupAsync(string group, int coordinator, CancellationToken cancellation)
    {
        var answers = await AskNodesAsync(new NodeQuestion { Group = group }, coordinator).WaitAsync(cancellation).ConfigureAwait(false);
        return answers is [{ GroupReport: { } told }] && JsonSerializer.Deserialize(told, NodeReportJson.Default.GroupReport) is { Problem: null } report
            ? GroupStories.Of(report, Started!.Clocks.Policy.GetUtcNow())
            : null;
    }

    private BrokerNode? Started => find();

    private sealed record Reached(IReadOnlyList<BoundListener> Listeners, ConsoleAccess? Access);
}
