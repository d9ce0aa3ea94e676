using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Persistence;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>
/// Stands for the controller: keeps one <see cref="ControllerActor"/> running below it, and is whom everybody talks to. While none serves, because it recovers, or
/// waits for a majority, commands wait here, up to a limit, and it is remembered who wants metadata; so that a controller that waits for long is not buried under what
/// it will have to answer, and can be asked what it waits for.
/// Messages: <see cref="ControllerCommand"/>, <see cref="SubscribeMetadata"/>, <see cref="MetadataApplied"/>, passed on; <see cref="DescribeQuorum"/>,
/// <see cref="AddQuorumVoter"/> and <see cref="RemoveQuorumVoter"/>, which the journal answers at any time.
/// Supervision: a controller that stopped, since it lost the quorum, is started again: the first time at once, since an old promise may have been all; then another
/// controller gets its time, and each time more of it. An I/O error stops the node, since nothing may change that is not on disk. Other errors are the parent's.
/// A violated invariant ends only the term: the next controller recovers from the journal.
/// </summary>
public sealed class ControllerSupervisor : HandlerActor, IWithTimers
{
    private const string ChildName = "core";

    /// <summary>A controller needs its own journal to start a term. After this wait for that journal, another node takes over.</summary>
    private const int MaxBlockedMs = 2_000;

    private static readonly TimeSpan DiskCheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly ControllerSetup setup;
    private readonly IActorRef journal;
    private readonly QuorumSpace space;
    private readonly QuorumLease lease = ControllerPersistence.Of(Context.System).Lease;
    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly Queue<(ControllerCommand Command, IActorRef Sender)> early = new();
    private readonly Queue<CommandDelivery> delivered = new();
    private readonly Dictionary<IActorRef, SubscribeMetadata> earlySubscribers = [];
    private IActorRef controller = ActorRefs.Nobody;
    private bool isServing;
    private MonotonicTime? servingSince;
    private int pauses;

    public ControllerSupervisor(ControllerSetup setup)
    {
        this.setup = setup;
        space = new QuorumSpace(setup, Context.System);
        ControllerPersistence.Of(Context.System).Provide(setup);
        journal = Persistence.Instance.Apply(Context.System).JournalFor(ControllerPersistence.Journal);
        Receive<DescribeQuorum>(OnDescribe);
        Receive<AddQuorumVoter>(journal.Forward);
        Receive<RemoveQuorumVoter>(journal.Forward);
        Receive<ControllerCommand>(command => OnCommand(command, Sender));
        Receive<SubscribeMetadata>(OnSubscribe);
        Receive<MetadataApplied>(OnApplied);
        Receive<ControllerActor.Serves>(_ => OnServes());
        Receive<Terminated>(OnTerminated);
        Receive<JournalFull>(_ => OnJournalFull());
        Receive<StartAgain>(_ => Start());
        Receive<CheckDisk>(_ => OnCheckDisk());
        Receive<HeldHeartbeat>(held => OnCommand(held.Heartbeat, held.Sender));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Published on this node's event stream: commands may be sent to this supervisor, also before the singleton's proxy has found it.</summary>
    internal sealed record Began(IActorRef Supervisor);

    private sealed record StartAgain
    {
        public static StartAgain Instance { get; } = new();
    }

    private sealed record HeldHeartbeat(BrokerHeartbeat Heartbeat, IActorRef Sender);

    private sealed record CheckDisk
    {
        public static CheckDisk Instance { get; } = new();
    }

    public static Props Create(ControllerSetup setup) => ActorProps.Of(() => new ControllerSupervisor(setup));

    internal static VerdictReply Refusal(string reason) => new(new Verdict(MetadataError.NotController, $"Try again: {reason}."));

    internal static VerdictReply TooMany(int waiting) => Refusal($"{waiting} commands are already waiting for the controller");

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(JournalFull));
        Start();
        Context.System.EventStream.Publish(new Began(Self));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        foreach (var waiting in TakeUndecided())
        {
            waiting.Sender.Tell(Refusal("the controller is stopping"), Self);
        }
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(error =>
    {
        if (error.GetBaseException() is InvariantViolationException violation)
        {
            ControllerTrace.InvariantViolated(log, violation, setup.Node);
            return Directive.Stop;
        }

        if (error is not IOException)
        {
            return Directive.Escalate;
        }

        ControllerTrace.JournalUnusable(log, error);
        _ = Context.System.Terminate();
        return Directive.Stop;
    });

    private void Start()
    {
        controller = Context.Watch(Context.ActorOf(ControllerActor.Create(setup), ChildName));
        Timers.StartPeriodicTimer(nameof(CheckDisk), CheckDisk.Instance, DiskCheckInterval);
    }

    private void OnCheckDisk()
    {
        if (!isServing && setup.Journal.BusySince is > 0 and var since && Environment.TickCount64 - since > MaxBlockedMs
            && space.CanOthersCommit)
        {
            space.HandOver(log, JournalRepairTrace.HandingOver);
        }
    }

    private void OnServes()
    {
        isServing = true;
        Timers.Cancel(nameof(CheckDisk));
        servingSince = MonotonicTime.Of(setup.Time);
        foreach (var (subscriber, request) in earlySubscribers)
        {
            controller.Tell(request, subscriber);
        }

        earlySubscribers.Clear();
        while (early.TryDequeue(out var waiting))
        {
            Deliver(waiting.Command, waiting.Sender);
        }
    }

    private void OnTerminated(Terminated terminated)
    {
        if (!terminated.ActorRef.Equals(controller))
        {
            return;
        }

        if (servingSince is { } since && MonotonicTime.Of(setup.Time) - since > setup.RestartMaxPause.TotalMilliseconds)
        {
            pauses = 0;
        }

        (isServing, servingSince) = (false, null);
        TakeUndecided().ForEach(waiting => OnCommand(waiting.Command, waiting.Sender));
        var pause = TimeSpan.FromTicks(Math.Min(setup.RestartMaxPause.Ticks, setup.Tick.Ticks * pauses * 10));
        ControllerTrace.StartsAgain(log, pause.TotalSeconds);
        if (pauses++ == 0)
        {
            Start();
        }
        else
        {
            Timers.StartSingleTimer(nameof(StartAgain), StartAgain.Instance, pause);
        }
    }

    private void OnDescribe(DescribeQuorum command)
    {
        if (isServing)
        {
            Deliver(command, Sender);
        }
        else
        {
            journal.Tell(new QuorumJournal.DescribeJournal(false, []), Sender);
        }
    }

    private void OnJournalFull()
    {
        if (space.CanOthersCommit)
        {
            space.HandOver(log, JournalSpaceTrace.HandingOver);
        }
        else if (isServing)
        {
            // The decisions in flight cannot be committed. Their senders retry, and then receive the reason.
            isServing = false;
            Context.Stop(controller);
        }
    }

    private void OnCommand(ControllerCommand command, IActorRef sender)
    {
        if (space.Check(command) is { } rejection)
        {
            sender.Tell(rejection, Self);
        }
        else if (isServing && command is BrokerHeartbeat heartbeat && heartbeat.Id == setup.Node && !lease.IsValid(Environment.TickCount64))
        {
            Timers.StartSingleTimer(nameof(HeldHeartbeat), new HeldHeartbeat(heartbeat, sender), setup.Tick);
        }
        else if (isServing)
        {
            Deliver(command, sender);
        }
        else if (early.Count < setup.MaxWaiting)
        {
            early.Enqueue((command, sender));
        }
        else
        {
            sender.Tell(TooMany(early.Count), Self);
        }
    }

    private void OnSubscribe(SubscribeMetadata request)
    {
        if (isServing)
        {
            controller.Forward(request);
        }
        else if (earlySubscribers.Count < setup.MaxWaiting)
        {
            earlySubscribers[Sender] = request;
        }
    }

    private void OnApplied(MetadataApplied applied)
    {
        if (isServing)
        {
            controller.Forward(applied);
        }
    }

    private void Deliver(ControllerCommand command, IActorRef sender)
    {
        while (delivered.TryPeek(out var oldest) && oldest.IsTaken)
        {
            delivered.Dequeue();
        }

        var delivery = new CommandDelivery(command, sender);
        delivered.Enqueue(delivery);
        controller.Tell(delivery, sender);
    }

    /// <summary>Removes the commands that no controller has seen, oldest first. Call it only when none is running.</summary>
    private List<(ControllerCommand Command, IActorRef Sender)> TakeUndecided()
    {
        List<(ControllerCommand, IActorRef)> undecided =
            [.. delivered.Where(static sent => !sent.IsTaken).Select(static sent => (sent.Command, sent.Sender)), .. early];
        delivered.Clear();
        early.Clear();
        return undecided;
    }
}
