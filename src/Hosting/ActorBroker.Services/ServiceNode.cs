using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Metadata;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Node;

namespace ActorBroker.Services;

/// <summary>Adapts a broker node to its services.</summary>
/// <param name="find">Returns the node once it has opened its logs.</param>
internal sealed class ServiceNode(BrokerOptions options, ServiceEntry[] catalog, TimeProvider time, Func<BrokerNode?> find)
    : IServiceNode
{
    private volatile MirrorIndex mirrors = new(ClusterImage.Empty, options.Registry.Topic);

    /// <summary>A node has no metadata while it rejoins, and must not take that for the end of encryption.</summary>
    private volatile KeyRing keys = options.Encryption.Keys;

    public BrokerOptions Options => options;

    public MqttOptions Mqtt { get => field = find()?.CurrentOptions?.Mqtt ?? field; } = options.Mqtt;

    public ListenerOptions ClientListener
    {
        get
        {
            if (field.Tls is not null && find()?.CurrentOptions is { } live)
            {
                var name = field.Name;
                field = live.Listeners.First(listener => listener.Name == name);
            }

            return field;
        }
    } = ConsoleListener.Choose(options);

    public string ClusterId => find()?.ClusterId ?? "";

    public required MemoryBudget Memory { get; init; }

    public required FailedLogins FailedLogins { get; init; }

    public required Task Started { get; init; }

    public TimeProvider Time => time;

    public (bool IsReady, string Text) Health => HealthOf(find());

    public IReadOnlyList<int> LiveBrokers => find()?.Image is { } image
        ? [.. image.Brokers.Values.Where(static broker => !broker.Fenced).Select(static broker => broker.Id.Value).Order()]
        : [];

    public IReadOnlyList<int> Brokers => [.. find()?.Image?.Brokers.Keys.Select(static id => id.Value).Order() ?? Enumerable.Empty<int>()];

    public required Func<IReadOnlyList<PortStatus>> ListPorts { get; init; }

    public IReadOnlyList<PortStatus> Ports => ListPorts();

    public INodeGateway? Gateway => find()?.Gateway;

    public IReadOnlyList<int> LiveWorkers => find()?.Workers.Live ?? [];

    public IEnumerable<string> ServicesWithState => catalog
        .Where(entry => entry.ActivationTopic is { } topic && find()?.Image?.Topics.ContainsKey(topic) == true)
        .Select(static entry => entry.Name);

    public int ServicesVersion => find()?.Image?.LevelOf(Feature.ServicesVersion) ?? 0;

    public KeyRing Keys => keys = find()?.Image is { } image ? keys.In(image) : keys;

    public IEnumerable<MirroredTopic> Mirrors => CurrentMirrors.ByName.Values;

    public IReadOnlyList<MirroredTopic> SchemaMirrors => CurrentMirrors.OfSchemas;

    public IReadOnlyList<MirroredTopic> SchemaCopies => CurrentMirrors.SchemaCopies;

    private MirrorIndex CurrentMirrors =>
        find()?.Image is { } image && mirrors is var known && !known.IsOf(image) ? mirrors = new(image, options.Registry.Topic) : mirrors;

    public MirroredTopic? FindMirror(string topic) => CurrentMirrors.ByName.GetValueOrDefault(topic);

    public bool IsLive(int nodeId) => LiveBrokers.Contains(nodeId) || find()?.Workers.TunnelAddressOf(new(nodeId)) is not null;

    public bool IsMember(int nodeId) => IsLive(nodeId) || find()?.Workers.IsMember(new(nodeId)) == true;

    public IReadOnlyDictionary<string, string> TopicOverridesOf(string topic) =>
        find()?.Image?.ConfigOf(ConfigResource.Topic(topic)) ?? ImmutableSortedDictionary<string, string>.Empty;

    public bool IsQueuePaused(string topic) =>
        find()?.Image is { } image && GroupConfigs.PausedOf(image.ConfigOf(ConfigResource.Group(topic))).Contains(new(topic, 0));

    public IEnumerable<string> Topics => find()?.Image?.VisibleTopics.Select(static topic => topic.Name) ?? [];

    public bool IsDeletionProtected(string topic) =>
        find()?.Image is { } image && image.FindTopic(topic) is { } found && image.IsDeletionProtected(found.Id);

    public TopicOwner? OwnerOf(string topic) => find()?.Image?.OwnerOf(topic);

    public ReplicaStatus? ReplicasOf(string topic)
    {
        if (find() is not { CurrentOptions: { } live } node || node.Image?.FindTopic(topic)?.Partitions is not [var partition, ..])
        {
            return null;
        }

        var minInSync = TopicConfigs.ValueOf(TopicConfigNames.MinInsyncReplicas, TopicOverridesOf(topic), live.Topics.Defaults);
        return new(
            [.. partition.Replicas.Select(static id => id.Value)], [.. partition.Isr.Select(static id => id.Value)],
            int.Parse(minInSync, CultureInfo.InvariantCulture));
    }

    public IWorkGroup JoinWorkers(WorkKind kind) => find()!.Workers.Join(kind);

    public static (bool IsReady, string Text) HealthOf(BrokerNode? node) => node switch
    {
        null => (false, "the node is starting: opening logs"),
        { Ended.IsCompleted: true } => (false, "the node has stopped"),
        { IsServing: false } => (false, "the node is starting: joining the cluster"),
        { IsMetadataTooOld: true } => (false, "the node's metadata is older than cluster.membership.max-metadata-age"),
        _ => (true, "the node is ready"),
    };
}
