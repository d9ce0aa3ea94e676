using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace ActorBroker.Node.Workers;

/// <summary>
/// Runs a shard region while the local service accepts work, and keeps an entity alive for every listed unit. The
/// service's topic already remembers the units, so sharding's own store for remembered entities is not used.
/// </summary>
internal sealed class WorkRegionActor : HandlerActor, IWithTimers
{
    /// <summary>The region buffers every attempt while there is no coordinator, so later attempts are less frequent.</summary>
    private const int QuickAttempts = 50;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan SlowRetryInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StateTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RebalanceInterval = TimeSpan.FromSeconds(1);

    /// <summary>Sharding gives an entity five seconds less than this to stop.</summary>
    private static readonly TimeSpan HandOffTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Units hold leases or are fenced, so a new coordinator need not wait. Zero would select the cluster's margin.</summary>
    private static readonly TimeSpan RemovalMargin = TimeSpan.FromMilliseconds(1);

    private readonly string kind;
    private readonly ShardedWork work;
    private readonly Action notify;
    private readonly Dictionary<IActorRef, string> unitsByEntity = [];
    private IActorRef? region;
    private bool isStarting;
    private bool hasStarted;
    private int attempts;

    public WorkRegionActor(string kind, ShardedWork work)
    {
        (this.kind, this.work) = (kind, work);
        var self = Self;
        notify = () => self.Tell(new Reconcile(), ActorRefs.NoSender);
        Receive<Reconcile>(_ => OnReconcile());
        Receive<RegionStarted>(OnRegionStarted);
        Receive<Akka.Actor.Status.Failure>(OnStartFailed);
        Receive<ActorIdentity>(entity => unitsByEntity[Context.Watch(entity.Subject)] = (string)entity.MessageId);
        Receive<Terminated>(OnTerminated);
        Receive<PeerEnded>(ended => work.OnExited((ended.Node ?? NodeId.None).Value));
    }

    private sealed record Reconcile;

    private sealed record RegionStarted(IActorRef Region);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(PeerEnded));
        work.UnitsChanged += notify;
        notify();
    }

    protected override void PostStop() => work.UnitsChanged -= notify;

    private void OnReconcile()
    {
        if (isStarting || CoordinatedShutdown.Get(Context.System).ShutdownReason is not null)
        {
            return;
        }

        var units = work.Units;
        if (region is null)
        {
            // The first start also creates the coordinator's singleton manager and replicator, which outlive the region.
            // The other workers need those even if the service never starts here.
            if (units is not null || !hasStarted)
            {
                isStarting = true;
                StartRegionAsync(Context.System).PipeTo(Self, success: static started => new RegionStarted(started));
            }
        }
        else if (units is null)
        {
            // The units have stopped already. Unlike a graceful shutdown, this does not depend on any other node.
            region.Tell(PoisonPill.Instance, Self);
        }
        else
        {
            StartEntities(region, units.Except(unitsByEntity.Values));
        }
    }

    private void OnRegionStarted(RegionStarted started)
    {
        (region, isStarting, hasStarted) = (Context.Watch(started.Region), false, true);
        OnReconcile();
    }

    private void OnStartFailed(Akka.Actor.Status.Failure failure)
    {
        isStarting = false;
        WorkerTrace.RegionFailed(ActorLogger.Of(Context), kind, failure.Cause);
        ReconcileAfter(SlowRetryInterval);
    }

    private void OnTerminated(Terminated terminated)
    {
        attempts = 0;
        if (unitsByEntity.Remove(terminated.ActorRef))
        {
            // A short delay covers all entities of a failed node in one pass.
            ReconcileAfter(RetryInterval / 10);
        }
        else
        {
            region = null;
            ReconcileAfter(RetryInterval);
        }
    }

    private void StartEntities(IActorRef target, IReadOnlyCollection<string> missing)
    {
        foreach (var unit in missing.Order(StringComparer.Ordinal))
        {
            target.Tell(new ShardingEnvelope(unit, new Identify(unit)), Self);
        }

        attempts = missing.Count == 0 ? 0 : attempts + 1;
        if (attempts > 0)
        {
            ReconcileAfter(attempts < QuickAttempts ? RetryInterval : SlowRetryInterval);
        }
    }

    private void ReconcileAfter(TimeSpan delay) => Timers.StartSingleTimer(nameof(Reconcile), new Reconcile(), delay);

    private Task<IActorRef> StartRegionAsync(ActorSystem system)
    {
        var (sharding, role) = (ClusterSharding.Get(system), WorkerRoles.Of(kind));
        var defaults = ClusterShardingSettings.Create(system);
        var settings = defaults
            .WithRole(role).WithRememberEntities(false).WithPassivateIdleAfter(TimeSpan.Zero).WithStateStoreMode(StateStoreMode.DData)
            .WithCoordinatorSingletonSettings(defaults.CoordinatorSingletonSettings.WithRemovalMargin(RemovalMargin))
            .WithTuningParameters(defaults.TuningParameters
                .WithRetryInterval(RetryInterval).WithRebalanceInterval(RebalanceInterval).WithHandOffTimeout(HandOffTimeout)
                .WithWaitingForStateTimeout(StateTimeout).WithUpdatingStateTimeout(StateTimeout));
        return sharding.StartAsync(
            role, unit => ActorProps.Of(() => new WorkUnitActor(work, unit)), settings, new UnitExtractor(),
            new WorkAllocation(Cluster.Get(system), role, work), new WorkUnitActor.HandOver());
    }

    /// <summary>Gives every unit its own shard, so that it moves without the others.</summary>
    private sealed class UnitExtractor : IMessageExtractor
    {
        // Sharding itself extracts the id from its envelope, the only message.
        public string? EntityId(object message) => null;

        public object EntityMessage(object message) => message;

        public string? ShardId(object message) => null;

        public string ShardId(string entityId, object? messageHint = null) => entityId;
    }
}
