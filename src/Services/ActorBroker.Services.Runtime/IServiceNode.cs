using System.Collections.ObjectModel;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;

namespace ActorBroker.Services.Runtime;

/// <summary>The node, as its services see it. Implementations are thread-safe.</summary>
internal interface IServiceNode
{
    BrokerOptions Options { get; }

    /// <summary>Gets MQTT's options with the rules that were set at run time.</summary>
    MqttOptions Mqtt => Options.Mqtt;

    /// <summary>Gets the client listener whose authentication settings apply to the services' clients.</summary>
    ListenerOptions ClientListener { get; }

    string ClusterId { get; }

    /// <summary>Gets the budget from which everything that grows with clients or data must be leased.</summary>
    MemoryBudget Memory => MemoryBudget.Unlimited;

    /// <summary>Gets the counts that the services share with Kafka's listeners; null for separate ones.</summary>
    Model.Security.FailedLogins? FailedLogins => null;

    /// <summary>Gets a task that completes when the node serves for the first time, or stops.</summary>
    Task Started => Task.CompletedTask;

    /// <summary>Holds a client that arrives during the start, for less time than clients wait for a response.</summary>
    async Task WaitForStartAsync() =>
        await Started.WaitAsync(TimeSpan.FromSeconds(8), Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Gets the clock of the node's services, which a test can advance.</summary>
    TimeProvider Time { get; }

    /// <summary>Gets whether the node serves clients, and a description of its state.</summary>
    (bool IsReady, string Text) Health { get; }

    /// <summary>Gets the ids of the unfenced brokers in ascending order.</summary>
    IReadOnlyList<int> LiveBrokers { get; }

    /// <summary>Gets the ids of all registered brokers in ascending order, including those that are down.</summary>
    IReadOnlyList<int> Brokers => LiveBrokers;

    /// <summary>Gets the ports that the services have opened.</summary>
    IReadOnlyList<PortStatus> Ports => [];

    /// <summary>Gets the in-process transport; null until the node has opened its logs.</summary>
    INodeGateway? Gateway { get; }

    /// <summary>Gets the ids of the cluster's members that have the worker role, in ascending order.</summary>
    IReadOnlyList<int> LiveWorkers => [Options.Node.Id.Value];

    /// <summary>Gets the names of the services whose activation topic exists, including those that are disabled on this node.</summary>
    IEnumerable<string> ServicesWithState => [];

    /// <summary>Gets the level of <c>services.version</c>. At 0, release 0.5.0 must understand all that is stored or sent.</summary>
    int ServicesVersion => 1;

    /// <summary>Gets the node's keys for stored secrets. The active one is the key that all brokers have agreed on.</summary>
    KeyRing Keys => KeyRing.Empty;

    /// <summary>Gets the topics that are or were mirrors.</summary>
    IEnumerable<MirroredTopic> Mirrors => [];

    /// <summary>Gets the mirrors that have a <see cref="MirroredTopic.SchemaContext"/>.</summary>
    IReadOnlyList<MirroredTopic> SchemaMirrors => [];

    /// <summary>Gets <see cref="SchemaMirrors"/> and the restored copies of such mirrors.</summary>
    IReadOnlyList<MirroredTopic> SchemaCopies => [];

    /// <summary>Returns a topic that is or was a mirror, without I/O; null for any other.</summary>
    MirroredTopic? FindMirror(string topic) => null;

    /// <summary>Returns whether a broker or worker can respond to a forwarded request.</summary>
    bool IsLive(int nodeId) => LiveBrokers.Contains(nodeId);

    /// <summary>Returns whether a node is live, or has been silent so briefly that it may return with all its clients.</summary>
    bool IsMember(int nodeId) => IsLive(nodeId);

    /// <summary>Returns the settings that a topic overrides, without I/O; empty if this node does not know the topic.</summary>
    IReadOnlyDictionary<string, string> TopicOverridesOf(string topic) => ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Returns whether an operator has paused the queue that a topic stores, without I/O.</summary>
    bool IsQueuePaused(string topic) => false;

    /// <summary>Gets the names of all topics that this node knows.</summary>
    IEnumerable<string> Topics => [];

    /// <summary>Returns whether an operator has protected a topic against deletion, without I/O.</summary>
    bool IsDeletionProtected(string topic) => false;

    /// <summary>Returns a topic's owner, without I/O; null if it has none, or this node does not know the topic.</summary>
    TopicOwner? OwnerOf(string topic) => null;

    /// <summary>Returns the replicas of a topic's first partition, without I/O; null if this node does not know the topic.</summary>
    ReplicaStatus? ReplicasOf(string topic) => null;

    /// <summary>Joins the workers of one kind. On a node without the worker role, the group runs nothing.</summary>
    IWorkGroup JoinWorkers(WorkKind kind) => new LocalWorkGroup(kind);
}
