using ActorBroker.Model.Options;
using ActorBroker.Model.Services;

namespace ActorBroker.Http;

/// <summary>The node, as the HTTP host sees it. Implementations are thread-safe.</summary>
internal interface IServiceNode
{
    BrokerOptions Options { get; }

    /// <summary>Gets the client listener whose authentication settings apply to HTTP callers.</summary>
    ListenerOptions ClientListener { get; }

    string ClusterId { get; }

    /// <summary>Gets the clock of the node's services.</summary>
    TimeProvider Time { get; }

    /// <summary>Gets whether the node serves clients, and a description of its state.</summary>
    (bool IsReady, string Text) Health { get; }

    /// <summary>Gets the ids of the unfenced brokers in ascending order.</summary>
    IReadOnlyList<int> LiveBrokers { get; }

    /// <summary>Gets the in-process transport; null until the node has opened its logs.</summary>
    INodeGateway? Gateway { get; }

    /// <summary>Gets the ids of the cluster's members that have the worker role, in ascending order.</summary>
    IReadOnlyList<int> LiveWorkers => [Options.Node.Id.Value];

    /// <summary>Returns whether a broker or worker can respond to a forwarded request.</summary>
    bool IsLive(int nodeId) => LiveBrokers.Contains(nodeId);

    /// <summary>Joins the workers of one kind. On a node without the worker role, the group runs nothing.</summary>
    IWorkGroup JoinWorkers(WorkKind kind) => new LocalWorkGroup(kind);
}
