using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Coordination;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Feeds;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Hubs;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Sharing;
using ActorBroker.Queues.Topology;
using ActorBroker.Queues.WorkQueues;
using ActorBroker.Services.Runtime.Standby;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues;

/// <summary>Queues and routing on one broker, for any protocol. See docs/internals/queues.md.</summary>
/// <remarks>Protocols get it from the <see cref="IServiceDirectory"/>, and must close their connections when it stops.</remarks>
internal sealed class QueueService : IPeerService, IInventorySource, IStandbyService, ISecretHolder
{
    public const string Name = "queues";

    private const int TickMs = ServiceTicks.IntervalMs;
    private const int TicksInSweep = 10;
    private const int SettlePolls = 25;
    private static readonly TimeSpan SettlePoll = TimeSpan.FromMilliseconds(20);

    private readonly PartitionOwners owners = new();
    private readonly Lock pushGate = new();
    private object? pushDefinitions;
    private long unroutable;

    /// <summary>Gets the function that loads the deliveries of Event Grid.</summary>
    public Func<QueueService, IPushDeliveries>? CreatePushes { private get; init; }

    /// <summary>Gets null until a subscription of Event Grid has a destination.</summary>
    public IPushDeliveries? Pushes { get; private set; }

    [AllowNull]
    public ServiceContext Context { get; private set; }

    /// <summary>Gets this run of the service, with which its transient queues end.</summary>
    [AllowNull]
    public QueueHome Home { get; private set; }

    [AllowNull]
    public PeerNetwork Peers { get; private set; }

    [AllowNull]
    public TopologyStore Topology { get; private set; }

    [AllowNull]
    public TopologyLeader Leader { get; private set; }

    [AllowNull]
    public HostServices Shared { get; private set; }

    [AllowNull]
    public QueueHosts Hosts { get; private set; }

    [AllowNull]
    public TopicFeeds Feeds { get; private set; }

    [AllowNull]
    public SharedQueues ShareGroups { get; private set; }

    [AllowNull]
    public PartitionLeaders HubLeaders { get; private set; }

    public MessageOutlets Outlets => Shared.Outlets;

    public MessagingClients Clients { get; } = new();

    /// <summary>Gets the number of messages that clients have published to this node, and that matched no binding.</summary>
    public long Unroutable => Volatile.Read(ref unroutable);

    private CreatorWatch Creators => field ??= new(this);

    public string? Problem => Topology.State.InvalidRecords is > 0 and var count
        ? $"{count} record(s) of topic {Topology.Topic.Name} are not valid definitions, and were skipped"
        : null;

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        var logger = context.Loggers.CreateLogger(QueueTrace.Category);
        (Context, Home, Peers) = (context, new(context.NodeId, Guid.NewGuid()), new(context, logger, Accept));
        Topology = new(context, Peers);
        (Leader, HubLeaders) = (new(context, Topology, Peers), new(context));
        Shared = new(context, Topology, new(new(context, Topology, Peers), new(context, Topology.Access), new(context, Peers)), logger);
        (Feeds, ShareGroups, Hosts) = (new(Shared), new(Shared), new(Shared, Home, ActiveQueues.LoadAsync));
        Shared.Transients.DeleteLeftovers();
        new QueueMetrics(this).Register();
        Creators.Register();
        context.ReportProblems("orphans", () => QueueJanitor.FindOrphans(this));
        context.ReportProblems("feeds", () => Feeds.Problems);
        context.ReportProblems("share-groups", () => ShareGroups.Problems);
        return Task.CompletedTask;
    }

    public Task RunAsync(CancellationToken stopping) => Task.WhenAny(
        Topology.Topic.RunAsync(stopping),
        Leader.RunAsync(stopping),
        MaintainAsync(stopping),
        SecretRenewal.RunAsync(Context, Topology.Topic, new EntitySecrets(Topology).RenewAsync, stopping)).Unwrap();

    public IEnumerable<StoredSecrets>? ListSecrets() => new EntitySecrets(Topology).List();

    /// <summary>Opens a virtual host for a caller. The session must be disposed.</summary>
    /// <param name="client">The connection, which can own exclusive queues; null for a single request.</param>
    /// <exception cref="QueueException">The virtual host is missing or forbidden, or the definitions are unavailable.</exception>
    public async ValueTask<QueueSession> OpenAsync(Caller caller, string virtualHost, IMessagingClient? client = null)
    {
        await CheckAccessAsync(caller, virtualHost).ConfigureAwait(false);
        return new(this, caller, virtualHost, client);
    }

    /// <summary>Checks that a caller may connect from its address, and open a virtual host.</summary>
    /// <param name="virtualHost">Null for a client that may only want entities and hubs, for which its ACLs suffice.</param>
    /// <inheritdoc cref="OpenAsync"/>
    public async ValueTask CheckAccessAsync(Caller caller, string? virtualHost)
    {
        var state = await Topology.GetCurrentAsync().ConfigureAwait(false);
        var permissions = new QueuePermissions(caller, Context.Node, Topology);
        if (virtualHost is not null && !state.HasVirtualHost(virtualHost))
        {
            throw QueueException.NoVirtualHost(virtualHost);
        }

        var denial = permissions.IsRemoteLoopbackUser(Context.Options.Amqp.LoopbackUsers)
            ? "it can only connect via localhost (amqp.loopback-users)"
            : virtualHost is null || permissions.AllowsVirtualHost(virtualHost) ? null : "it has no permissions there";
        if (denial is not null)
        {
            var (host, user) = (virtualHost ?? VirtualHostDefinition.Default, permissions.RabbitUser?.Name);
            throw new QueueException(QueueError.AccessRefused, $"access to vhost '{host}' refused for user '{user}': {denial}");
        }
    }

    /// <summary>
    /// Returns the statistics of all queues by id. A queue is missing if its node is unavailable, or does not know the end
    /// of its log yet. It checks no permission.
    /// </summary>
    public async Task<Dictionary<Guid, QueueStats>> ListStatsAsync()
    {
        var all = await Peers.CallAllAsync(new ListQueueStats()).ConfigureAwait(false);
        var uncounted = all.SelectMany(static one => one.Reply.Uncounted ?? []).ToHashSet();
        var replies = all
            .Where(static one => one.Reply.Error is null)
            .ToDictionary(static one => one.Node, static one => one.Reply.Stats!.ToDictionary(static stats => stats.Queue));
        return (from queue in Topology.State.Queues.Values
                let node = Outlets.Queues.Locate(queue)
                where replies.ContainsKey(node) && !uncounted.Contains(queue.Id)
                select replies[node].GetValueOrDefault(queue.Id) ?? QueueStats.Empty(queue.Id, node))
                    .ToDictionary(static stats => stats.Queue);
    }

    /// <summary>Returns whether a transient queue's node has stopped or restarted.</summary>
    public bool IsLost(QueueDefinition queue) =>
        queue.Home is { } other && (other.Node == Home.Node ? other != Home : !Context.LiveBrokers.Contains(other.Node));

    public async Task<IEnumerable<InventoryObject>> ListInventoryAsync(CancellationToken cancellation) =>
        QueueInventory.Of(await Topology.GetCurrentAsync().AsTask().WaitAsync(cancellation).ConfigureAwait(false), Shared.Options);

    /// <summary>Queues and exchanges have no states such as running or paused.</summary>
    public Task<IEnumerable<ObjectStatus>> ListStatusesAsync(Caller caller, CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<ObjectStatus>>([]);

    public Task<IReadOnlyList<string>> TakeOverAsync(Takeover takeover, CancellationToken cancellation) =>
        QueueTakeover.RunAsync(Context, Topology, takeover, cancellation);

    /// <inheritdoc cref="IPushDeliveries.Maintain"/>
    public void MaintainPushes()
    {
        lock (pushGate)
        {
            if (Pushes is null && Topology.State.Queues is var queues && queues != pushDefinitions)
            {
                pushDefinitions = queues;
                Pushes = queues.Values.Any(static queue => queue.Bus?.Grid is { Destination: not GridDestination.Pull })
                    ? CreatePushes?.Invoke(this)
                    : null;
            }

            Pushes?.Maintain();
        }
    }

    public void CountUnroutable() => Interlocked.Increment(ref unroutable);

    public void AcceptPeer(Stream stream) => Peers.Accept(stream);

    public async ValueTask DisposeAsync()
    {
        if (Hosts is not null)
        {
            await (Pushes?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);

            // The next leader would send the dead letters in flight again.
            for (var poll = 0; poll < SettlePolls && Hosts.Active.Any(static one => one.Stats.PendingDeadLetters > 0); poll++)
            {
                await Task.Delay(SettlePoll, Context.Time).ConfigureAwait(false);
            }

            Outlets.Queues.RemoveDeleted();
            await Task.WhenAll(Hosts.StopAsync(), Feeds.Stopped).WaitAsync(TimeSpan.FromSeconds(2), Context.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Shared.Transients.DeleteLeftovers();
            Leader.Memory.Release();
            Topology.Dispose();
        }
    }

    private static async Task ReplyAsync(IPeerPort client, Task<PeerReply> work)
    {
        try
        {
            client.Send(await work.ConfigureAwait(false));
        }
        catch (Exception error)
        {
            client.Send(PeerReply.Failed((error as QueueException)?.Kind ?? QueueError.Unavailable, error.Message));
        }
    }

    private IPeerPort? Accept(IPeerPort client, PeerMessage first)
    {
        if (first is OpenQueue open)
        {
            return Hosts.Accept(client, open);
        }

        if (first is ClaimPartition claim)
        {
            return owners.Accept(client, claim);
        }

        // Any other message is a late one of a channel that has ended.
        var work = first switch
        {
            ChangeTopology change => Leader.ChangeAsync(change.Change),
            SyncTopology sync => SyncAsync(sync),
            DeliverReply reply => Task.FromResult(Outlets.Replies.Receive(reply)),
            RecallClient recall => Task.FromResult(Outlets.Queues.Recall(recall)),
            ListQueueStats { Queue: { } queue } => Task.FromResult(Hosts.FindStats(queue)),
            ListQueueStats => Hosts.ListStatsAsync(),
            ListClients => Clients.ListAsync(),
            DisconnectClient disconnect => Task.FromResult(Clients.Disconnect(disconnect)),
            _ => null,
        };
        _ = work is null ? null : ReplyAsync(client, work);
        return null;
    }

    private async Task<PeerReply> SyncAsync(SyncTopology position)
    {
        await Topology.CatchUpAsync(position, Context.Stopping).ConfigureAwait(false);
        return new();
    }

    private async Task CleanAsync()
    {
        try
        {
            await FinishedMessages.CleanAsync(Shared).ConfigureAwait(false);
        }
        catch (Exception error) when (Context.Node.Health.IsReady && !Context.Stopping.IsCancellationRequested)
        {
            QueueTrace.CleaningFailed(Shared.Logger, error);
            await Task.Delay(TimeSpan.FromSeconds(30), Context.Time, Context.Stopping).ConfigureAwait(false);
        }
    }

    private async Task MaintainAsync(CancellationToken stopping)
    {
        var janitor = new QueueJanitor(this);
        var refreshing = Task.CompletedTask;
        var cleaning = Task.CompletedTask;
        var watching = Task.CompletedTask;
        for (var tick = 0L; ; tick++)
        {
            await Context.Node.NextTickAsync(stopping, isLast: true).ConfigureAwait(false);
            var live = Context.LiveBrokers;
            Topology.Check(live.Contains(Home.Node) && !((IQueueGateway)Context.Node.Gateway!).MayBeFenced);
            refreshing = Topology.IsCurrent || !refreshing.IsCompleted ? refreshing : Topology.GetCurrentAsync().AsTask();
            Peers.CloseLost(live);
            Outlets.Queues.Check(TickMs);
            Feeds.Maintain();
            MaintainPushes();
            ShareGroups.Maintain();
            if (tick % TicksInSweep == 1)
            {
                cleaning = cleaning.IsCompleted ? CleanAsync() : cleaning;
                Outlets.Queues.RemoveDeleted();
                Hosts.Maintain();
                Clients.DisconnectFromDeletedHosts(() => Topology.State);
                janitor.Sweep();
                Leader.Memory.Count();
                watching = watching.IsCompleted ? Creators.SweepAsync() : watching;
            }
            else if (tick > 1 && Hosts.HavePoliciesChanged)
            {
                Hosts.Maintain();
            }
        }
    }
}
