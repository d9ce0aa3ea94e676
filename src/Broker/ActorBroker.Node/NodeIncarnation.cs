using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using ActorBroker.Controllers;
using ActorBroker.Coordinators;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Membership;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Node.Figures;
using ActorBroker.Node.Lag;
using ActorBroker.Node.Gateway;
using ActorBroker.Node.Metrics;
using ActorBroker.Node.Status;
using ActorBroker.Node.Workers;
using ActorBroker.Replicas.Streams;
using ActorBroker.Server;
using ActorBroker.Server.Access;
using ActorBroker.Server.Handlers;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Network;
using ActorBroker.Server.Quotas;
using ActorBroker.Server.Telemetry;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>One life of a node, from its data directories to its listeners, and back in reverse order.</summary>
internal sealed class NodeIncarnation : IDisposable
{
    /// <summary>Without a controller, requests that wait for a lost replica never complete.</summary>
    private const int MaxDrainWithoutQuorumMs = 1_000;

    private readonly BrokerOptions options;
    private readonly NodeEnvironment environment;
    private readonly ILogger logger;
    private readonly long started;
    private readonly NodeStatus status;
    private readonly NodeMeters meters;
    private readonly NodeMonitoring? monitoring;
    private readonly StorageMetrics metrics;
    private readonly LogManager logs;
    private readonly NodeWorkers workers;
    private readonly Func<NodeEnding> ending;
    private readonly JournalRepair? journalRepair;
    private readonly ClusterIdDiscovery discovery;

    /// <summary>Whether the actor system runs with the built-in timings of a cluster.</summary>
    private readonly bool hasProfile;

    private MetadataJournal? journal;
    private volatile ActorSystem? actors;

    /// <summary>Null until the broker has registered.</summary>
    private BrokerEpoch? registration;

    private NodeIncarnation(
        BrokerOptions options, NodeEnvironment environment, ILogger logger, NodeWorkers workers, Func<NodeEnding> ending)
    {
        this.workers = workers;
        this.ending = ending;
        this.options = options;
        this.environment = environment;
        this.logger = logger;
        started = environment.Clocks.Waits.GetTimestamp();
        status = new NodeStatus(options, new StorageLog(environment.Loggers.CreateLogger("ActorBroker.Storage")), logger, environment.Clocks.Waits, environment.Settings)
        {
            Files = environment.Files,
            HasSockets = environment.HasStatusSockets,
            ServiceProblems = environment.ServiceProblems,
        };
        var isMonitored = NodeMonitoring.IsWanted(options);
        meters = new NodeMeters { Owner = options, AreCollected = isMonitored, TracedShare = options.Otlp is { Endpoint: not null, TraceOneOf: > 0 and var one } ? 1.0 / one : 0 };
        metrics = new StorageMetrics(status, meters);
        try
        {
            monitoring = isMonitored
                ? NodeMonitoring.Start(options, meters, () => status.Report, () => Parts?.Broker.Cluster, environment.IsImporting, logger)
                : null;
            KafkaDirectoryCheck.Run(environment.Files, options.Storage.DataDirs);
            journalRepair = options.Node.Roles.HasFlag(NodeRoles.Controller)
                ? new JournalRepair(
                    environment.Files, options.Storage.DataDirs, options.Node.Id,
                    VoterTracker.HasOtherVoters(environment.Files, options), logger)
                : null;
            journalRepair?.CheckFiles();
            logs = NodeStorage.Open(options, environment, metrics);
            discovery = new ClusterIdDiscovery(options, logs);
            hasProfile = options.ClusterAkkaHocon is not null && environment.ProfileHint.Predict(logs);
        }
        catch
        {
            EndMetrics();
            status.Dispose();
            throw;
        }

        metrics.Observe(logs);
        status.Enter(NodePhase.Starting);
    }

    public string ClusterId => logs.ClusterId;

    /// <summary>Gets whether the node has to start again with the cluster id of its voters.</summary>
    public bool HasFoundCluster => discovery.Found.IsCompletedSuccessfully;

    /// <summary>Gets whether the node has to start again, because its cluster has other default timings than it predicted.</summary>
    public bool NeedsOtherTimings { get; private set; }

    /// <summary>The addresses that are open; empty until the node serves.</summary>
    public IReadOnlyList<BoundListener> Listeners { get; private set; } = [];

    /// <summary>Gets the voters of the metadata quorum; null until the node has read them.</summary>
    public IReadOnlyList<VoterOptions>? Voters => actors is { } system ? ClusterVoters.Of(system).Current : null;

    /// <summary>Where metrics are answered; null for nowhere.</summary>
    public int? MetricsPort => monitoring?.Port;

    /// <summary>What serves clients; null before that, and on a node that serves none.</summary>
    public NodeParts? Parts { get; private set; }

    /// <summary>What takes clients; null until the node serves.</summary>
    public ListenerHost? Host { get; private set; }

    /// <summary>Gets what services connect to; null until the node serves, and while <see cref="IsMetadataTooOld"/>.</summary>
    public GatewayTarget? GatewayTarget { get => IsMetadataTooOld ? null : field; private set; }

    /// <summary>Gets whether the node serves no clients because of <c>cluster.membership.max-metadata-age</c>.</summary>
    public bool IsMetadataTooOld => Host?.MetadataAge?.IsExceeded() == true;

    /// <summary>Gets the same for a worker that is not a broker.</summary>
    public WorkerTarget? WorkerTarget { get; private set; }

    /// <summary>What the console is told; null until the node serves, and where there is no console.</summary>
    public NodeFigures? Figures { get; private set; }

    /// <summary>Decides what clients may do; null until the node serves.</summary>
    public NodeAccess? Access { get; private set; }

    /// <summary>Opens the logs: after an unclean stop they are recovered here.</summary>
    /// <param name="ending">How the node is to end; asked when it is stopped.</param>
    /// <exception cref="LogDirectoryException">A directory cannot be used.</exception>
    public static NodeIncarnation Open(
        BrokerOptions options, NodeEnvironment environment, ILogger logger, NodeWorkers workers, Func<NodeEnding> ending) =>
        new(options, environment, logger, workers, ending);

    public string DescribeActors() => actors is { } system ? ActorTree.Print(system) + environment.DescribeServiceActors?.Invoke() : "";

    /// <summary>Runs until it is asked to stop.</summary>
    /// <param name="ready">Called when the node serves.</param>
    /// <returns>False when the cluster went on without this node.</returns>
    /// <exception cref="ListenerException">The node cannot listen for clients or for other nodes.</exception>
    /// <exception cref="IOException">The node's actors ended after a failure.</exception>
    public async Task<bool> RunAsync(Action ready, CancellationToken stop)
    {
        using var address = ClusterPort.Take(options);
        if (await TryResolve(stop).ConfigureAwait(false) is not { } resolved)
        {
            return true;
        }

        using var progress = new StartProgress("the actor system", logger, environment.Clocks.Waits);
        using var tls = resolved.Cluster is { IsClustered: true, Tls: { } encryption } ? NodeTls.Open(resolved.Cluster.Encryption, encryption, logger, environment.Clocks.Waits) : null;
        var links = NodeLinks.Start(resolved, logs.ClusterId, environment.Clocks.Waits, tls, environment.Wires, logger);
        await using var network = links?.Network;
        var advertised = links?.Advertise(resolved) ?? resolved;
        var reporter = new SelfReporter(options, environment, logs, tls);
        var system = StartActors(advertised, tls, reporter);
        actors = system;
        var settings = reporter.Settings = new SettingsReporter(options, environment,
            () => AkkaSettingsReader.Read(system.Settings.Config, advertised, environment.WorkTopics.Keys, hasProfile));
        status.Explain(settings.Report);
        status.Explain(reporter.Report);
        OwnStart.Begin(system);
        AkkaLog.Start(system, environment.Loggers.CreateLogger("ActorBroker.Actors"), environment.LogLevels);
        var node = system.ActorOf(ActorProps.Of(() => new NodeActor()), "node");
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _ = system.WhenTerminated.ContinueWith(_ => ended.Cancel(), TaskScheduler.Default);
        _ = discovery.Found.ContinueWith(_ => ended.Cancel(), stop, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        if (resolved.Cluster.IsClustered)
        {
            // A node that was removed releases its clients first, without waiting for its actors to stop.
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "close-listeners", () =>
            {
                _ = ended.CancelAsync();
                return Task.FromResult(Akka.Done.Instance);
            });
        }

        var start = new NodeStart(system, node, links?.Advertise(options) ?? options, logs, metrics, environment.Clocks, links, meters, ended.Token)
        {
            Services = environment.Services,
            Progress = progress,
            Memory = environment.Memory,
            LogLevels = environment.LogLevels,
            SchemaValidator = environment.SchemaValidator,
        };
        ProcessMetrics.Declare(meters, OpenFileLimit.OfProcess);
        MemoryMetrics.Declare(meters, environment.Memory);
        ReportMetrics.Declare(meters, reporter);
        _ = new ActorMetrics(meters, system, node);
        ExceptionDispatchInfo? missingKey = null;
        try
        {
            await Serve(start, reporter, ready, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Asked to stop while it was starting, or its actors ended.
        }
        catch (EncryptionException error) when (Parts is null)
        {
            missingKey = ExceptionDispatchInfo.Capture(error);
        }
        catch (Exception error) when (IsCausedByShutdown(error, system))
        {
            NodeTrace.Interrupted(logger, error.Message);
        }
        finally
        {
            progress.Dispose();
            status.Enter(NodePhase.Stopping);
            await (ending() == NodeEnding.InOrder ? CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance) : system.Terminate()).ConfigureAwait(false);
            await system.WhenTerminated.ConfigureAwait(false);
            if (resolved.Cluster.IsClustered)
            {
                RemotingCaches.Release(system);
            }
        }

        if (missingKey is not null)
        {
            // The broker has not registered, so the next start needs no recovery.
            logs.Close(BrokerEpochFile.Previous(logs).Value);
            missingKey.Throw();
        }

        var isStopped = stop.IsCancellationRequested;
        if (HasFoundCluster)
        {
            var clusterId = await discovery.Found.ConfigureAwait(false);
            discovery.Adopt(clusterId);
            logs.Close();
            NodeTrace.ClusterIdAdopted(logger, clusterId);
            return isStopped;
        }

        // A controller that could not replay its damaged journal starts again, and then copies it from the other voters.
        var canRepair = journal?.Damage is not null && VoterTracker.HasOtherVoters(environment.Files, options);
        if (!isStopped && !canRepair && !NeedsOtherTimings
            && CoordinatedShutdown.Get(system).ShutdownReason is not CoordinatedShutdown.ClusterDowningReason)
        {
            throw new IOException("the node's actors stopped after a failure; see the log for the cause");
        }

        // A node that rejoins has not crashed: its logs need no recovery, and its replicas stay eligible.
        if (ending() != NodeEnding.Killed)
        {
            logs.Close((registration ?? BrokerEpochFile.Previous(logs)).Value);
            NodeTrace.Stopped(logger);
        }

        return isStopped;
    }

    public void Dispose()
    {
        logs.Dispose();
        EndMetrics();
        status.Dispose();
    }

    /// <summary>A terminating system creates no actors or timers. A node that was removed rejoins, whatever failed meanwhile.</summary>
    private static bool IsCausedByShutdown(Exception error, ActorSystem system) => CoordinatedShutdown.Get(system).ShutdownReason switch
    {
        null => false,
        CoordinatedShutdown.ClusterDowningReason => true,
        _ => error is InvalidOperationException or AkkaException,
    };

    private PeerSetup PeerSetupOf(BrokerOptions resolved, NodeTls? tls, SelfReporter reporter) =>
        new(resolved.Node.Id, logs.ClusterId, resolved.Cluster.Cookie)
        {
            AlternateCookie = resolved.Cluster.AlternateCookie,
            Tls = tls?.Peers,
            OnOtherCluster = discovery.IsWanted ? discovery.OnOtherCluster : null,
            OnRejected = reporter.OnPeerRejected,
        };

    private void EndMetrics()
    {
        monitoring?.Dispose();
        metrics.Dispose();
        meters.Dispose();
    }

    private async Task Serve(NodeStart start, SelfReporter reporter, Action ready, CancellationToken stop)
    {
        start.Progress.Enter("the local copy of the metadata");
        journal = journalRepair?.Open(logs, start.Time);
        var metadata = await MetadataParts.StartAsync(
            start, journal, () => new ControllerCore(NodeParts.RulesOf(options, logs)), stop).ConfigureAwait(false);
        discovery.OnJoined();
        NeedsOtherTimings = !ConfirmProfile(metadata.Cluster.Image);
        if (NeedsOtherTimings)
        {
            return;
        }

        reporter.Settings!.Cluster = metadata.Cluster;
        var settingsService = new SettingsService(start.System, options, metadata.Cluster, reporter);
        if (options.Cluster.IsClustered)
        {
            await start.StartPart(settingsService.Peers.Service, SettingsService.ActorName).ConfigureAwait(false);
        }

        if (options.Node.Roles.HasFlag(NodeRoles.Broker) || options.Node.IsWorker)
        {
            NodeEncryption.DemandKeys(options.Encryption.Keys, metadata.Cluster.Image);
        }

        status.Follow(() => metadata.Cluster.Image);
        if (options.Cluster.IsClustered)
        {
            workers.Attach(start.System, metadata.Cluster);
        }

        start.Progress.Enter("the controller to store the initial users and settings");
        if (options.FirstUsers.Count > 0)
        {
            await FirstUsers.CreateAsync(options, metadata, logger, stop).ConfigureAwait(false);
        }

        if (options.Node.Roles.HasFlag(NodeRoles.Broker))
        {
            await FirstMinInSyncReplicas.StoreAsync(options, metadata, logger, stop).ConfigureAwait(false);
            await ServeClients(start, metadata, settingsService, ready, stop).ConfigureAwait(false);
            return;
        }

        if (options.Node.IsWorker)
        {
            ServeWork(start.Links!, metadata.Cluster);
            if (start.Clocks.Policy is ClusterClock clock)
            {
                _ = WorkerClock.FollowAsync(clock, WorkerTarget!, stop);
            }
        }

        OnReady(start, ready);
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns whether the actor system has the timings that the cluster's other nodes expect.</summary>
    private bool ConfirmProfile(ClusterImage image)
    {
        if (options.ClusterAkkaHocon is null)
        {
            return true;
        }

        var applies = ClusterDefaults.HasProfile(image);
        environment.ProfileHint.Confirm(logs, applies);
        if (applies == hasProfile || !AkkaSettingsReader.DependsOnProfile(options))
        {
            return true;
        }

        NodeTrace.OtherTimings(logger, applies ? "the built-in timings" : "the timings from before they were built in");
        return false;
    }

    private void ServeWork(NodeLinks links, ClusterState cluster)
    {
        var authorizer = options.Authorizer.Enabled ? new StandardAuthorizer(options.Authorizer, () => cluster.Image.Acls) : null;
        var peers = new PeerTunnels(links.Network, cluster, workers.TunnelAddressOf).WatchBrokers();
        WorkerTarget = new WorkerTarget(cluster, peers, authorizer, environment.AcceptServiceChannel);
        links.Network.Tunnels.Handler = WorkerTarget.Accept;
        status.Explain(DescribeActors);
    }

    /// <summary>From the registration of the broker until it is asked to stop.</summary>
    private async Task ServeClients(NodeStart start, MetadataParts metadata, SettingsService settings, Action ready, CancellationToken stop)
    {
        var node = await NodeParts.StartAsync(start, metadata).ConfigureAwait(false);
        Parts = node;
        start.Progress.Enter("the listeners");
        node.Shares.Groups.Queues!.Finder = environment.FindQueue;
        if (options.Cluster.IsClustered)
        {
            LeaderConfirmations.FollowVoters(node, start, metadata.Cluster);
        }

        await using var tiering = new NodeTiering(node, environment);
        CoordinatorMetrics.Declare(meters, node.Broker, node.Groups, node.Transactions.Coordinators);
        status.Explain(new GroupReporter(metadata.Cluster, node.Groups, environment.Clocks.Policy));
        using var storage = new StorageMeter(
            options.Node.Id, metadata.Cluster, node.Broker.Partitions, environment.Usage, environment.Clocks.Waits);
        var quotas = new NodeQuotas(options.Quotas)
        {
            Time = environment.Clocks.Policy,
            Memory = environment.Memory,
            Usage = environment.Usage,
            Storage = storage,
        };
        node.Broker.QuotaUsage = () => quotas.Used(environment.Clocks.Policy);
        var servingSince = environment.Clocks.Waits.GetTimestamp();
        node.Broker.Resources = () => ResourceReader.Read(
            node.Broker, environment.Memory ?? MemoryBudget.Unlimited, environment.Clocks.Waits.GetElapsedTime(servingSince));
        using var partitionMemory = node.Broker.PartitionMemory =
            environment.Memory is { } budget ? new(node.Broker, budget, environment.Clocks.Waits) : null;
        using var aclMemory = node.Broker.AclMemory =
            environment.Memory is null ? null : new(() => metadata.Cluster.Image.Acls, environment.Memory, environment.Clocks.Waits);
        quotas.Follow(metadata.Cluster);
        quotas.Declare(meters, environment.Clocks.Policy);
        await using var access = NodeAccess.Of(node, environment);
        status.Explain(access.Explain);
        await using var forwarding = options.ClientMetrics.OtlpEndpoint is null || environment.ClientMetrics is not null ? null : ForwardClientMetrics();
        status.Explain(DescribeActors);
        var receiver = environment.ClientMetrics ?? forwarding;
        var clients = environment.HasConsole && options.Console.ClientMetrics ? new ClientMetricsTable(receiver, environment.Clocks.Waits) : null;
        await using var mirroring = new NodeMirroring(node, new NodeGateway(options, () => GatewayTarget), environment);
        var handlers = ServedApis.Create(node.Broker, node.Groups, node.Transactions, node.Shares, clientMetrics: clients ?? receiver);
        var commits = handlers.Handlers.OfType<Server.Handlers.EndTxnHandler>().Single().Commits;
        handlers = new HandlerTable((environment.BeforeHandlers?.Invoke(handlers) ?? handlers).Handlers)
        {
            Unlisted =
            [
                .. mirroring.CreateHandlers(commits),
                new Server.Handlers.RestoreTopicHandler(node.Broker),
                new Server.Handlers.SteerGroupHandler(node.Broker, node.Groups),
                new Server.Handlers.DeletedTopicsHandler(node.Broker),
            ],
        };
        await using var host = new ListenerHost(
            options.Listeners, options.Network, options.Limits, handlers, environment.Loggers, live: node.Broker.Live,
            rules: new ClientRules
            {
                Authorizer = access.Authorizer,
                Audit = access.Trail,
                Quotas = quotas,
                Logins = LoginsOf(node.Broker),
            },
            meters: meters)
        {
            Wires = environment.Wires,
            Isolation = IsolationSweeperOf(metadata.Cluster),
        };
        host.Bind();
        node.Broker.Stores = host;
        settings.Attach(node.Broker, host);
        node.Broker.ServiceProblems = environment.ServiceProblems;
        var encryption = new NodeEncryption(node.Broker, environment, logger) { IsFounder = metadata.Cluster.Image.Brokers.IsEmpty };
        var epoch = await node.JoinAsync(
            host.Listeners.Select(listener => new BrokerEndpoint(listener.Name, listener.AdvertisedHost, listener.AdvertisedPort, listener.Protocol)), stop).ConfigureAwait(false);
        registration = epoch;
        status.Registered(epoch);
        if (ClusterDefaults.IsUnsynced(options, metadata.Cluster.Image))
        {
            NodeTrace.Unsynced(logger, UnsyncedEntry.Cause, UnsyncedEntry.Advice);
        }

        await encryption.StartAsync(stop).ConfigureAwait(false);
        start.Progress.Enter("the partitions that this broker leads");
        await node.Broker.WhenLeading(epoch).WaitAsync(stop).ConfigureAwait(false);
        storage.Refresh();
        if (options.Cluster.IsClustered)
        {
            // With a block of producer ids in reserve, new producers can start while there is no controller.
            _ = node.Broker.ProducerIds.WhenAtHandAsync();
        }

        if (options.Cluster is { IsClustered: true, Membership.MaxMetadataAgeMs: > 0 and var maxAgeMs })
        {
            host.MetadataAge = new MetadataAgeLimit(metadata.Cluster, maxAgeMs, static () => Environment.TickCount64, logger);
        }

        host.Start();
        var peers = new PeerTunnels(start.Links?.Network, metadata.Cluster, workers.TunnelAddressOf).WatchBrokers();
        var target = GatewayTarget = new GatewayTarget(node.Broker, host, peers, environment.AcceptServiceChannel)
        {
            Shares = node.Shares,
            QueueCleaner = new(node.Broker, node.Shares.States, start.Metrics, logger),
            DiskIgnoresCase = node.Start.Logs.IgnoresCase,
            Clock = start.Clocks.Policy,
            AcceptPeer = environment.AcceptPeerChannel,
        };
        start.Links?.AcceptTunnels(target);
        mirroring.FollowLinks();
        tiering.Start();
        await using var figures = await StartFigures(node, host, quotas, clients).ConfigureAwait(false);
        new LagMetrics(figures.Lag, options.Metrics.MaxGroups, environment.Clocks.Policy).Declare(meters);
        Figures = figures;
        Access = access;
        Host = host;
        Listeners = host.Listeners;
        OnReady(start, ready);
        await host.CheckAdvertisedAsync().ConfigureAwait(false);
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        status.Enter(NodePhase.Stopping);
        NodeTrace.Stopping(logger);
        await mirroring.DisposeAsync().ConfigureAwait(false);
        var isGraceful = ending() == NodeEnding.InOrder && !start.System.WhenTerminated.IsCompleted
            && CoordinatedShutdown.Get(start.System).ShutdownReason is null;
        if (options.Cluster is { IsClustered: true, ControlledShutdown: true } && isGraceful && !await node.LeaveAsync().ConfigureAwait(false))
        {
            NodeTrace.LeftUncontrolled(logger, options.Node.ShutdownTimeoutMs);
        }

        var drainMs = Math.Min(options.Node.ShutdownTimeoutMs, metadata.Cluster.Connectivity.IsQuorumLost ? MaxDrainWithoutQuorumMs : int.MaxValue);
        await host.StopAsync(isGraceful ? TimeSpan.FromMilliseconds(drainMs) : TimeSpan.Zero).ConfigureAwait(false);
    }

    private IsolationSweeper? IsolationSweeperOf(ClusterState cluster) =>
        options.Cluster is { IsClustered: true, Membership.IsolatedConnectionTimeoutMs: > 0 and var timeoutMs }
            ? new IsolationSweeper(cluster, TimeSpan.FromMilliseconds(timeoutMs), environment.Clocks.Waits)
            : null;

    private async Task<NodeFigures> StartFigures(NodeParts node, ListenerHost host, NodeQuotas quotas, ClientMetricsTable? clients)
    {
        var source = new FiguresSource(
            node.Start.System, node.Start.Node, node.Broker, node.Groups, node.Shares, () => host.ConnectionCount, () => quotas.Used(environment.Clocks.Policy), () => status.Report);
        var figures = new NodeFigures(
            source, clients, environment.HasConsole, environment.Loggers.CreateLogger("ActorBroker.Console"), environment.Clocks)
        {
            Memory = environment.Memory,
        };
        await node.Start.StartPart(figures.Peers.Service, figures.Peers.ActorName).ConfigureAwait(false);
        node.Broker.DescribeLag = figures.Lag.DescribeAsync;
        node.Broker.DescribeUsage = figures.DescribeUsage;
        return figures;
    }

    private OtlpClientMetrics ForwardClientMetrics() => new(options.ClientMetrics, options.Node.Id, environment.Loggers.CreateLogger("ActorBroker.ClientMetrics"), environment.Clocks.Waits);

    /// <summary>Loads nothing of logins where nobody logs in.</summary>
    private IReadOnlyDictionary<string, SaslServers> LoginsOf(Broker broker) =>
        options.Listeners.Any(static listener => listener.Sasl is not null) || ProtocolLogins.IsAnyRequired(options)
            ? broker.CreateSaslServers(options.Listeners, environment.Loggers, options, environment.FailedLogins)
            : new Dictionary<string, SaslServers>();

    private void OnReady(NodeStart start, Action ready)
    {
        start.Progress.Dispose();
        status.Enter(NodePhase.Serving);
        OwnStart.End(actors!);
        ready();
        NodeTrace.Ready(logger, options.Node.Id, logs.ClusterId, environment.Clocks.Waits.GetElapsedTime(started).TotalMilliseconds);
    }

    /// <returns>Null when the node was asked to stop before its address was known.</returns>
    /// <exception cref="ListenerException">The name of the node's address is not known.</exception>
    private async Task<BrokerOptions?> TryResolve(CancellationToken stop)
    {
        try
        {
            return await ClusterAddress.ResolveAsync(options, logger, stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <exception cref="ListenerException">The node cannot listen for the others.</exception>
    private ActorSystem StartActors(BrokerOptions resolved, NodeTls? tls, SelfReporter reporter)
    {
        try
        {
            var config = ClusterHocon.ConfigOf(resolved, environment.WorkTopics.Keys, hasProfile);
            // With a setup Akka.NET also looks for an app.config, and loads the XML library for it.
            return resolved.Cluster.IsClustered
                ? ActorSystem.Create(
                    ClusterHocon.SystemName,
                    ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), PeerSetupOf(resolved, tls, reporter)))
                : ActorSystem.Create(ClusterHocon.SystemName, config);
        }
        catch (Exception e) when (SocketCause(e) is { } cause)
        {
            throw ClusterAddress.Unusable(resolved, cause);
        }
    }

    /// <summary>Akka.NET wraps it in aggregates of aggregates.</summary>
    private static SocketException? SocketCause(Exception? e) => e is null or SocketException ? e as SocketException : SocketCause(e.InnerException);
}
