using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>
/// This broker's place in the cluster: registers it, keeps its session at the controller alive, and gives its leaders away before it stops.
/// Messages: <see cref="Join"/>, <see cref="Leave"/>, <see cref="RoomChanged"/>.
/// Supervision: restarted by the node's rule; a new one registers the same incarnation again, which keeps its epoch.
/// </summary>
public sealed class BrokerLifecycleActor : HandlerActor, IWithTimers
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LeaveInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How late a heartbeat response may be before this broker suspects that its leaders were replaced.</summary>
    private static readonly TimeSpan HeartbeatGrace = TimeSpan.FromMilliseconds(500);

    /// <summary>Controllers that start again may be back within this; who has left with the whole cluster is not.</summary>
    private static readonly TimeSpan ControllerAbsenceLimit = TimeSpan.FromSeconds(1);

    private readonly BrokerIdentity identity;
    private readonly ClusterState cluster;
    private readonly IActorRef controller;
    private readonly TimeSpan heartbeatInterval;
    private readonly Func<DirectoryStanding> directories;
    private readonly Func<bool> canDecide;
    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly List<IActorRef> joining = [];
    private readonly List<IActorRef> leaving = [];
    private ImmutableArray<BrokerEndpoint> endpoints = [];
    private BrokerEpoch epoch = new(-1);
    private ICancelable? healthChecks;
    private string? lastProblem;
    private long requestSentAt;

    /// <summary>The committed version in the last heartbeat response, and when that heartbeat was sent.</summary>
    private (long Version, long SentAt)? unconfirmed;
    private bool wantsFence;
    private bool isAsking;
    private bool hasNews;
    private bool isUnfenced;
    private bool isLeaving;

    /// <param name="directories">How the log directories are; <see cref="RoomChanged"/> says that it has to be asked again.</param>
    /// <param name="canDecide">Whether so many controller nodes are members of the cluster that a change of leaders can be committed.</param>
    public BrokerLifecycleActor(
        BrokerIdentity identity,
        ClusterState cluster,
        IActorRef controller,
        TimeSpan heartbeatInterval,
        Func<DirectoryStanding> directories,
        Func<bool> canDecide)
    {
        this.canDecide = canDecide;
        this.directories = directories;
        this.identity = identity;
        this.cluster = cluster;
        this.controller = controller;
        this.heartbeatInterval = heartbeatInterval;
        Receive<Join>(OnJoin);
        Receive<Leave>(_ => OnLeave());
        Receive<Beat>(_ => OnBeat());
        Receive<CheckControllers>(look => OnCheckControllers(look.WasWithoutController));
        Receive<RoomChanged>(_ => OnRoomChanged());
        Receive<CheckHealth>(_ => OnCheckHealth());
        Receive<MetadataChanged>(OnMetadata);
        Receive<BrokerRegistration>(OnRegistration);
        Receive<BrokerHeartbeatReply>(OnHeartbeatReply);
        Receive<VerdictReply>(refusal => OnFailure(refusal.Verdict.Message ?? $"{refusal.Verdict.Error}"));
        Receive<Status.Failure>(failure => OnFailure(failure.Cause.Message));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>How long the controller may take for an answer; twice as long for a registration.</summary>
    public TimeSpan ControllerTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the source of the heartbeats' health reports; null on a standalone node.</summary>
    internal HealthReporter? Health { get; init; }

    private bool IsRegistered => epoch.Value >= 0;

    /// <summary>It was told that it may stop. One more heartbeat would renew its session, for which its next process would have to wait.</summary>
    private bool HasLeft => isLeaving && leaving.Count == 0;

    /// <summary>Register and serve; answered with <see cref="Joined"/> when clients may be told of this broker.</summary>
    /// <param name="Endpoints">Where this broker is reached.</param>
    public sealed record Join(ImmutableArray<BrokerEndpoint> Endpoints);

    public sealed record Joined(BrokerEpoch Epoch);

    /// <summary>
    /// Let others lead what this broker leads; answered with <see cref="Done"/> when it may stop: then, or when nobody is left who could decide on other leaders.
    /// Whoever asks sets the limit of time.
    /// </summary>
    public sealed record Leave
    {
        public static Leave Instance { get; } = new();
    }

    /// <summary>A log directory is full or cordoned, or is so no more: the controller learns of it without waiting for the next heartbeat.</summary>
    public sealed record RoomChanged
    {
        public static RoomChanged Instance { get; } = new();
    }

    private sealed record Beat
    {
        public static Beat Instance { get; } = new();
    }

    private sealed record CheckControllers(bool WasWithoutController);

    private sealed record CheckHealth;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(MetadataChanged));
        if (Health is not null)
        {
            healthChecks = Context.TellWhile(HealthReporter.CheckInterval, () => Health.IsUrgent, new CheckHealth());
        }
    }

    protected override void PostStop() => healthChecks?.Cancel();

    private void OnJoin(Join join)
    {
        endpoints = join.Endpoints;
        joining.Add(Sender);
        OnBeat();
    }

    private void OnLeave()
    {
        isLeaving = true;
        leaving.Add(Sender);
        OnBeat();
        OnCheckControllers(wasWithoutController: false);
    }

    /// <summary>Nodes that stop together leave the last ones without a majority of controllers: those wait for nobody.</summary>
    private void OnCheckControllers(bool wasWithoutController)
    {
        if (leaving.Count == 0)
        {
            return;
        }

        var isWithoutController = !canDecide();
        if (isWithoutController && wasWithoutController)
        {
            ControllerTrace.LeavesLast(log, identity.Id);
            Answer(leaving, Done.Instance);
            return;
        }

        Timers.StartSingleTimer(nameof(CheckControllers), new CheckControllers(isWithoutController), ControllerAbsenceLimit);
    }

    /// <summary>One question is under way at a time; its answer, or its failure, sets the timer for the next.</summary>
    private void OnBeat()
    {
        if (isAsking || HasLeft || (endpoints.IsEmpty && joining.Count == 0))
        {
            return;
        }

        isAsking = true;
        requestSentAt = Environment.TickCount64;
        hasNews = false;
        var standing = directories();
        wantsFence = Health is { MustResign: true };
        ControllerCommand command = IsRegistered
            ? new BrokerHeartbeat(identity.Id, epoch, cluster.Image.Version, wantsFence, WantShutdown: leaving.Count > 0, standing.Offline)
            {
                IsFull = standing.IsFull,
                CordonedDirs = standing.Cordoned,
                Features = Feature.Ranges,
                Health = Health?.CreateReport(log),
            }
            : new RegisterBroker(identity.Id, identity.IncarnationId, endpoints, identity.Rack)
            {
                ClusterId = identity.ClusterId,
                PreviousEpoch = identity.PreviousEpoch,
                LogDirs = identity.LogDirs,
                TrackedIncarnations = identity.TrackedIncarnations,
                UnsyncedTopics = identity.UnsyncedTopics,
                TruncatedPartitions = identity.TruncatedPartitions,
                Replication = identity.Replication,
                Logs = identity.FindLogChanges?.Invoke(cluster.Image),
                ImageVersion = cluster.Image.Version,
                CordonedDirs = standing.Cordoned,
                Features = Feature.Ranges,
            };
        var timeout = IsRegistered ? heartbeatInterval * 2 : ControllerTimeout * 2;
        controller.Ask<ControllerReply>(command, timeout).PipeTo(Self, failure: error => new Status.Failure(error));
    }

    private void OnRoomChanged()
    {
        hasNews = true;
        OnBeat();
    }

    private void OnCheckHealth()
    {
        if (IsRegistered && Health!.IsUrgent)
        {
            OnBeat();
        }
    }

    private void ConfirmMetadata()
    {
        if (unconfirmed is var (version, sentAt) && cluster.Image.Version >= version)
        {
            (cluster.MetadataConfirmedAt, unconfirmed) = (sentAt, null);
        }
    }

    /// <summary>A broker that has just caught up with its own registration, or was unregistered, need not wait for the next beat.</summary>
    private void OnMetadata(MetadataChanged changed)
    {
        ConfirmMetadata();
        var wasForgotten = isUnfenced && !changed.Image.Brokers.ContainsKey(identity.Id);
        if (IsRegistered && (wasForgotten || !isUnfenced) && changed.Image.Version >= epoch.Value)
        {
            OnBeat();
        }
    }

    private void OnRegistration(BrokerRegistration registration)
    {
        isAsking = false;
        if (!registration.Verdict.IsOk)
        {
            Complain($"the controller rejected this broker: {registration.Verdict.Message}");
            Next(RetryInterval);
            return;
        }

        ControllerTrace.Registered(log, identity.Id, registration.Epoch.Value);
        epoch = registration.Epoch;
        lastProblem = null;
        OnBeat();
    }

    private void OnHeartbeatReply(BrokerHeartbeatReply reply)
    {
        isAsking = false;
        if (!reply.Verdict.IsOk)
        {
            Complain($"the controller no longer recognizes this broker's registration: {reply.Verdict.Message}");
            epoch = new BrokerEpoch(-1);
            isUnfenced = false;
            OnBeat();
            return;
        }

        lastProblem = null;
        cluster.HeartbeatValidUntil = reply.IsFenced ? 0 : requestSentAt + (long)(heartbeatInterval + HeartbeatGrace).TotalMilliseconds;
        // An image that always lags a little must still confirm the oldest pending response.
        ConfirmMetadata();
        unconfirmed = unconfirmed is null || cluster.Image.Version >= reply.Version ? (reply.Version, requestSentAt) : unconfirmed;
        ConfirmMetadata();
        Health?.MustResign &= !wantsFence;
        Health?.OnResponse(reply.Health, Environment.TickCount64 - requestSentAt, log);
        hasNews |= Health is { MustResign: true };
        OnStanding(!reply.IsFenced);
        if (reply.ShouldShutdown)
        {
            Answer(leaving, Done.Instance);
        }

        Next(leaving.Count > 0 ? LeaveInterval : isUnfenced && !hasNews ? heartbeatInterval : RetryInterval);
    }

    private void OnStanding(bool unfenced)
    {
        if (isUnfenced && !unfenced && !isLeaving)
        {
            ControllerTrace.Fenced(log, identity.Id);
        }

        isUnfenced = unfenced;
        if (unfenced)
        {
            Answer(joining, new Joined(epoch));
        }
    }

    /// <summary>No answer, or that of a controller that ends before it has decided: the next one is asked again.</summary>
    private void OnFailure(string problem)
    {
        isAsking = false;
        Complain($"the controller did not respond: {problem}");
        Next(leaving.Count > 0 ? LeaveInterval : RetryInterval);
    }

    private void Next(TimeSpan delay) => Timers.StartSingleTimer(nameof(Beat), Beat.Instance, delay);

    private void Answer(List<IActorRef> askers, object answer)
    {
        askers.ForEach(asker => asker.Tell(answer, Self));
        askers.Clear();
    }

    /// <summary>Says each problem once, however often it is met.</summary>
    private void Complain(string problem)
    {
        if (problem != lastProblem)
        {
            ControllerTrace.NotRegistered(log, problem);
        }

        lastProblem = problem;
    }
}
