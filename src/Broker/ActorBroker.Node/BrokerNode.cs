using System.Net;
using System.Net.Sockets;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Network;
using ActorBroker.Node.Gateway;
using ActorBroker.Node.Status;
using ActorBroker.Node.Workers;
using ActorBroker.Protocol;
using ActorBroker.Records;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Storage;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>
/// A running node: its storage, its actors and its listeners. A process may have several. A node that the cluster took for dead starts anew by itself, as another incarnation.
/// </summary>
public sealed class BrokerNode : IAsyncDisposable
{
    private readonly BrokerOptions options;
    private readonly NodeEnvironment environment;
    private readonly ILogger logger;
    private readonly CancellationTokenSource stop = new();
    private readonly TaskCompletionSource<NodeIncarnation> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile NodeIncarnation? current;
    private volatile NodeEnding ending;

    private BrokerNode(BrokerOptions options, NodeEnvironment environment)
    {
        environment = environment with { Memory = environment.Memory ?? MemoryBudget.Of(options, environment.Clocks.Waits) };
        this.environment = environment with { Clocks = ClocksOf(options, environment.Clocks), Usage = new(), ProfileHint = new() };
        logger = environment.Loggers.CreateLogger("ActorBroker");
        if (options.Cluster.IsClustered && options.Node.Roles.HasFlag(NodeRoles.All)
            && options.Cluster.Voters.All(voter => voter.Id != options.Node.Id))
        {
            // No voter would send this node the journal, which it needs as soon as it is the oldest member and hosts the controller.
            options = options with { Node = options.Node with { Roles = options.Node.Roles & ~NodeRoles.Controller } };
            NodeTrace.NotAVoter(logger, options.Node.Id);
        }

        this.options = options;
        Workers = new NodeWorkers(options, environment.WorkTopics);
        Ended = Task.Run(RunAsync);
    }

    /// <summary>Done when the node serves clients; a node that has no listeners of its own serves when it has the cluster's metadata. Fails or is cancelled when the node ends before.</summary>
    public Task Ready => ready.Task;

    /// <summary>Done when the node was stopped; fails with an <see cref="IOException"/> or one of the exceptions of <see cref="StartAsync"/> when it had to end.</summary>
    public Task Ended { get; }

    /// <summary>The id of the cluster that the node's data belong to.</summary>
    public string ClusterId => current?.ClusterId ?? "";

    /// <summary>Where clients reach the node, in the order of its settings, with the ports that it got where the settings say 0. Empty until <see cref="Ready"/>.</summary>
    public IReadOnlyList<BoundListener> Listeners => current?.Listeners ?? [];

    /// <summary>The port at which the node answers for its metrics and its health; null when it does not.</summary>
    public int? MetricsPort => current?.MetricsPort;

    internal Clocks Clocks => environment.Clocks;

    /// <summary>For tests and measurements that have to look inside: what serves clients; null while nothing does.</summary>
    internal NodeParts? Parts => current?.Parts;

    /// <summary>Gets the services' access to the cluster. It stays valid when the node rejoins.</summary>
    internal INodeGateway Gateway => field ??= options.Node.IsWorkerWithoutBroker
        ? new WorkerGateway(options.Node.Id, () => current?.WorkerTarget) { Clock = Clocks.Policy as ClusterClock }
        : new NodeGateway(options, () => current?.GatewayTarget)
            {
                Clock = Clocks.Policy as ClusterClock,
                Usage = this.environment.Usage,
            };

    internal NodeWorkers Workers { get; }

    /// <summary>Gets the voters of the metadata quorum, as far as this node knows them.</summary>
    internal IReadOnlyList<VoterOptions> Voters => current?.Voters ?? options.Cluster.Voters;

    /// <summary>Gets the options with the settings that were changed at run time; null while the node does not serve clients.</summary>
    internal BrokerOptions? CurrentOptions => current?.GatewayTarget?.Broker.Live.Current;

    /// <summary>Gets the admission of a connection to a service's port; null while the node does not serve clients.</summary>
    internal Func<Socket, string, Task<(IPEndPoint Client, Action? Release)?>>? Admission =>
        current?.GatewayTarget is { } target ? target.Host.Admission.AdmitAsync : null;

    /// <summary>Gets whether services can use <see cref="Gateway"/>.</summary>
    internal bool IsServing => current is { Listeners.Count: > 0 } or { WorkerTarget: not null };

    /// <summary>Gets whether the node serves no clients because its metadata is too old.</summary>
    internal bool IsMetadataTooOld => current?.IsMetadataTooOld == true;

    /// <summary>Serves a client of this process, which needs no socket. Only after <see cref="Ready"/>.</summary>
    internal void Serve(IByteTransport client)
    {
        if (current?.Host is { } host)
        {
            host.Serve(client);
        }
        else
        {
            client.Dispose(); // The node is rejoining its cluster.
        }
    }

    /// <summary>Starts a node and returns when it has opened its logs: from then on it waits for the others where it needs them.</summary>
    /// <exception cref="LogDirectoryException">A data directory cannot be used.</exception>
    /// <exception cref="ListenerException">An address cannot be used.</exception>
    /// <exception cref="IOException">The node's files cannot be read or written.</exception>
    public static async Task<BrokerNode> StartAsync(BrokerOptions options, NodeEnvironment? environment = null)
    {
        var node = new BrokerNode(options, environment ?? new NodeEnvironment());
        await await Task.WhenAny(node.opened.Task, node.Ended).ConfigureAwait(false);
        return node;
    }

    /// <summary>Stops in order: leaders move to other nodes, open requests are answered, logs are flushed and closed.</summary>
    /// <exception cref="IOException">The node had ended before, or its logs could not be closed.</exception>
    public async Task StopAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await Ended.ConfigureAwait(false);
    }

    /// <summary>
    /// Ends the node without a word to others, who find out by themselves; open requests get no answer. Its actor system must not be told to leave its cluster when it ends
    /// (<c>akka.coordinated-shutdown.run-by-actor-system-terminate</c>).
    /// </summary>
    /// <param name="closesLogs">False: as when the process is killed, so that the next start finds logs that were not closed.</param>
    public async Task AbandonAsync(bool closesLogs)
    {
        ending = closesLogs ? NodeEnding.Abandoned : NodeEnding.Killed;
        await stop.CancelAsync().ConfigureAwait(false);
        await Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The tree of the node's actors, for people.</summary>
    public string DescribeActors() => current?.DescribeActors() ?? "";

    /// <summary>The cluster's metadata as this node has them; null until it serves clients.</summary>
    public ClusterImage? Image => Cluster?.Image;

    private ClusterState? Cluster => current?.Parts?.Broker.Cluster ?? current?.WorkerTarget?.Cluster;

    /// <summary>Asks the nodes of the cluster for what consoles show. Those that are not alive or do not answer within two seconds are left out, and all before this node serves.</summary>
    /// <param name="node">Only this one; null for all.</param>
    public async Task<IReadOnlyList<NodeAnswer>> AskNodesAsync(NodeQuestion question, int? node = null)
    {
        if (current?.Figures?.Peers is not { } peers)
        {
            return [];
        }

        return node is not { } one ? await peers.AskAllAsync(question).ConfigureAwait(false) : await peers.AskAsync(new NodeId(one), question).ConfigureAwait(false) is { } answer ? [answer] : [];
    }

    /// <summary>Whether somebody may do something, by the same rules as requests of clients; nobody may do anything before the node serves.</summary>
    /// <param name="principal">As <c>User:alice</c>; null for who has not logged in.</param>
    /// <param name="resource">Its type and name; null for the cluster.</param>
    public bool Allows(string? principal, AclOperation operation, (ResourceType Type, string Name)? resource) => current?.Access?.Allows(
        principal is null ? Principal.Anonymous : Principal.Parse(principal), operation, resource is { } named ? new Resource(named.Type, named.Name) : Resource.Cluster) == true;

    /// <summary>Makes a delegation token for somebody whom this process has recognised by a certificate.</summary>
    /// <returns>Its id and its password; null when there are no tokens, or the controller does not answer.</returns>
    public async Task<(string Id, string Password)?> MakeTokenAsync(string principal, long lifetimeMs)
    {
        if (current?.Parts?.Broker is not { DelegationTokens.AreEnabled: true } broker)
        {
            return null;
        }

        var owner = Principal.Parse(principal);
        var (error, token) = await broker.MakeTokenAsync(owner, owner, [], lifetimeMs).ConfigureAwait(false);
        return error == ErrorCode.None ? (token.Id, Convert.ToBase64String(broker.DelegationTokens.SecretOf(token.Id))) : null;
    }

    /// <summary>Says whether somebody may do something, and why; null before the node serves.</summary>
    public RightReport? ExplainRight(RightQuestion question) => current?.Access?.Explain(question);

    /// <summary>Stops the node; why it may have ended before, <see cref="Ended"/> tells.</summary>
    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }

    /// <summary>Checks the system's wall clock against the cluster's. A test's clock is meant to jump.</summary>
    private static Clocks ClocksOf(BrokerOptions options, Clocks clocks) =>
        clocks.Policy == TimeProvider.System ? clocks with { Policy = NodeClock.For(options, clocks.Policy) } : clocks;

    private async Task RunAsync()
    {
        NodeTrace.Codecs(logger, Compression.Implementations);
        try
        {
            while (!await RunIncarnation().ConfigureAwait(false))
            {
                if (current is { HasFoundCluster: false, NeedsOtherTimings: false })
                {
                    NodeTrace.Expelled(logger);
                }
            }

            ready.TrySetCanceled();
        }
        catch (Exception e)
        {
            ready.TrySetException(e);
            _ = ready.Task.Exception; // who does not wait for it hears of it by Ended
            throw;
        }
    }

    /// <returns>False when the cluster went on without this node: it has to start anew.</returns>
    private async Task<bool> RunIncarnation()
    {
        using var incarnation = NodeIncarnation.Open(options, environment, logger, Workers, () => ending);
        current = incarnation;
        opened.TrySetResult(incarnation);
        return await incarnation.RunAsync(OnReady, stop.Token).ConfigureAwait(false);
    }

    private void OnReady()
    {
        ready.TrySetResult();
        if (Cluster is { } cluster)
        {
            Workers.WatchTopics(cluster);
        }
    }
}

/// <summary>How a node ends that is stopped.</summary>
internal enum NodeEnding
{
    /// <summary>It hands over what it leads, answers what was asked, and closes its logs.</summary>
    InOrder,

    /// <summary>It only closes its logs.</summary>
    Abandoned,

    /// <summary>Nothing of that.</summary>
    Killed,
}
