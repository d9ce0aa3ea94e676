namespace ActorBroker.Model.Options;

/// <summary>What a node does in its cluster.</summary>
[Flags]
public enum NodeRoles
{
    None = 0,

    /// <summary>It keeps a copy of the metadata journal and may be the controller.</summary>
    Controller = 1,

    /// <summary>It holds partitions and serves clients.</summary>
    Broker = 2,
    All = Controller | Broker,

    /// <summary>It runs connectors' tasks. By default a broker does so too, without this role.</summary>
    Worker = 4,
}

/// <summary>The node's identity and roles.</summary>
public sealed record NodeOptions
{
    /// <summary>The node's id: 0 or greater, and unique in the cluster. A data directory is permanently bound to one node id.</summary>
    [NodeSetting("id", Kind = SettingKind.Integer, Max = int.MaxValue, Kafka = "node.id, broker.id", Note = "1 in its sample configuration",
        IsCustom = true)]
    public NodeId Id { get; init; } = new(1);

    /// <summary>
    /// The cluster id, usually 22 characters of URL-safe base64. null uses the id in the data directory, or generates an id if the
    /// directory is empty. A directory that belongs to another cluster is rejected.
    /// </summary>
    [NodeSetting("cluster-id", Note = "Kafka sets this when storage is formatted")]
    public string? ClusterId { get; init; }

    /// <summary>
    /// The node's roles. A "controller" stores a copy of the metadata journal, can become the active controller and is listed in
    /// cluster.voters. A "broker" hosts partitions and serves clients. A standalone node has both roles. A "worker" runs connectors' tasks.
    /// </summary>
    [NodeSetting("roles", Kind = SettingKind.List, Kafka = "process.roles", Note = "no default", IsCustom = true)]
    public NodeRoles Roles { get; init; } = NodeRoles.All;

    /// <summary>
    /// Whether the broker role implies the worker role. Set it to false in a cluster with dedicated workers, so that connectors cannot take
    /// CPU time or memory from the brokers.
    /// </summary>
    [NodeSetting("broker-is-worker")]
    internal bool BrokerIsWorker { get; init; } = true;

    internal bool IsWorker => Roles.HasFlag(NodeRoles.Worker) || (BrokerIsWorker && Roles.HasFlag(NodeRoles.Broker));

    internal bool IsWorkerWithoutBroker => IsWorker && !Roles.HasFlag(NodeRoles.Broker);

    /// <summary>
    /// Gets whether the voters come from Kafka's controller.quorum.bootstrap.servers, which has no node ids. On a node
    /// that is only a broker, the ids of the voters are then placeholders.
    /// </summary>
    internal bool UsesBootstrapServers { get; init; }

    /// <summary>The name of the node's rack or availability zone; null for none.</summary>
    [NodeSetting("rack", Kafka = "broker.rack")]
    public string? Rack { get; init; }

    /// <summary>
    /// How long a graceful shutdown waits for leadership to move to other brokers, and then for in-flight requests to finish, before it
    /// closes connections. A node does not wait for new leaders if the remaining controllers have no majority, so all nodes can be stopped
    /// together.
    /// </summary>
    [NodeSetting("shutdown-timeout")]
    public int ShutdownTimeoutMs { get; init; } = 30_000;

    /// <summary>Returns whether a text is a valid cluster id. As in Kafka, it need not encode a UUID.</summary>
    internal static bool IsClusterId(string id) =>
        id.Length is > 0 and <= 100 && id.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '=');
}
