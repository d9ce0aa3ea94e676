using ActorBroker.Engine;
using ActorBroker.Membership;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using Akka.Actor;

namespace ActorBroker.Node.Workers;

/// <summary>Places the work of this node's services, across the node's incarnations.</summary>
/// <param name="topics">The topic for each kind of work. Sharding starts only when it exists.</param>
internal sealed class NodeWorkers(BrokerOptions options, IReadOnlyDictionary<string, string> topics)
{
    private readonly Dictionary<string, ShardedWork> kinds = [];
    private readonly Dictionary<string, TaskCompletionSource> activations = topics.Keys.ToDictionary(
        static kind => kind, static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    private volatile ActorSystem? clustered;

    /// <summary>Gets the node ids of the workers in ascending order.</summary>
    public IReadOnlyList<int> Live =>
        !options.Cluster.IsClustered ? [options.Node.Id.Value] : clustered is { } system ? WorkerRoles.LiveWorkers(system) : [];

    /// <inheritdoc cref="WorkerRoles.TunnelAddressOf"/>
    public HostPort? TunnelAddressOf(NodeId node) => clustered is { } system ? WorkerRoles.TunnelAddressOf(system, node) : null;

    /// <summary>Returns whether a node is still a member of the cluster, although it may be silent and fenced.</summary>
    public bool IsMember(NodeId node) => clustered is { } system && WorkerRoles.IsMember(system, node);

    public IWorkGroup Join(WorkKind kind) =>
        !topics.ContainsKey(kind.Name) ? throw new ArgumentException($"No service named {kind.Name} has an activation topic.", nameof(kind))
        : options.Cluster.IsClustered ? WorkOf(kind.Name).Join(kind)
        : new LocalWorkGroup(kind);

    /// <summary>Returns a task that completes when the node is ready and the topic for this kind of work exists.</summary>
    public Task WhenActivated(string kind) => activations[kind].Task;

    /// <summary>Watches for the activation topics. Call it whenever an incarnation becomes ready.</summary>
    public void WatchTopics(ClusterState cluster) => cluster.Follow(() =>
    {
        foreach (var (kind, activation) in activations)
        {
            if (cluster.Image.FindTopic(topics[kind]) is not null)
            {
                activation.TrySetResult();
            }
        }
    });

    /// <summary>Connects a new incarnation of a clustered node.</summary>
    public void Attach(ActorSystem system, ClusterState cluster)
    {
        clustered = system;
        foreach (var kind in options.Node.IsWorker ? topics.Keys : [])
        {
            _ = StartWhenUsedAsync(system, cluster, kind);
        }
    }

    private ShardedWork WorkOf(string kind)
    {
        lock (kinds)
        {
            return kinds.GetValueOrDefault(kind) ?? (kinds[kind] = new ShardedWork { FindTimeUntilRemoval = FindTimeUntilRemoval });
        }
    }

    private TimeSpan FindTimeUntilRemoval() => clustered is { } system ? MemberContact.FindTimeUntilRemoval(system) : TimeSpan.Zero;

    private async Task StartWhenUsedAsync(ActorSystem system, ClusterState cluster, string kind)
    {
        await cluster.WhenAsync(image => image.FindTopic(topics[kind]) is not null, Timeout.InfiniteTimeSpan, TimeProvider.System)
            .ConfigureAwait(false);
        try
        {
            system.ActorOf(ActorProps.Of(() => new WorkRegionActor(kind, WorkOf(kind))), WorkerRoles.Of(kind));
        }
        catch (InvalidOperationException)
        {
            // The actor system is terminating.
        }
    }
}
