using System.Collections.Immutable;
using ActorBroker.Controllers;
using ActorBroker.Engine;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Membership.Connectivity;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;

namespace ActorBroker.Node;

/// <summary>What knows the cluster: the node's copy of the metadata journal, the controller or the way to it, and the image that follows.</summary>
/// <param name="Controller">To ask with commands: this node's controller, or whichever node's it is just now.</param>
internal sealed record MetadataParts(ClusterState Cluster, IActorRef Controller)
{
    private const string SingletonManager = "controller";
    public const string ControllerRole = ClusterMembers.ControllerRole;

    /// <summary>Two controllers for a while do no harm, since a new one's epoch stops the other's decisions: nobody waits for the end of one that fell silent. Zero would stand for the cluster's margin.</summary>
    private static readonly TimeSpan RemovalMargin = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan TickAlone = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Starts them, and waits until the image is as new as the controller's: for the first time that takes a majority of the controllers.</summary>
    /// <param name="journal">Null on a node that is not a controller.</param>
    public static async Task<MetadataParts> StartAsync(
        NodeStart start, MetadataJournal? journal, Func<ControllerCore> core, CancellationToken stop)
    {
        var (options, logs) = (start.Options, start.Logs);
        var isCopy = journal?.Origin.IsCopy == true;
        ImageFile? file = null;
        ClusterState cluster;
        if (journal is not null)
        {
            cluster = new ClusterState(logs.ClusterId, journal.SnapshotImage, journal.Earlier);
        }
        else
        {
            file = ImageFile.Open(logs, start.Time, TimeSpan.FromMilliseconds(options.Cluster.ImageStoreIntervalMs), out var image);
            cluster = new ClusterState(logs.ClusterId, image, EarlierReplicas.Of(logs.Logs.Select(static log => (log.Partition, log.TopicId)), options.Node.Id));
            cluster.Earlier.NoteOwn(image);
            cluster.Earlier.EndOwn(image.Version);
        }

        if (journal is not null)
        {
            journal.AssumesRestored = options.Cluster.Quorum.AssumeRestored;
            await start.StartPart(JournalReplicaActor.Create(journal, cluster, PolicyOf(options.Cluster.Quorum), start.Time), "journal").ConfigureAwait(false);
        }

        var controller = options.Cluster.IsClustered
            ? await StartInCluster(start, journal, isCopy, cluster, core).ConfigureAwait(false)
            : await start.StartPart(ControllerSupervisor.Create(Alone(start, journal!, cluster, core)), "controller").ConfigureAwait(false);
        var commands = options.Cluster.IsClustered ? await StartGateway(start, controller, cluster).ConfigureAwait(false) : controller;
        var metadata = await start.StartPart(MetadataSubscriberActor.Create(options.Node.Id, cluster, controller, file), "metadata").ConfigureAwait(false);
        start.Progress.Enter("the metadata from the active controller");
        await metadata.Ask(MetadataSubscriberActor.WhenSynced.Instance, Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false);
        return new MetadataParts(cluster, commands);
    }

    private static Task<IActorRef> StartGateway(NodeStart start, IActorRef proxy, ClusterState cluster)
    {
        var timeout = TimeSpan.FromMilliseconds(start.Options.Cluster.ControllerTimeoutMs);
        var maxClientWait = TimeSpan.FromMilliseconds(start.Options.Limits.ControllerWaitMaxMs);
        return start.StartPart(ControllerGateway.Create(proxy, cluster, timeout, maxClientWait, start.Time), "gateway");
    }

    /// <summary>Joins the cluster; the controller is a singleton on the nodes of that role, and everybody finds it through a proxy.</summary>
    private static async Task<IActorRef> StartInCluster(
        NodeStart start, MetadataJournal? journal, bool isCopy, ClusterState cluster, Func<ControllerCore> core)
    {
        var (system, options) = (start.System, start.Options);
        var voters = new VoterTracker(start, journal);
        var mayBeOutdated = journal is not null && (journal.Outline.Voters is null || journal.AssumesRestored || isCopy);
        var bootstrap = system.ActorOf(
            ActorProps.Of(() => new BootstrapActor(options.Node.Id, options.Cluster.Voters, options.Cluster.Membership, start.Time)
            {
                MayBeOutdated = mayBeOutdated,
            }),
            BootstrapActor.Name);
        if (journal is not null)
        {
            var live = new LiveOptions(options, cluster);
            var setup = WithLimits(new ControllerSetup(options.Node.Id, voters.Founders, journal, cluster, core, start.Time), options.Cluster.Quorum) with
            {
                Regularly = [.. Regularly(options.Cluster), .. TokenSweeps(start)],
                Metrics = Metrics(start, cluster),
                Balancing = () => live.Current.Balancing,
                FindPaths = () => voters.Paths,
                OtherNodes = () => MemberFeatures.Read(system, voters.Paths.Voters.Keys),
            };
            ControllerPersistence.Of(system).Provide(setup);
            var settings = ClusterSingletonManagerSettings.Create(system).WithRole(ControllerRole).WithRemovalMargin(RemovalMargin);
            system.ActorOf(ClusterSingletonManager.Props(ControllerSupervisor.Create(setup), PoisonPill.Instance, settings), SingletonManager);
        }

        var proxy = system.ActorOf(
            ClusterSingletonProxy.Props($"/user/{SingletonManager}", ClusterSingletonProxySettings.Create(system).WithRole(ControllerRole)), SingletonManager + "-proxy");
        await start.StartPart(ActorProps.Of(() => new VoterWatchActor(voters, proxy)), "voters").ConfigureAwait(false);
        if (journal is not null)
        {
            var absence = TimeSpan.FromMilliseconds(options.Cluster.Membership.AbsenceTimeoutMs);
            await start.StartPart(ActorProps.Of(() => new BrokerWatchActor(options.Node.Id, cluster, proxy, absence, start.Time)), "watch").ConfigureAwait(false);
        }

        var connectivity = ActorProps.Of(() => new ConnectivityActor(options.Cluster, report => Publish(report, cluster), start.Time));
        await start.StartPart(connectivity, "connectivity").ConfigureAwait(false);
        start.Progress.Enter("a cluster to join, which needs a majority of the voters");

        // A node that cannot join may still receive metadata. It must not go on to bind ports on which clients would hang.
        await bootstrap.Ask(new BootstrapActor.WhenJoining(), Timeout.InfiniteTimeSpan, start.Stop).ConfigureAwait(false);
        return proxy;
    }

    private static void Publish(ConnectivityReport report, ClusterState cluster) => cluster.Connectivity = new NodeConnectivity
    {
        IsQuorumLost = report.Quorum != QuorumContact.Reached,
        IsQuorumStopped = report.Quorum == QuorumContact.Stopped,
        IsIsolated = report.Quorum == QuorumContact.Isolated,
        CutLinks = report.CutLinks,
    };

    /// <summary>Nobody else is to be missed soon, and nothing is lost on the way to oneself: decisions do not wait for ticks, so they may be rare, and an idle node is cheap.</summary>
    private static ControllerSetup Alone(NodeStart start, MetadataJournal journal, ClusterState cluster, Func<ControllerCore> core)
    {
        var setup = WithLimits(ControllerSetup.Alone(start.Options.Node.Id, journal, cluster, core, start.Time), start.Options.Cluster.Quorum);
        return setup with { Tick = setup.Tick > TickAlone ? setup.Tick : TickAlone, Regularly = TokenSweeps(start), Metrics = Metrics(start, cluster) };
    }

    private static ControllerMetrics Metrics(NodeStart start, ClusterState cluster)
    {
        var metrics = new ControllerMetrics();
        metrics.Declare(start.Meters, cluster);
        return metrics;
    }

    private static SnapshotPolicy PolicyOf(QuorumOptions quorum) => new(quorum.SnapshotMaxBytes, quorum.SnapshotMaxRecords);

    private static ControllerSetup WithLimits(ControllerSetup setup, QuorumOptions quorum) => setup with
    {
        Tick = TimeSpan.FromMilliseconds(quorum.TickMs),
        MaxWaiting = quorum.MaxWaiting,
        MaxBatchesInFlight = quorum.MaxBatchesInFlight,
        MaxEventsOfBatch = quorum.MaxEventsOfBatch,
        RestartMaxPause = TimeSpan.FromMilliseconds(quorum.RestartMaxPauseMs),
    };

    private static ImmutableArray<(Func<ControllerCommand> Command, TimeSpan Interval)> Regularly(ClusterOptions cluster) =>
    [
        (static () => new ExpireSessions(), ExpiryInterval),
        .. cluster.AutoLeaderRebalance ? [(static () => new BalanceLeaders(), DurationLimit.ToTimeSpan(cluster.LeaderImbalanceCheckIntervalMs))] : Array.Empty<(Func<ControllerCommand>, TimeSpan)>(),
    ];

    /// <summary>Only where there can be tokens.</summary>
    private static ImmutableArray<(Func<ControllerCommand> Command, TimeSpan Interval)> TokenSweeps(NodeStart start) => start.Options.DelegationTokens is { SecretKey: not null } tokens
        ? [(() => new SweepTokens(start.Clocks.ExpiryNowMs),
            TimeSpan.FromMilliseconds(Math.Min(tokens.ExpiryCheckIntervalMs, int.MaxValue)))]
        : [];
}
