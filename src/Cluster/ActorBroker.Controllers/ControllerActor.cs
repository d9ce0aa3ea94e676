using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Persistence;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>
/// The controller: the persistent shell around <see cref="ControllerCore"/>. It decides commands one after the other against the image as it will be when all earlier
/// decisions are true, gathers decisions, persists them, and goes on; a persisted decision changes the committed image, is published, and only then are its commands
/// answered. How a decision becomes true, and that only one controller's do, is the work of <see cref="QuorumJournal"/>; all its state comes from there, by recovery.
/// Commands that wait when the journal is lost are answered with <see cref="MetadataError.NotController"/>: they may be tried again.
/// Messages: <see cref="ControllerCommand"/>, answered with its <see cref="ControllerReply"/>; <see cref="SubscribeMetadata"/> and <see cref="MetadataApplied"/> of nodes;
/// <see cref="PullSnapshotPart"/>.
/// Supervision: it stops when its journal is lost; <see cref="ControllerSupervisor"/> starts another one.
/// </summary>
public sealed partial class ControllerActor : UntypedPersistentActor, IWithTimers
{
    private readonly MessageHandlers recoveries = new();
    private readonly MessageHandlers commands = new();
    private readonly ControllerSetup setup;
    private readonly ControllerCore core;
    private readonly ILogger log = ActorLogger.Of(Context);
    private readonly MonotonicTime began;

    /// <summary>Decisions that are not persisted yet.</summary>
    private readonly Queue<Decided> gathered = new();

    /// <summary>Decisions on their way to the journal: those that share a batch, and those without events, which wait for what they rest on.</summary>
    private readonly Queue<List<Decided>> inFlight = new();

    private ClusterImage committed = ClusterImage.Empty;

    /// <summary>What will be when everything decided is committed. It goes with this controller when it is not.</summary>
    private ControllerState speculative;
    private ControllerEpoch epoch;
    private long recoveredFrom;
    private int waiting;
    private int gatheredEvents;
    private int eventsInFlight;
    private int batchesInFlight;
    private bool isProposeDue;
    private Exception? lostBy;
    private IActorRef? balancer;
    private string endReason = "the controller is stopping";

    public ControllerActor(ControllerSetup setup)
    {
        this.setup = setup;
        core = setup.Core();
        speculative = core.Begin(committed);
        began = MonotonicTime.Of(setup.Time);
        JournalPluginId = ControllerPersistence.Journal;
        SnapshotPluginId = ControllerPersistence.Snapshots;
        publisher = new MetadataPublisher(Self, Read, new SnapshotServer(setup.Journal));
        snapshots = new SnapshotServer(setup.Journal);
        recoveries.Add<SnapshotOffer>(offer => (committed, recoveredFrom) = ((ClusterImage)offer.Snapshot, offer.Metadata.SequenceNr));
        recoveries.Add<MetadataRestored>(restored => committed = restored.Image);
        recoveries.Add<MetadataDecision>(OnReplayed);
        recoveries.Add<RecoveryCompleted>(_ => OnRecovered());
        commands.Add<CommandDelivery>(delivery => Handle(delivery.Take(), commands));
        commands.Add<DescribeQuorum>(_ => Journal.Tell(new QuorumJournal.DescribeJournal(true, Subscribers()), Sender));
        commands.Add<ControllerCommand>(command => OnCommand(command, Sender));
        commands.Add<Propose>(_ => OnPropose());
        commands.Add<Regular>(regular => OnCommand(regular.Command(), ActorRefs.Nobody));
        commands.Add<SubscribeMetadata>(request => publisher.OnSubscribe(Sender, request, tick, epoch, committed));
        commands.Add<MetadataApplied>(applied => publisher.OnApplied(Sender, applied, tick, epoch, committed));
        commands.Add<PullSnapshotPart>(request => Sender.Tell(snapshots.Answer(request), Self));
        commands.Add<PublishTick>(_ => publisher.Tick(++tick, epoch, committed));
        commands.Add<JournalLost>(OnJournalLost);
    }

    public override string PersistenceId => ControllerPersistence.PersistenceId;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Told to the supervisor: commands may come.</summary>
    internal sealed record Serves
    {
        public static Serves Instance { get; } = new();
    }

    /// <summary>A decision, and whom to tell when it is true.</summary>
    /// <param name="At">When it was made.</param>
    private sealed record Decided(Decision Decision, IActorRef Sender, MonotonicTime At)
    {
        public bool IsForwarded { get; init; }

        public CommandReceipt? Receipt { get; init; }

        /// <summary>Gets the size of the events and the receipt in the journal.</summary>
        public long Bytes { get; init; }
    }

    private sealed record Propose
    {
        public static Propose Instance { get; } = new();
    }

    private sealed record Regular(Func<ControllerCommand> Command);

    internal static Props Create(ControllerSetup setup) => ActorProps.Of(() => new ControllerActor(setup));

    protected override void OnRecover(object message) => Handle(message, recoveries);

    protected override void OnCommand(object message) => Handle(message, commands);

    protected override void PostStop()
    {
        setup.Metrics.End();
        foreach (var decided in inFlight.SelectMany(batch => batch).Concat(gathered))
        {
            decided.Sender.Tell(ControllerSupervisor.Refusal(endReason), Self);
        }
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => OnLost(cause);

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) =>
        throw new InvalidOperationException($"a decision of {((MetadataDecision)@event).Events.Length} changes cannot be persisted: {cause.Message}", cause);

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        if (reason is InvalidDataException or IOException)
        {
            throw new IOException($"the metadata could not be replayed: {reason.Message}", reason);
        }

        OnLost(reason);
    }

    private void Handle(object message, MessageHandlers handlers)
    {
        if (!handlers.TryHandle(message))
        {
            Unhandled(message);
        }
    }

    /// <summary>Confirmations may be on their way still: those come first, and what is not confirmed fails.</summary>
    private void OnJournalLost(JournalLost lost)
    {
        lostBy = lost.Cause;
        MaybeEnd();
    }

    private void MaybeEnd()
    {
        if (lostBy is not null && batchesInFlight == 0)
        {
            OnLost(lostBy);
        }
    }

    /// <summary>What is lost to another controller is its gain; an error of the journal is one of the controller.</summary>
    private void OnLost(Exception cause)
    {
        endReason = cause.Message;
        if (cause is not (QuorumLostException or RecoveryTimedOutException))
        {
            throw cause is IOException ? new IOException(cause.Message, cause) : new InvalidOperationException($"the metadata journal failed: {cause.Message}", cause);
        }

        Context.Stop(Self);
    }

    private void OnReplayed(MetadataDecision decision)
    {
        var image = committed;
        foreach (var change in decision.Events)
        {
            image = MetadataSnapshot.Apply(image, change, decision.Batch.BaseOffset);
        }

        committed = image with { Version = decision.Batch.NextOffset.Value };
        epoch = decision.Batch.Epoch;
    }

    private void OnRecovered()
    {
        speculative = core.Begin(committed);
        receipts = new ReceiptCache(setup.Journal, new Offset(committed.Version));
        ControllerTrace.Began(log, setup.Node, epoch, committed.Version, committed.Version - recoveredFrom, MonotonicTime.Of(setup.Time) - began);
        Timers.StartPeriodicTimer(nameof(PublishTick), PublishTick.Instance, setup.Tick);
        foreach (var (command, interval) in setup.Regularly)
        {
            Timers.StartPeriodicTimer(command, new Regular(command), interval);
        }

        Announce();
        setup.Metrics.Begin();
        Context.Parent.Tell(Serves.Instance, Self);
    }

    private void OnCommand(ControllerCommand command, IActorRef sender)
    {
        if (waiting >= setup.MaxWaiting)
        {
            sender.Tell(ControllerSupervisor.TooMany(waiting), Self);
        }
        else
        {
            Decide(command, sender);
        }
    }

    private void Decide(ControllerCommand command, IActorRef sender)
    {
        Decided decided;
        var now = MonotonicTime.Of(setup.Time);
        try
        {
            decided = Admit(command, sender, now);
        }
        catch (Exception e)
        {
            // A bug in a decision has changed nothing: whoever asked hears of it, everybody else goes on.
            ControllerTrace.CommandFailed(log, e, command.GetType().Name);
            sender.Tell(new Status.Failure(e), Self);
            return;
        }

        var decision = decided.Decision;
        TellOfSilence(decision, speculative.Sessions, now);
        speculative = decision.After;
        gathered.Enqueue(decided);
        gatheredEvents += decision.Events.Length;
        waiting++;
        ProposeSoon();
        if (command is ReportLoad)
        {
            balancer ??= Context.ActorOf(ActorProps.Of(() => new BalancerActor(setup)), "balancer");
            balancer.Tell(speculative, Self);
        }
    }

    /// <summary>How long it took to notice that brokers are gone.</summary>
    /// <param name="before">When they were heard of.</param>
    private void TellOfSilence(Decision decision, BrokerSessions before, MonotonicTime now)
    {
        foreach (var change in decision.Events)
        {
            if (change is BrokerChanged { Fenced: true } fenced && decision.After.Steadiness.Breaks(fenced.Id) > 0 && before.SilenceMs(fenced.Id, now) is { } silence)
            {
                setup.Metrics.Silent(silence);
                ControllerTrace.LossNoticed(log, fenced.Id, silence);
            }
        }
    }

    /// <summary>Brokers that were fenced without having asked for it, and leaders that may lack records.</summary>
    private void TellOfLost(Decided decided)
    {
        var decision = decided.Decision;
        LossTrace.Report(log, decision);
        setup.Metrics.ElectedUncleanly(decision.Events.Count(static change => change is PartitionChanged { LeaderRecoveryState: LeaderRecoveryState.Recovering }));
        foreach (var fenced in decision.Events.OfType<BrokerChanged>().Where(static change => change.Fenced == true))
        {
            if (decision.After.Steadiness.Breaks(fenced.Id) is var breaks && breaks == 0)
            {
                continue;
            }

            var pause = decision.After.Steadiness.PauseMs(fenced.Id);
            var tookMs = MonotonicTime.Of(setup.Time) - decided.At;
            setup.Metrics.Committed(tookMs);
            ControllerTrace.LossCommitted(log, fenced.Id, tookMs, decision.Events.Count(static change => change is PartitionChanged));
            setup.Metrics.BrokerLost(fenced.Id, pause is not null);
            if (pause is { } pauseMs)
            {
                ControllerTrace.BrokerFlaps(log, fenced.Id, breaks, pauseMs / 1000);
            }
        }
    }

    /// <summary>The message to itself comes after the commands that wait already: their decisions share a batch.</summary>
    private void ProposeSoon()
    {
        if (!isProposeDue && gathered.Count > 0 && (batchesInFlight < setup.MaxBatchesInFlight || gatheredEvents == 0))
        {
            isProposeDue = true;
            Self.Tell(Propose.Instance, Self);
        }
    }

    private void OnPropose()
    {
        isProposeDue = false;
        if (gathered.Count > 0)
        {
            Persist(TakeBatch(out var events), events);
        }

        ProposeSoon();
    }

    private void Persist(List<Decided> decisions, ImmutableArray<MetadataEvent> events)
    {
        inFlight.Enqueue(decisions);
        if (events.IsEmpty)
        {
            // Decided on what may not be committed yet: the answer comes after that.
            DeferAsync(decisions, _ => AnswerNext());
            return;
        }

        batchesInFlight++;
        eventsInFlight += events.Length;
        var stored = decisions.Select(static decided => decided.Receipt).OfType<CommandReceipt>();
        PersistAsync(new MetadataDecision(events) { Receipts = [.. stored] }, OnCommitted);
    }

    private List<Decided> TakeBatch(out ImmutableArray<MetadataEvent> events)
    {
        var decisions = new List<Decided>();
        var taken = ImmutableArray.CreateBuilder<MetadataEvent>();
        var bytes = 0L;
        while (gathered.TryPeek(out var next))
        {
            bytes += next.Bytes;
            if (taken.Count > 0 && (taken.Count + next.Decision.Events.Length > setup.MaxEventsOfBatch || bytes > MaxSharedBatchBytes))
            {
                break;
            }

            decisions.Add(gathered.Dequeue());
            taken.AddRange(next.Decision.Events);
        }

        gatheredEvents -= taken.Count;
        events = taken.DrainToImmutable();
        return decisions;
    }

    private void OnCommitted(MetadataDecision decision)
    {
        var end = decision.Batch.NextOffset.Value;
        var before = committed.Version;
        batchesInFlight--;
        eventsInFlight -= decision.Events.Length;
        var decided = inFlight.Peek();
        committed = decided[^1].Decision.After.Image with { Version = end };
        // The quorum's own batches take offsets too.
        speculative = speculative with { Image = speculative.Image with { Version = Math.Max(speculative.Image.Version, end + eventsInFlight + gatheredEvents) } };
        decided.ForEach(TellOfLost);
        recent.Add(decision.Batch, decision.Bytes, decision.Batch.NextOffset);
        publisher.OnCommitted(epoch, new LocalMetadata(epoch, committed, before, decision.Events));
        AnswerNext();
        ProposeSoon();
        MaybeEnd();
    }

    private void AnswerNext()
    {
        var answered = inFlight.Dequeue();
        waiting -= answered.Count;
        answered.ForEach(decided => decided.Sender.Tell(ReplyTo(decided), Self));
    }
}
