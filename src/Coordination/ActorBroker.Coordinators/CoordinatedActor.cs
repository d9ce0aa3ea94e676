using ActorBroker.Coordination;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>To the coordinator: nothing is left behind this id. Until it is stopped the actor refuses whatever is still on the way.</summary>
internal sealed record CoreRemoved(string Id, IActorRef Owner);

/// <summary>To the coordinator: this record is all that has to be kept of the id for now. Calls that are still on the way come back.</summary>
internal sealed record CoreRests<TRecord>(string Id, IActorRef Owner, TRecord Record)
    where TRecord : class;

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
    private bool isAtRest;
    private long nowMs;
    private long lagMs;

    private sealed record CheckWrites
    {
        public static CheckWrites Instance { get; } = new();
    }

    protected override void OnReceive(object message)
    {
        if (message is RestWhenIdle)
        {
            OnRestWhenIdle();
            return;
        }

        if (isAtRest)
        {
            // The coordinator has the record, and stops this actor. Only calls must not be lost on the way.
            if (message is CoordinatorCall<TReply> late)
            {
                Context.Parent.Tell(late, Self);
            }

            return;
        }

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
        directory.Forget(core.Id, Self);
        foreach (var call in waiting.Values)
        {
            Refuse(call);
        }
    }

    private void OnRestWhenIdle()
    {
        if (!isBusy && !isAtRest && waiting.Count == 0 && core.AtRest is { } record)
        {
            isAtRest = true;
            Context.Parent.Tell(new CoreRests<TRecord>(core.Id, Self, WallClockTimes.Shift(record, clock.LagMs)), Self);
        }

        isBusy = false;
    }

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
                Context.RemindAfter(setup.WriteTimeout, CheckWrites.Instance);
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
                Context.RemindAfter(left, CheckWrites.Instance);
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
                directory.Show(core.Id, WallClockTimes.Shift(changed.Overview, lagMs), Self);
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
                directory.Forget(core.Id, Self);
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
