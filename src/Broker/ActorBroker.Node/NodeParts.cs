using ActorBroker.Controllers;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Engine;
using ActorBroker.Membership;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Hosting;
using ActorBroker.Replicas.Metrics;
using ActorBroker.Replicas.Pacing;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Replicating;
using ActorBroker.Replicas.Streams;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Replication;
using ActorBroker.Server;
using ActorBroker.Server.Configs;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace ActorBroker.Node;

/// <summary>The actors of a broker, started in the order in which they need each other, and the <see cref="Broker"/> that handlers see of them.</summary>
internal sealed class NodeParts
{
    private readonly IActorRef lifecycle;

    private NodeParts(NodeStart start, IActorRef lifecycle, Broker broker, GroupCoordinators groups, NodeTransactions transactions, NodeShares shares)
    {
        Start = start;
        this.lifecycle = lifecycle;
        Broker = broker;
        Groups = groups;
        Transactions = transactions;
        Shares = shares;
    }

    /// <summary>What they were started with.</summary>
    public NodeStart Start { get; }

    public Broker Broker { get; }

    public GroupCoordinators Groups { get; }

    public NodeTransactions Transactions { get; }

    public NodeShares Shares { get; }

    private DurabilityLedger? Ledger { get; init; }

    /// <summary>Starts this node's replicas, which wait for its registration, and the coordinators that belong to them.</summary>
    public static async Task<NodeParts> StartAsync(NodeStart start, MetadataParts metadata)
    {
        var (options, logs, clocks) = (start.Options, start.Logs, start.Clocks);
        var (cluster, controller) = metadata;
        var live = new LiveOptions(options, cluster);
        FollowCordons(logs, live);
        var identity = new BrokerIdentity(
            options.Node.Id, logs.ClusterId, Guid.NewGuid(), options.Node.Rack, BrokerEpochFile.Previous(logs), [.. logs.Directories.Select(directory => directory.State.Id.Value)])
        {
            Replication = ReplicationDefaults.Of(options),
            FindLogChanges = image => LogCensus.Take(logs, image, options.Node.Id),
        };
        var ledger = options.Cluster.IsClustered ? new DurabilityLedger(logs, identity.IncarnationId) : null;
        if (ledger?.Report is { } report)
        {
            identity = identity with
            {
                TrackedIncarnations = report.Incarnations,
                UnsyncedTopics = report.UnsyncedTopics,
                TruncatedPartitions = report.TruncatedPartitions,
            };
        }

        var heartbeats = TimeSpan.FromMilliseconds(options.Cluster.BrokerHeartbeatIntervalMs);
        var controllerTimeout = TimeSpan.FromMilliseconds(options.Cluster.ControllerTimeoutMs);
        var retryInterval = TimeSpan.FromMilliseconds(options.Replicas.RetryIntervalMs);
        var disks = options.Cluster.IsClustered ? new DiskMonitor(logs, start.Time, options.Cluster.Health.SlowSyncThresholdMs) : null;
        var health = disks is null ? null : StartHealthReports(start, cluster, disks);
        Metrics.HealthMetrics.Declare(start.Meters, options.Node.Id, cluster, clocks, disks);
        var lifecycle = await start.StartPart(ActorProps.Of(() => new BrokerLifecycleActor(
            identity, cluster, controller, heartbeats, () => StandingOf(logs),
            () => !cluster.Connectivity.IsQuorumLost && HasControllers(start))
        {
            ControllerTimeout = controllerTimeout,
            Health = health,
        }), "lifecycle").ConfigureAwait(false);
        foreach (var directory in logs.Directories)
        {
            directory.State.RoomChanged += () => lifecycle.Tell(BrokerLifecycleActor.RoomChanged.Instance, ActorRefs.NoSender);
        }

        // Retention can run before the MQTT service has started.
        var partitions = new LocalPartitions
        {
            AwaitsRequiredOffsets = topic => options.Mqtt.HasListener && live.Current.Mqtt.MessageTopics().Contains(topic)
                && cluster.Image is var image
                && image.LevelOf(Feature.ServicesVersion) >= 1 && image.FindTopic(options.Mqtt.SessionTopic) is not null
                && image.FindMirror(options.Mqtt.SessionTopic) is not { IsReadOnly: true },
        };
        var settings = new ReplicaSettings(
            options.Node.Id, (image, topic) => ConfigView.TypedTopic(live, image, topic), DurationLimit.ToTimeSpan(options.Storage.RetentionCheckIntervalMs), clocks)
        {
            Incarnation = identity.IncarnationId,
            Ledger = ledger,
            OnUncleanElection = start.Services?.RecordUncleanElection,
            DefinitionTopics =
            [
                options.Queues.Topic, options.Mqtt.SessionTopic, options.Sql.CommandTopic, options.Connect.ConfigTopic,
                options.Connect.StatusTopic,
            ],
            HasDeletions = topic => topic == options.Mqtt.WaitingTopic || topic == options.Connect.OffsetTopic
                || (options.Mqtt.HasListener && live.Current.Mqtt.MessageTopics().Contains(topic)),
            HasRemoteStore = options.Tiering.IsEnabled,
            Restarts = RestartsOf(options.Replicas),
            RetryInterval = retryInterval,
            RepairTimeout = TimeSpan.FromMilliseconds(options.Replicas.RepairTimeoutMs),
            RepairPause = TimeSpan.FromMilliseconds(options.Replicas.RepairPauseMs),
            ProducerIdExpirationMs = () => live.Current.Producers.IdExpirationMs,
            ProducerExpiryInterval = TimeSpan.FromMilliseconds(options.Producers.IdExpirationCheckIntervalMs),
            Replication = options.Cluster.IsClustered ? Replication(start, metadata) : null,
        };
        _ = new ReplicaMetrics(start.Meters, partitions, settings.Replication?.Counts ?? new ReplicationCounts(), options.Metrics.MaxPartitions);
        if (settings.Replication is { } replication)
        {
            var region = await StartRegionAsync(start, settings).ConfigureAwait(false);
            settings = settings with { Region = region };
            start.Links!.Network.IsFirstVersionSpoken = () => cluster.Image.MayHaveFirstRelease;
            await start.StartPart(
                StreamWatchActor.Create(options.Node.Id, partitions, replication with { Region = region }, start.Links.Receiver, new ImagePeers(cluster), start.Links.Network.SetPeers), "replication").ConfigureAwait(false);
        }

        await start.StartPart(ActorProps.Of(() => new FailureActor(identity, cluster, controller, partitions, logs) { ControllerTimeout = controllerTimeout, RetryInterval = retryInterval }), "failures").ConfigureAwait(false);
        var replicas = await start.StartPart(ActorProps.Of(() => new ReplicaManagerActor(settings, cluster, partitions, logs)), "replicas").ConfigureAwait(false);
        var directories = await StartStorage(start, live, partitions).ConfigureAwait(false);
        NodeShares? shares = null;
        var groups = new GroupCoordinators(cluster, partitions, live, clocks, (task, group) => shares?.Begin(task, group));
        groups.Memory.Budget = start.Memory ?? groups.Memory.Budget;
        await start.StartPart(groups.Manager, "groups").ConfigureAwait(false);
        var log = new ActorLogger(Logging.GetLogger(start.System, "broker"));
        var broker = new Broker(live, cluster, partitions, controller, replicas, directories, clocks)
        {
            OnTopicRefused = reason => NodeTrace.TopicRefused(log, reason),
            LogLevels = start.LogLevels,
            ConfigLog = log,
            SchemaValidator = start.SchemaValidator,
        };
        var transactions = await NodeTransactions.StartAsync(
            start.System, cluster, partitions, options.Node.Id, options.Transactions, groups, broker.ProducerIds.TryNext, clocks, start.StartPart).ConfigureAwait(false);
        shares = await NodeShares.StartAsync(
            start.System, cluster, partitions, live, groups, new ShareTopics(() => broker.EnsureTopics([TopicName.ShareGroupState]), broker.EnsureDeadLetterTopic), clocks, start.StartPart).ConfigureAwait(false);
        shares.DeclareMetrics(start.Meters.Create(Metrics.CoordinatorMetrics.MeterName));
        await start.StartPart(ActorProps.Of(() => new DeletedTopicsActor(broker, logs, clocks)), "deleted-topics").ConfigureAwait(false);
        if (options.Cluster.IsClustered)
        {
            await start.StartPart(ActorProps.Of(() => new LoadReporterActor(broker, controller)), "load").ConfigureAwait(false);
        }

        return new NodeParts(start, lifecycle, broker, groups, transactions, shares) { Ledger = ledger };
    }

    /// <summary>The controller's rules that come from the settings.</summary>
    public static ControllerOptions RulesOf(BrokerOptions options, LogManager logs) => new(
        options.Topics.NumPartitions, options.Topics.DefaultReplicationFactor, TopicConfigs.Problem, BrokerConfigs.DynamicProblem)
    {
        TopicConfigDefault = name => options.Topics.Defaults.GetValueOrDefault(name) ?? TopicConfigs.Find(name)?.Default ?? BrokerConfigs.ValueOf(options, name),
        IsListConfig = name => TopicConfigs.IsList(name) || BrokerConfigs.IsList(name),
        IsOfSingleBrokers = BrokerConfigs.IsOfSingleBrokers,
        BrokerConfigsProblem = (settings, ofAllBrokers) => BrokerConfigs.Problem(BrokerConfigs.With(BrokerConfigs.With(options, ofAllBrokers), settings)),
        GroupConfigProblem = (settings, ofAllBrokers) => GroupConfigs.Problem(settings, BrokerConfigs.With(options, ofAllBrokers)),
        BrokerSessionTimeoutMs = options.Cluster.BrokerSessionTimeoutMs,
        LeaderImbalancePerBrokerPercentage = options.Cluster.LeaderImbalancePerBrokerPercentage,
        MaxMovesOfRound = options.Cluster.LeaderRebalanceMaxMoves,
        MaxPartitionsPerRequest = options.Topics.MaxPartitionsPerRequest,
        ClusterId = logs.ClusterId,
        Services = Inventory.Of(options),
        Replication = ReplicationDefaults.Of(options),
        HasClusterProfile = options.ClusterAkkaHocon is not null,
        HasDefaultAudit = true,
        HasDeletedRetention = true,
        DiskIgnoresCase = logs.IgnoresCase,
        Health = options.Cluster.Health,
        AutoLeaderRebalance = options.Cluster.AutoLeaderRebalance,
        HasRemoteStore = options.Tiering.IsEnabled,
        MaxRemoteSegments = options.Tiering.MaxSegments,
        MutationBurstMs = (long)options.Quotas.ControllerWindowNum * options.Quotas.ControllerWindowSizeMs,
        Flapping = new FlappingRule(options.Cluster.Flapping.Limit, options.Cluster.Flapping.WindowMs, options.Cluster.Flapping.PauseMs, options.Cluster.Flapping.MaxPauseMs),
    };

    /// <summary>Tells the cluster that this broker is up, and at which addresses; waits until it may lead.</summary>
    public async Task<BrokerEpoch> JoinAsync(IEnumerable<BrokerEndpoint> endpoints, CancellationToken stop)
    {
        var (control, links) = (Start.Options.Cluster.Advertised, Start.Options.Cluster.Links.Advertised);
        var all = Start.Options.Cluster.IsClustered
            ? endpoints.Append(new BrokerEndpoint(InternalListeners.Cluster, control.Host, control.Port)).Append(new BrokerEndpoint(InternalListeners.Links, links.Host, links.Port > 0 ? links.Port : Start.Links!.Network.Port))
            : endpoints;
        if (Start.Options.Cluster.IsClustered && NodeLinks.OffersTunnels(Start.Options))
        {
            all = all.Append(all.Last() with { Listener = InternalListeners.Tunnels });
        }

        Start.Progress.Enter("the controller to register and unfence this broker");
        var joined = await lifecycle.Ask<BrokerLifecycleActor.Joined>(new BrokerLifecycleActor.Join([.. all]), Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false);
        BrokerEpochFile.Write(Start.Logs, joined.Epoch);
        Ledger?.OnRegistered();
        if (Start.Options.Cluster.IsClustered)
        {
            await FoundingBrokers.WaitAsync(Start, Broker.Cluster).WaitAsync(stop).ConfigureAwait(false);
        }

        return joined.Epoch;
    }

    /// <summary>Lets others lead what this broker leads, for as long as the settings allow.</summary>
    /// <returns>Whether nothing is led here any more.</returns>
    public async Task<bool> LeaveAsync()
    {
        try
        {
            await lifecycle.Ask(BrokerLifecycleActor.Leave.Instance, TimeSpan.FromMilliseconds(Start.Options.Node.ShutdownTimeoutMs)).ConfigureAwait(false);
            return true;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    private static async Task<IActorRef> StartRegionAsync(NodeStart start, ReplicaSettings settings)
    {
        start.Progress.Enter("the replicas' shard region");
        while (true)
        {
            start.Stop.ThrowIfCancellationRequested();
            try
            {
                return await ReplicaSharding.StartAsync(start.System, start.Logs, settings).WaitAsync(start.Stop).ConfigureAwait(false);
            }
            catch (AskTimeoutException)
            {
                // Sharding stops waiting after akka.actor.creation-timeout. A repeated request returns the same region.
            }
        }
    }

    private static HealthReporter StartHealthReports(NodeStart start, ClusterState cluster, DiskMonitor disks)
    {
        start.System.RegisterOnTermination(disks.Dispose);
        var links = new StalledLinks(() => start.Links?.Network.Failing ?? [], node => MemberContact.IsHeard(start.System, node));
        return new HealthReporter(
            start.Options.Node.Id, cluster, start.Options.Cluster.Health, () => disks.SyncLatencyMs, start.Clocks.Policy as ClusterClock)
        {
            FindStalledLinks = links.Find,
        };
    }

    private static DirectoryStanding StandingOf(LogManager logs) => new(
        [.. logs.Directories.Where(static directory => directory.State.IsOffline).Select(static directory => directory.State.Id.Value)],
        [.. logs.Directories.Where(static directory => directory.State.IsCordoned).Select(static directory => directory.State.Id.Value)],
        logs.Directories.All(static directory => directory.State.IsOffline || directory.State.IsFull));

    /// <summary>Which directories are cordoned may change at run time.</summary>
    private static void FollowCordons(LogManager logs, LiveOptions live) => live.Follow(options =>
    {
        foreach (var directory in logs.Directories)
        {
            directory.State.IsCordoned = options.Storage.IsCordoned(directory.Path);
        }
    });

    private static ReplicaRestarts RestartsOf(ReplicaOptions options) => new(
        TimeSpan.FromMilliseconds(options.RestartPauseMs), TimeSpan.FromMilliseconds(options.RestartMaxPauseMs), options.RestartLimit, TimeSpan.FromMilliseconds(options.RestartWindowMs));

    /// <summary>Whether most controller nodes are members of the cluster, and do not leave it.</summary>
    private static bool HasControllers(NodeStart start)
    {
        // A lambda would be kept in a field of its type, with which every node would load the clustering.
        var present = 0;
        var voters = start.Voters.Select(static voter => voter.Id).ToList();
        foreach (var member in Cluster.Get(start.System).State.Members)
        {
            present += voters.Contains(MemberNode.NodeOf(member))
                && member.Status is not (MemberStatus.Exiting or MemberStatus.Down or MemberStatus.Removed) ? 1 : 0;
        }

        return present > voters.Count / 2;
    }

    private static ReplicationSettings Replication(NodeStart start, MetadataParts metadata)
    {
        var options = start.Options.Cluster.Replication;
        var leader = new LeaderSettings
        {
            LagTimeMaxMs = options.LagTimeMaxMs,
            WindowBytes = options.WindowBytes,
            ReadBytes = options.PushMaxBytes,
            CandidateTimeoutMs = options.CandidateTimeoutMs,
            IsDemoted = metadata.Cluster.IsDemoted,
            DefersHighWatermarks = options.ReplicaSelector == ReplicaSelector.Leader,
        };
        return new ReplicationSettings(new ReplicationStreams(start.Links!.Network), metadata.Controller, leader)
        {
            PushBytes = options.PushMaxBytes,
            ControllerTimeout = TimeSpan.FromMilliseconds(start.Options.Cluster.ControllerTimeoutMs),
            Throttles = new ReplicationThrottles(start.Options.Node.Id, metadata.Cluster, start.Time),
            CatchUp = options.CatchUpBytesPerSecond > 0 ? new BandwidthLimit(options.CatchUpBytesPerSecond) : BandwidthLimit.None,
            Pacer = options.CatchUpLatencyIncreasePercent > 0
                ? new CatchUpPacer(new PacingCore(options.CatchUpLatencyIncreasePercent, options.CatchUpMinBytesPerSecond), start.Time)
                : null,
        };
    }

    private static async Task<DataDirectories> StartStorage(NodeStart start, LiveOptions live, LocalPartitions partitions)
    {
        var (options, logs, metrics, time) = (start.Options, start.Logs, start.Metrics, start.Clocks.Policy);
        await start.StartPart(ActorProps.Of(() => new StorageActor(logs, options.Storage, time)), "storage").ConfigureAwait(false);
        await start.StartPart(ActorProps.Of(() => new TransactionWatchActor(partitions, time)), "stalls").ConfigureAwait(false);
        if (options.Storage.Cleaner.Enabled)
        {
            var cleaner = await start.StartPart(ActorProps.Of(() => new CleanerActor(() => live.Current.Storage.Cleaner, partitions, metrics, time)), "cleaner").ConfigureAwait(false);
            live.Follow(_ => cleaner.Tell(CleanerActor.OptionsChanged.Instance, ActorRefs.NoSender));
        }

        if (options.Storage.Scrub.Enabled)
        {
            await start.StartPart(ActorProps.Of(() => new ScrubberActor(options.Storage.Scrub, logs, metrics, partitions)), "scrubber").ConfigureAwait(false);
        }

        var retryInterval = TimeSpan.FromMilliseconds(options.Replicas.RetryIntervalMs);
        var mover = await start.StartPart(
            ActorProps.Of(() => new MoverActor(() => live.Current.Storage.Mover, logs, partitions, time) { RetryInterval = retryInterval }), "mover").ConfigureAwait(false);
        return new DataDirectories(options.Storage.DataDirs, logs, mover);
    }
}
