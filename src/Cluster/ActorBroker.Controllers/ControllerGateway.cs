using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Controllers;

/// <summary>Published on the event stream whenever a controller sends metadata to this node.</summary>
/// <param name="Supervisor">The path of its <see cref="ControllerSupervisor"/>.</param>
internal sealed record ControllerSeen(ControllerEpoch Epoch, ActorPath Supervisor);

/// <summary>
/// Forwards the commands of one cluster node to the active controller, and resends them when another controller takes
/// over or a message is lost. While no controller responds, the commands of clients fail with
/// <see cref="ControllerUnreachableException"/>. See <c>docs/decisions/0026-requests-between-nodes.md</c>.
/// Messages: <see cref="ControllerCommand"/>, answered with its reply; other messages go to the singleton proxy.
/// Supervision: restarted; the callers of pending commands time out.
/// </summary>
internal sealed class ControllerGateway : HandlerActor, IWithTimers
{
    /// <summary>How long a command waits before the controller is probed, and at least before it is resent or fails.</summary>
    private const int OverdueMs = 500;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Changes nothing, and every release replies to it only after all earlier commands are committed.</summary>
    private static readonly CreateTopics Probe = new([], ValidateOnly: true);

    private readonly IActorRef proxy;
    private readonly ClusterState cluster;
    private readonly TimeSpan timeout;
    private readonly TimeSpan maxClientWait;
    private readonly TimeProvider time;
    private readonly HashSet<PendingCommand> pending = [];
    private ControllerSeen? controller;
    private (ControllerClock Reading, MonotonicTime At)? clock;
    private MonotonicTime? unresponsiveSince;
    private MonotonicTime lastTick;
    private MonotonicTime lastProbe;
    private long lastAttempt;
    private long lastReplied;

    /// <summary>The controller replies in order, so an attempt below this number that still has no reply is lost.</summary>
    private long lostBelow;

    /// <param name="proxy">The singleton proxy, used until a controller has sent metadata.</param>
    /// <param name="timeout">The setting <c>controller-timeout</c>.</param>
    /// <param name="maxClientWait">The setting <c>controller-wait-max</c>.</param>
    public ControllerGateway(IActorRef proxy, ClusterState cluster, TimeSpan timeout, TimeSpan maxClientWait, TimeProvider time)
    {
        (this.proxy, this.cluster, this.timeout, this.maxClientWait, this.time) = (proxy, cluster, timeout, maxClientWait, time);
        Receive<ControllerCommand>(OnCommand);
        Receive<AttemptReplied>(OnReplied);
        Receive<AttemptFailed>(OnFailed);
        Receive<ControllerSeen>(OnSeen);
        Receive<Tick>(_ => OnTick());
        Receive<object>(message => proxy.Forward(message));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private MonotonicTime Now => MonotonicTime.Of(time);

    /// <summary>Leaves the client a fifth of the timeout to retry at another broker.</summary>
    private long MaxUnresponsiveMs => (long)timeout.TotalMilliseconds * 4 / 5;

    private sealed record Tick;

    /// <param name="Request">Null for a probe.</param>
    private sealed record AttemptReplied(PendingCommand? Request, long Attempt, ControllerReply Reply);

    private sealed record AttemptFailed(PendingCommand? Request, Exception Cause);

    public static Props Create(IActorRef proxy, ClusterState cluster, TimeSpan timeout, TimeSpan maxClientWait, TimeProvider time) =>
        ActorProps.Of(() => new ControllerGateway(proxy, cluster, timeout, maxClientWait, time));

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(ControllerSeen));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnCommand(ControllerCommand command)
    {
        var request = new PendingCommand(command, Sender, cluster.Image.Version, Now);
        if (request.IsFromClient && ControllerMessageSerializer.Exceeds(command, ClientCommands.MaxForwardedBytes))
        {
            var reason = $"forwarding it to the controller takes more than {ClientCommands.MaxForwardedBytes} bytes";
            Sender.Tell(ClientCommands.TooLarge(reason), Self);
            return;
        }

        if (request.IsLifecycle)
        {
            // The broker has stopped waiting for the previous one, and resending it would report outdated state.
            pending.RemoveWhere(static other => other.IsLifecycle);
        }

        if (!Timers.IsTimerActive(nameof(Tick)))
        {
            lastTick = Now;
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
        }

        pending.Add(request);
        Send(request);
    }

    private void OnSeen(ControllerSeen seen)
    {
        if (controller is not null && seen.Epoch <= controller.Epoch)
        {
            return;
        }

        controller = seen;
        OnResponsive();
        foreach (var request in pending.OrderBy(static request => request.ReceivedAt).ToList())
        {
            Retry(request, "another controller has taken over");
        }
    }

    private void OnReplied(AttemptReplied replied)
    {
        var (request, attempt, reply) = replied;
        if (reply.Clock is { } reading && reading.Epoch == controller?.Epoch.Value)
        {
            clock = (reading, Now);
        }

        if (reply is VerdictReply { Verdict.Error: MetadataError.NotController })
        {
            if (request is not null && request.Attempt == attempt)
            {
                OnRejected(request, reply);
            }

            return;
        }

        if (request is not null)
        {
            Complete(request, reply);
        }

        if (request is not { IsForQuorum: true })
        {
            lastReplied = Math.Max(lastReplied, attempt);
            OnResponsive();
            StopTicksIfIdle();
        }
    }

    private void OnRejected(PendingCommand request, ControllerReply reply)
    {
        if (request.IsFromClient)
        {
            request.Attempt = null;
        }
        else
        {
            Complete(request, reply);
        }
    }

    private void OnFailed(AttemptFailed failed)
    {
        if (failed is { Request: { } request, Cause: not AskTimeoutException })
        {
            Complete(request, new Status.Failure(failed.Cause));
        }
    }

    private void OnResponsive()
    {
        unresponsiveSince = pending.Count > 0 ? Now : null;
        cluster.IsControllerUnreachable = false;
    }

    private void OnTick()
    {
        var now = Now;
        if (now - lastTick > OverdueMs)
        {
            // This process was paused, which says nothing about the controller.
            unresponsiveSince += now - lastTick;
        }

        lastTick = now;
        cluster.IsControllerUnreachable = now - unresponsiveSince >= MaxUnresponsiveMs;
        pending.RemoveWhere(request => now - request.ReceivedAt >= LifetimeOf(request).TotalMilliseconds);
        foreach (var request in pending.ToList())
        {
            Check(request, now);
        }

        // One tick late, because replies reach this actor through tasks and can overtake each other.
        lostBelow = lastReplied;
        if (now - unresponsiveSince >= OverdueMs && now - lastProbe >= OverdueMs)
        {
            lastProbe = now;
            StartAttempt(Probe, request: null, timeout);
        }

        StopTicksIfIdle();
    }

    private void StopTicksIfIdle()
    {
        if (pending.Count == 0 && unresponsiveSince is null)
        {
            Timers.Cancel(nameof(Tick));
        }
    }

    private void Check(PendingCommand request, MonotonicTime now)
    {
        if (request.IsFromClient && cluster.IsControllerUnreachable && now - request.ReceivedAt >= OverdueMs)
        {
            Complete(request, new Status.Failure(new ControllerUnreachableException(
                $"No controller has responded to this broker for {now - unresponsiveSince} ms. "
                + "Retry at another broker, and check that a majority of the controllers is running and reachable.")));
        }
        else if (request.Attempt is null)
        {
            Send(request);
        }
        else if (request.Attempt < lostBelow && now - request.SentAt >= (request.ChangesVoters ? MaxUnresponsiveMs : OverdueMs))
        {
            Retry(request, "the request or its response was lost");
        }
    }

    /// <summary>Leaders rely on the order of their ISR changes, so such commands go back to their sender, which retries.</summary>
    private void Retry(PendingCommand request, string reason)
    {
        if (request.IsFromClient || request.IsLifecycle)
        {
            Send(request);
        }
        else
        {
            Complete(request, ControllerSupervisor.Refusal(reason));
        }
    }

    private void Send(PendingCommand request)
    {
        if (request.IsFromClient && cluster.IsControllerUnreachable && request.Command is not DescribeQuorum)
        {
            return;
        }

        // The attempt expires no later than the client gets an error: a copy that the network delivers after that must
        // not undo what the client has done through another broker.
        var failsAt = (unresponsiveSince ??= Now) + MaxUnresponsiveMs;
        var epoch = request.IsLifecycle ? null : controller?.Epoch.Value;
        long? deadline = request.IsFromClient && clock is var (reading, at) && reading.Epoch == epoch
            ? reading.NowMs + (failsAt - at)
            : null;
        var command = request.Command with { Forwarding = new ForwardingHeader(request.Id, request.AfterVersion, epoch, deadline) };
        request.SentAt = Now;
        request.Attempt = StartAttempt(command, request, LifetimeOf(request));
    }

    private long StartAttempt(ControllerCommand command, PendingCommand? request, TimeSpan lifetime)
    {
        // Only the proxy finds a controller that still waits for a majority, which can already describe the quorum.
        ICanTell target = controller is null || request is { Command: DescribeQuorum, Attempt: null }
            ? proxy
            : Context.ActorSelection(controller.Supervisor);
        var attempt = ++lastAttempt;
        target.Ask<ControllerReply>(command, lifetime).PipeTo(
            Self, Self, reply => new AttemptReplied(request, attempt, reply), error => new AttemptFailed(request, error));
        return attempt;
    }

    private TimeSpan LifetimeOf(PendingCommand request) => request.IsFromClient ? maxClientWait : timeout * 2;

    private void Complete(PendingCommand request, object result)
    {
        if (pending.Remove(request))
        {
            request.Caller.Tell(result, Self);
        }
    }

    private sealed class PendingCommand(ControllerCommand command, IActorRef caller, long afterVersion, MonotonicTime receivedAt)
    {
        public Guid Id { get; } = Guid.NewGuid();

        public ControllerCommand Command => command;

        public IActorRef Caller => caller;

        public long AfterVersion => afterVersion;

        public MonotonicTime ReceivedAt => receivedAt;

        public MonotonicTime SentAt { get; set; }

        /// <summary>Gets or sets the number of the attempt in flight; null while the command waits to be sent.</summary>
        public long? Attempt { get; set; }

        public bool IsFromClient => ClientCommands.Includes(command);

        public bool IsLifecycle => command is RegisterBroker or BrokerHeartbeat;

        public bool ChangesVoters => command is AddQuorumVoter or RemoveQuorumVoter;

        /// <summary>Gets whether the journal handles the command. It replies out of order, even without a majority.</summary>
        public bool IsForQuorum => ChangesVoters || command is DescribeQuorum;
    }
}
