using ActorBroker.Coordinators;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Network;
using ActorBroker.Server.Tracking;
using Akka.Actor;

namespace ActorBroker.Server;

/// <summary>A broker as clients of one listener see it.</summary>
/// <param name="IsFenced">Clients are shown it only when they ask for such brokers too.</param>
public sealed record VisibleBroker(NodeId Id, string Host, int Port, string? Rack, bool IsFenced = false);

/// <summary>What the handlers of a node work with: the cluster's image, this node's partitions, and the actors that change either.</summary>
public sealed partial class Broker
{
    private readonly ClusterState cluster;
    private readonly LocalPartitions partitions;
    private readonly IActorRef controller;
    private readonly IActorRef replicas;
    private readonly TimeProvider time;
    private readonly TimeProvider policyTime;
    private readonly Clocks clocks;
    private readonly IReadOnlyList<string> protocols;
    private readonly int longestWaitMs;
    private readonly string cookie;

    /// <param name="controller">Answers <see cref="ControllerCommand"/>s, on this node or on another.</param>
    public Broker(
        LiveOptions live, ClusterState cluster, LocalPartitions partitions, IActorRef controller, IActorRef replicas,
        DataDirectories directories, Clocks clocks)
    {
        this.cluster = cluster;
        this.partitions = partitions;
        this.controller = controller;
        this.replicas = replicas;
        this.clocks = clocks;
        DataDirectories = directories;
        (time, policyTime) = (clocks.Waits, clocks.Policy);
        var options = live.Started;
        protocols = options.Groups.RebalanceProtocols;
        longestWaitMs = options.Limits.ControllerWaitMaxMs;
        NodeId = options.Node.Id;
        Live = live;
        Configs = new ConfigView(live);
        ServiceState = new ServiceState(options) { HasDefaultAudit = () => ClusterDefaults.HasDefaultAudit(options, cluster.Image) };
        cookie = options.Cluster.Cookie;
        DelegationTokens = new DelegationTokens(options.DelegationTokens, cluster, policyTime);
        ProducerIds = new ProducerIds(NextProducerIds) { Floor = () => cluster.Image.ProducerIdFloor };
    }

    public NodeId NodeId { get; }

    public LiveOptions Live { get; }

    /// <summary>This node's options, with the settings that were made at run time.</summary>
    public BrokerOptions Options => Live.Current;

    public ClusterState Cluster => cluster;

    public LocalPartitions Partitions => partitions;

    /// <summary>Where fetches wait.</summary>
    public FetchPurgatory Purgatory { get; } = new();

    /// <summary>Appends of clients that are written here and wait for replicas or the disk.</summary>
    public Tally WaitingAppends { get; } = new();

    public DataDirectories DataDirectories { get; }

    internal ServiceState ServiceState { get; }

    /// <summary>Gets or sets the recent writers and readers of the topics; null if they are not tracked.</summary>
    internal TopicClientTable? TopicClients { get; set; }

    public ProducerIds ProducerIds { get; }

    public ConfigView Configs { get; }

    /// <summary>Of the encrypted listeners; null before there are listeners.</summary>
    public IListenerStores? Stores { get; set; }

    /// <summary>The levels of this node's loggers; null when whoever runs it keeps them fixed.</summary>
    public LogLevels? LogLevels { get; init; }

    /// <summary>Gets the validator for topics with schema validation; null if the node has no schema registry.</summary>
    internal ISchemaValidator? SchemaValidator { get; init; }

    /// <summary>Gets or sets the check that precedes responses with the end of a log; null on a standalone node.</summary>
    internal LeaderConfirmation? Leaders { get; set; }

    /// <summary>Whether this node serves consumer groups (KIP-848).</summary>
    public bool HasConsumerGroups => cluster.Image.LevelOf(Feature.GroupVersion) > 0 && protocols.Contains("consumer");

    /// <summary>Whether the cluster has share groups (KIP-932).</summary>
    public bool HasShareGroups => cluster.Image.LevelOf(Feature.ShareVersion) > 0;

    /// <summary>Whether this node serves streams groups (KIP-1071).</summary>
    public bool HasStreamsGroups => cluster.Image.LevelOf(Feature.StreamsVersion) > 0 && protocols.Contains("streams");

    /// <summary>Milliseconds since 1970.</summary>
    public long WallClockMs() => policyTime.GetUtcNow().ToUnixTimeMilliseconds();

    internal TimeProvider Waits => time;

    /// <summary>The partition, when this node leads and serves it.</summary>
    /// <param name="clientEpoch">The leader epoch that the client knows; unknown: not checked (KIP-320).</param>
    /// <param name="partition">Also given when there is an error but a replica is here.</param>
    public ErrorCode FindLeader(string topic, int index, LeaderEpoch clientEpoch, out Partition? partition)
    {
        var error = FindReplica(topic, index, clientEpoch, out partition);
        return error == ErrorCode.None && !partition!.IsServing ? ErrorCode.NotLeaderOrFollower : error;
    }

    /// <summary>The partition, when this node has a replica of it that can be read, whoever leads it (KIP-392).</summary>
    /// <inheritdoc cref="FindLeader"/>
    public ErrorCode FindReplica(string topic, int index, LeaderEpoch clientEpoch, out Partition? partition)
    {
        partition = HiddenTopicName.Matches(topic) ? null : partitions.Find(topic, index);
        if (partition is null)
        {
            return PartitionOf(topic, index) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.NotLeaderOrFollower;
        }

        if (clientEpoch != LeaderEpoch.Unknown && clientEpoch != partition.LeaderEpoch)
        {
            return clientEpoch < partition.LeaderEpoch ? ErrorCode.FencedLeaderEpoch : ErrorCode.UnknownLeaderEpoch;
        }

        return partition.Failure is not null ? ErrorCode.KafkaStorageError
            : partition.IsDecided ? ErrorCode.None
            : ErrorCode.NotLeaderOrFollower;
    }

    /// <summary>Returns whether no other node had taken over the partition at the time of this call.</summary>
    internal async ValueTask<bool> ConfirmLeaderAsync(Partition partition, LeaderEpoch epoch) =>
        Leaders is not { } leaders || !partition.HasOtherReplicas
        || await leaders.ConfirmAsync(partition.Id, epoch).ConfigureAwait(false) == LeaderVerdict.Confirmed;

    /// <summary>A partition by the latest image; null when there is no such.</summary>
    public PartitionImage? PartitionOf(string topic, int index) =>
        cluster.Image.FindTopic(topic) is { } image && index >= 0 && index < image.Partitions.Count && !HiddenTopicName.Matches(topic)
            ? image.Partitions[index]
            : null;

    /// <summary>The name of a topic that a client names by its id; null when there is no such.</summary>
    public string? TopicNameOf(Guid id) =>
        cluster.Image.TopicNames.TryGetValue(new TopicId(id), out var name) && !HiddenTopicName.Matches(name) ? name : null;

    /// <summary>The brokers that are alive, with the addresses that a listener's clients can reach.</summary>
    /// <param name="withFenced">All that are registered, alive or not.</param>
    public IEnumerable<VisibleBroker> VisibleBrokers(string listener, bool withFenced = false) =>
        cluster.Image.Brokers.Values.Where(broker => withFenced || !broker.Fenced).OrderBy(broker => broker.Id)
            .Select(broker => Visible(broker, listener)).OfType<VisibleBroker>();

    /// <summary>One broker as a listener's clients reach it; null when it is gone or has no such listener.</summary>
    public VisibleBroker? FindBroker(NodeId id, string listener) =>
        cluster.Image.Brokers.GetValueOrDefault(id) is { Fenced: false } broker ? Visible(broker, listener) : null;

    /// <summary>
    /// Where clients send what is for the controller: any broker that is alive, since each of them passes it on; -1 when there is none. Another
    /// one each time, as with Kafka.
    /// </summary>
    public static NodeId ControllerFor(IReadOnlyList<VisibleBroker> visible) =>
        visible.Count == 0 ? NodeId.None : visible[Random.Shared.Next(visible.Count)].Id;

    /// <summary>Returns the brokers that are alive, with the addresses that this client can reach.</summary>
    internal IEnumerable<VisibleBroker> VisibleBrokers(ConnectionInfo client, bool withFenced = false) =>
        VisibleBrokers(client.Listener.Name, withFenced).Select(broker => Routed(broker, client));

    /// <summary>Returns a broker with the address that this client can reach, or null.</summary>
    internal VisibleBroker? FindBroker(NodeId id, ConnectionInfo client) =>
        FindBroker(id, client.Listener.Name) is { } broker ? Routed(broker, client) : null;

    private static VisibleBroker Routed(VisibleBroker broker, ConnectionInfo client) =>
        client.RouteHost is { } host ? broker with { Host = host } : broker;

    private static VisibleBroker? Visible(BrokerImage broker, string listener) =>
        broker.EndpointOf(listener) is { } endpoint ? new VisibleBroker(broker.Id, endpoint.Host, endpoint.Port, broker.Rack, broker.Fenced) : null;
}
