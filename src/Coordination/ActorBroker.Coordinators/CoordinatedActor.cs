using ActorBroker.Coordination;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>To the coordinator: nothing is left behind this id. Until it is stopped the actor refuses whatever is still on the way.</summary>
internal sealed record CoreRemoved(string Id, IActorRef Owner);

/// <summary>To the coordinator: the id is idle. The offer is void if the coordinator has sent the actor a further message.</summary>
/// <param name="Received">The number of messages that the actor has received from the coordinator.</param>
internal sealed record CoreRests(RestingId Resting, IActorRef Owner, long Received);

/// <summary>From the coordinator, now and then: who had nothing to do since the last time may rest.</summary>
internal sealed record RestWhenIdle
{
    public static RestWhenIdle Instance { get; } = new();
}

/// <summary>To the coordinator: a write failed, and its records may be in the log all the same.</summary>
internal sealed record CoreInDoubt(IActorRef Owner);

/// <summary>Follows <see cref="CoordinatorEvent.Loaded"/>. The actor returns it, which proves that its core is listed.</summary>
/// <param name="Load">Identifies the load.</param>
internal sealed record ListingBarrier(object Load);

/// <summary>
/// The shell of one core. Messages: calls, and every <see cref="CoordinatorEvent"/> that is not a request. Effects: replies go to
/// the calls, records to the partition's leader, the wake-up to the scheduler, and the line in lists to the directory.
/// Supervision: a failure escalates, because a core that threw no longer knows what its log says; the coordinator then
/// loads all its cores again.
/// </summary>
internal sealed class CoordinatedActor<TRecord, TReply>(
    CoordinatorCore<TRecord, TReply> core, CoordinatorSetup<TRecord, TReply> setup, IPartitionAppender log, NeededRecords needed, CoordinatorDirectory directory, Clocks clocks)
    : UntypedActor
    where TRecord : class
    where TReply : class
{
    private readonly Dictionary<RequestToken, CoordinatorCall<TReply>> waiting = [];

    /// <summary>Calls that wait for nothing but their write, in the order of their deadlines; some may have their answer.</summary>
    private readonly Queue<(RequestToken Token, MonotonicTime Since)> writing = new();
    private readonly SteadyClock clock = new(clocks.Policy);
    private ICancelable? wakeUp;

    /// <summary>Whether something came since the last look.</summary>
    private bool isBusy = true;
    private long received;

    /// <summary>What has arrived since an offer to rest, which waits until the offer is void. Null without an offer.</summary>
    private List<object>? deferred;
    private CoordinatorOverview? shown;
    private ICancelable? writeCheck;
    private long nowMs;
    private long lagMs;

    private sealed record CheckWrites
    {
        public static CheckWrites Instance { get; } = new();
    }

    /// <summary>Gets the idle form from which the core was restored, if any.</summary>
    public RestingId? Woken { get; init; }

    /// <summary>Gets the clock in which the times of idle ids are kept.</summary>
    public required SteadyClock CoordinatorClock { get; init; }

    /// <summary>Gets whether to rest as soon as possible, because the coordinator has many actors.</summary>
    public bool RestsEagerly { get; init; }

    protected override void OnReceive(object message)
    {
        if (Sender.Equals(Context.Parent))
        {
            received++;
            var earlier = deferred;
            deferred = null;
            earlier?.ForEach(Handle);
        }

        if (deferred is not null)
        {
            deferred.Add(message);
        }
        else if (message is RestWhenIdle)
        {
            OfferRestIf(!isBusy);
            isBusy = false;
        }
        else
        {
            Handle(message);
            OfferRestIf(RestsEagerly && message is not CoordinatorEvent.Loaded);
        }
    }

    private void Handle(object message)
    {
        isBusy = true;
        switch (message)
        {
            case CoordinatorCall<TReply> call:
                waiting.Add(call.Request.Token, call);
                Step(call.Request);
                BoundWrite(call);
                break;
            case ListingBarrier:
                Context.Parent.Tell(message, Self);
                break;
            case CheckWrites:
                OnCheckWrites();
                break;
            case CoordinatorEvent happened:
                Step(happened);
                if (happened is CoordinatorEvent.WriteCompleted completed && completed.Outcome.IsInDoubt())
                {
                    Context.Parent.Tell(new CoreInDoubt(Self), Self);
                }

                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop()
    {
        wakeUp?.Cancel();
        writeCheck?.Cancel();
        directory.Forget(core.Id, Self, Woken);
        foreach (var call in waiting.Values)
        {
            Refuse(call);
        }
    }

    private void OfferRestIf(bool isDue)
    {
        if (!isDue || waiting.Count > 0)
        {
            return;
        }

        var resting = core.TryRest(clock.LagMs - CoordinatorClock.LagMs)
            ?? (core.AtRest is { } record ? new RestingRecord<TRecord, TReply>(core.Id, record, shown) : null);
        if (resting is not null)
        {
            deferred = [];
            Context.Parent.Tell(new CoreRests(resting, Self, received), Self);
        }
    }

    /// <summary>The reminder is canceled with the actor, which it would otherwise keep in memory.</summary>
    private void CheckWritesAfter(TimeSpan delay) =>
        writeCheck = Context.System.Scheduler.ScheduleTellOnceCancelable(delay, Self, CheckWrites.Instance, Self);

    private void Refuse(CoordinatorCall<TReply> call) => call.Complete(setup.Kind.Refuse(call.Request, CoordinatorError.CoordinatorNotAvailable));

    /// <summary>
    /// A client hears of its write in time, if only that it is not known to be stored. The write itself goes on,
    /// and counts when it is committed later: what the core knows is what its log says.
    /// </summary>
    private void BoundWrite(CoordinatorCall<TReply> call)
    {
        if (call.Request.IsBoundedWrite && waiting.ContainsKey(call.Request.Token))
        {
            writing.Enqueue((call.Request.Token, MonotonicTime.Of(clocks.Waits)));
            if (writing.Count == 1)
            {
                CheckWritesAfter(setup.WriteTimeout);
            }
        }
    }

    private void OnCheckWrites()
    {
        while (writing.TryPeek(out var oldest))
        {
            var left = setup.WriteTimeout - TimeSpan.FromMilliseconds(MonotonicTime.Of(clocks.Waits) - oldest.Since);
            if (left > TimeSpan.Zero && waiting.ContainsKey(oldest.Token))
            {
                CheckWritesAfter(left);
                return;
            }

            writing.Dequeue();
            if (waiting.Remove(oldest.Token, out var call))
            {
                Refuse(call);
            }
        }
    }

    private void Step(CoordinatorEvent happened)
    {
        nowMs = clock.NowMs;
        lagMs = clock.LagMs;
        var effects = core.Step(happened, nowMs);

        // A backup must find an acknowledged commit in the list of transactions, so the list changes before any reply leaves.
        for (var index = 0; index < effects.Count; index++)
        {
            if (effects[index] is CoordinatorEffect<TRecord, TReply>.OverviewChanged changed)
            {
                shown = WallClockTimes.Shift(changed.Overview, lagMs);
                directory.Show(core.Id, shown, Self);
            }
        }

        foreach (var effect in effects)
        {
            Execute(effect);
        }
    }

    private void Execute(CoordinatorEffect<TRecord, TReply> effect)
    {
        switch (effect)
        {
            case CoordinatorEffect<TRecord, TReply>.Reply reply when waiting.Remove(reply.Token, out var call):
                call.Complete(WallClockTimes.Shift(reply.Result, lagMs));
                break;
            case CoordinatorEffect<TRecord, TReply>.Write write:
                Append(write);
                break;
            case CoordinatorEffect<TRecord, TReply>.WakeAt wake:
                wakeUp?.Cancel();
                wakeUp = clocks.Policy.TellAfter(Context, TimeSpan.FromMilliseconds(Math.Max(0, wake.AtMs - nowMs)), new CoordinatorEvent.Tick());
                break;
            case CoordinatorEffect<TRecord, TReply>.Start { Task: LogAssignorFailure failure }:
                CoordinatorTrace.AssignorFailed(ActorLogger.Of(Context), failure.Error, failure.Assignor, core.Id, failure.Epoch);
                break;
            case CoordinatorEffect<TRecord, TReply>.Start start:
                setup.Tasks!(start.Task, log.LeaderEpoch, Self);
                break;
            case CoordinatorEffect<TRecord, TReply>.Removed:
                wakeUp?.Cancel();
                directory.Forget(core.Id, Self, Woken);
                needed.Forget(core.Id);
                Context.Parent.Tell(new CoreRemoved(core.Id, Self), Self);
                break;
        }
    }

    private void Append(CoordinatorEffect<TRecord, TReply>.Write write)
    {
        byte[] batch;
        try
        {
            var records = lagMs == 0 ? write.Records : [.. write.Records.Select(record => WallClockTimes.Shift(record, lagMs))];
            batch = setup.Codec.EncodeBatch(records, nowMs + lagMs, write.Transaction);
        }
        catch (ProtocolException)
        {
            // A client gave a name that is longer than a record can tell: that must not cost all others their coordinator.
            Self.Tell(new CoordinatorEvent.WriteCompleted(write.WriteId, WriteOutcome.Failed), Self);
            return;
        }

        Action<Offset>? written = write.Records.Any(setup.Codec.IsBeginning) ? offset => needed.BeginAt(core.Id, offset) : null;
        log.Append(new CoordinatorAppend(Self, log.LeaderEpoch, write.WriteId, batch, written));
    }
}
