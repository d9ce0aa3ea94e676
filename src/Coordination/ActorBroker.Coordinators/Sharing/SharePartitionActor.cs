using ActorBroker.Coordination.Sharing;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>To the parent: the share partition takes nothing more. Until it is stopped it refuses whatever is still on the way.</summary>
internal sealed record SharePartitionEnded(SharePartitionKey Key, IActorRef Owner);

/// <summary>This node may not lead the partition any more.</summary>
internal sealed record CheckLeadership
{
    public static CheckLeadership Instance { get; } = new();
}

/// <summary>
/// One partition for one share group, on the node that leads it: the shell of a <see cref="SharePartition"/>. It begins with what is stored, gives records out, and stores what members say before they are answered; what comes
/// while a write is under way goes with the next one.
/// Supervision: a failure ends it, and whoever waits is told; the next request begins anew with what is stored.
/// </summary>
internal sealed class SharePartitionActor(SharePartitionKey key, Partition partition, LeaderEpoch epoch, SharePartitionParts parts) : UntypedActor
{
    /// <summary>Whoever has ended is not remembered for longer.</summary>
    private const long LongestReminderMs = 3_600_000;

    /// <summary>After this time members need not wait for the state any more: they may read other partitions until it comes.</summary>
    private static readonly TimeSpan LoadPatience = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(1);

    private readonly List<ISharePartitionRequest> early = [];
    private readonly List<ShareSignal> waiting = [];
    private readonly ILogger logger = ActorLogger.Of(Context);
    private readonly DeadLetterDelivery deadLetters = new(key, partition, parts, Context);
    private List<AcknowledgeShare> unwritten = [];
    private List<AcknowledgeShare> inWrite = [];

    /// <summary>Fetches that wait for the next write, and for the write in flight, to confirm that this node is still the leader.</summary>
    private List<AcquireShare> unconfirmed = [];
    private List<AcquireShare> inConfirmation = [];

    /// <summary>Whether a fetch has timed out behind the write in flight. Further fetches then do not wait for it.</summary>
    private bool isConfirmationOverdue;
    private SharePartition? core;
    private int stateEpoch;
    private SharePartitionReader reader = new(partition, parts.ConfigOf(key.GroupId), null, parts.Time);

    /// <summary>When locks and waits are looked at next; null while there is nothing to look at.</summary>
    private MonotonicTime? nextCheck;
    private ICancelable? check;

    /// <summary>Whether the state takes longer than members should wait for it.</summary>
    private bool isLate;

    /// <summary>Whether fetches wait although the log may have records: too many are out.</summary>
    private bool isFull;

    private bool isLeaving;
    private bool isEnded;

    private sealed record Stored(ShareStateReply Reply);

    private sealed record StateIsLate
    {
        public static StateIsLate Instance { get; } = new();
    }

    private sealed record CheckTimes(MonotonicTime At);

    private sealed record ConfirmationTimedOut(AcquireShare Request);

    private bool IsLeader => partition.IsServing && partition.LeaderEpoch == epoch;

    private bool MayBeReplaced => partition.HasOtherReplicas && parts.States.Cluster is { MayBeReplaced: true };

    private MonotonicTime Now => MonotonicTime.Of(parts.Time);

    protected override void PreStart()
    {
        SharePartitionLoader.LoadAsync(key, partition, epoch, reader.Config, parts).PipeTo(Self, Self);
        Context.RemindAfter(LoadPatience, StateIsLate.Instance);
    }

    protected override void PostStop()
    {
        check?.Cancel();
        RefuseAll(ShareError.NotLeader);
    }

    protected override void OnReceive(object message)
    {
        try
        {
            Handle(message);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            CoordinatorTrace.ShareFailed(logger, e, key.GroupId, partition.Id);
            (message as ISharePartitionRequest)?.Refuse(ShareError.UnknownServerError);
            End();
        }
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case CountAcquired count:
                count.Reply(core?.Records.Where(static records => records.State == DeliveryState.Acquired).Sum(static records => records.Count) ?? 0);
                break;
            case ISharePartitionRequest request when isEnded && IsLeader:
                // It came when the last member had left, or what is stored had to be read anew: the next actor takes it.
                Context.Parent.Tell(new TellShare(key, request), Self);
                break;
            case ISharePartitionRequest request when !IsLeader:
                request.Refuse(ShareError.NotLeader);
                End();
                break;
            case ISharePartitionRequest request when core is null:
                OnEarly(request);
                break;
            case ISharePartitionRequest request:
                isLeaving = false;
                On(core, request);
                break;
            case StateIsLate when core is null:
                isLate = true;
                ISharePartitionRequest[] asked = [.. early];
                early.Clear();
                Array.ForEach(asked, OnEarly);
                break;
            case LoadedSharePartition loaded:
                OnLoaded(loaded);
                break;
            case Status.Failure failure:
                throw new InvalidOperationException("Failed to request the share state.", failure.Cause);
            case Stored stored when core is not null:
                OnStored(core, stored.Reply);
                break;
            case CheckTimes check when core is not null && check.At == nextCheck:
                nextCheck = null;
                Watch(core);
                Changed();
                break;
            case DeadLetterDelivery.Tried tried when core is not null:
                if (deadLetters.TryArchive(core, tried))
                {
                    Changed();
                }

                break;
            case DeadLetterDelivery.PauseOver when core is not null:
                deadLetters.EndPause();
                Changed();
                break;
            case ReleaseShare release:
                core?.Release(release.MemberId, Now);
                Changed();
                break;
            case LeaveShare:
                isLeaving = true;
                Changed();
                break;
            case ConfirmationTimedOut { Request: var held }:
                if (unconfirmed.Remove(held) || inConfirmation.Remove(held))
                {
                    isConfirmationOverdue = true;
                    held.Refuse(ShareError.NotLeader);
                }

                break;
            case CheckLeadership when !IsLeader:
                End();
                break;
            case CheckLeadership or CheckTimes or Stored or StateIsLate or DeadLetterDelivery.Tried or DeadLetterDelivery.PauseOver:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Nothing is known yet of who may have which record.</summary>
    private void OnEarly(ISharePartitionRequest request)
    {
        switch (request)
        {
            case AcquireShare acquire when isLate:
                Await(acquire.Signal);
                acquire.Reply(SharedRecords.Nothing());
                break;
            case MeasureShare measure when isLate:
                Await(measure.Signal);
                measure.Reply(0);
                break;
            default:
                early.Add(request);
                break;
        }
    }

    private void On(SharePartition core, ISharePartitionRequest request)
    {
        var latest = parts.ConfigOf(key.GroupId);
        if (!ReferenceEquals(latest, reader.Config))
        {
            reader = reader.With(latest);
            core.Settings = latest.ToSettings();
        }

        switch (request)
        {
            case AcquireShare when partition.HasOtherReplicas && parts.States.Cluster is { Connectivity.IsIsolated: true }:
                // No write fences a delivery, and the group may have completed these records under a new leader.
                request.Refuse(ShareError.NotLeader);
                break;
            case AcquireShare acquire when latest.Paused.Contains(partition.Id):
                acquire.Reply(SharedRecords.Nothing());
                break;
            case MeasureShare measure when latest.Paused.Contains(partition.Id):
                measure.Reply(0);
                break;
            case AcquireShare acquire when MayBeReplaced:
                AcquireWhenConfirmed(core, acquire);
                break;
            case AcquireShare acquire:
                acquire.Reply(Acquire(core, acquire));
                break;
            case MeasureShare measure:
                var bytes = reader.Measure(core, measure.MaxBytes);
                Await(core, measure.Signal);
                measure.Reply(bytes);
                break;
            case AcknowledgeShare acknowledge:
                Acknowledge(core, acknowledge);
                break;
        }

        Store(core);
    }

    private void OnLoaded(LoadedSharePartition loaded)
    {
        if (loaded.State is not { } state)
        {
            RefuseAll(loaded.Error);
            End();
            return;
        }

        if (loaded.Break is { } truncation)
        {
            CoordinatorTrace.ShareMoved(logger, key.GroupId, truncation);
        }

        var isNew = state.StartOffset == Offset.Unknown;
        if (!IsLeader || loaded.StartOffset == Offset.Unknown)
        {
            End();
            return;
        }

        stateEpoch = state.StateEpoch;
        reader = new SharePartitionReader(partition, reader.Config, loaded.Duplicates, parts.Time);
        core = new SharePartition(loaded.StartOffset, state.Batches, reader.Config.ToSettings(), Now);
        if (isNew)
        {
            core.MarkStart(); // the next leader is to begin at the same place
        }

        foreach (var request in early)
        {
            On(core, request);
        }

        early.Clear();
        WakeAll();
        Store(core);
    }

    private SharedRecords Acquire(SharePartition core, AcquireShare asked)
    {
        if (partition.LogStartOffset is var start && start > core.StartOffset)
        {
            CoordinatorTrace.ShareMoved(logger, key.GroupId, LogBreak.Between(partition.Id, core.StartOffset.Value, start.Value));
            core.DropBelow(start);
        }

        if (reader.Acquire(core, asked.Wanted, asked.MaxBytes, out var isMore) is not { } records)
        {
            Await(core, asked.Signal);
            if (isMore)
            {
                asked.Signal.Set();
            }

            return SharedRecords.Nothing();
        }

        if (records.Acquired.Count > 0 && (nextCheck is null || core.Settings.DelaysRecords))
        {
            Watch(core);
        }

        return records;
    }

    /// <summary>Delivers only after a write has succeeded. A successor fences this leader's writes before it delivers anything.</summary>
    private void AcquireWhenConfirmed(SharePartition core, AcquireShare acquire)
    {
        var now = Now;
        var next = core.Settings.SchedulesRecords ? Offset.Min(core.FindNext(now), core.FindUnscheduled()) : core.FindNext(now);
        if (!core.CanAcquire(now) || next >= partition.HighWatermark)
        {
            Await(core, acquire.Signal);
            acquire.Reply(SharedRecords.Nothing());
        }
        else if (isConfirmationOverdue)
        {
            acquire.Refuse(ShareError.NotLeader);
        }
        else
        {
            unconfirmed.Add(acquire);
            core.MarkStart();
            Context.RemindAfter(ConfirmationTimeout, new ConfirmationTimedOut(acquire));
        }
    }

    private void Await(SharePartition core, ShareSignal signal)
    {
        if (core.Settings.DelaysRecords)
        {
            Watch(core);
        }

        isFull = !core.CanAcquire(Now);
        Await(signal);
    }

    private void Await(ShareSignal signal)
    {
        waiting.RemoveAll(other => other.IsOver || other == signal);
        waiting.Add(signal);
    }

    private void Acknowledge(SharePartition core, AcknowledgeShare acknowledge)
    {
        switch (core.Acknowledge(acknowledge.MemberId, acknowledge.Acknowledgements, Now))
        {
            case AcknowledgeResult.Done:
                acknowledge.Reply(ShareError.None);
                break;
            case AcknowledgeResult.AwaitsWrite:
                unwritten.Add(acknowledge);
                break;
            case AcknowledgeResult.InvalidRequest:
                acknowledge.Reply(ShareError.InvalidRequest);
                break;
            default:
                acknowledge.Reply(ShareError.InvalidRecordState);
                break;
        }
    }

    private void Changed()
    {
        if (core is not null && !isEnded)
        {
            if (core.Settings.DelaysRecords)
            {
                Watch(core);
            }

            WakeFetches(core);
            Store(core);
        }
    }

    /// <summary>Writes what has changed, unless a write is under way: then it goes with the next one.</summary>
    private void Store(SharePartition core)
    {
        if (core.BeginWrite() is { } change)
        {
            (inWrite, unwritten) = (unwritten, inWrite);
            (inConfirmation, unconfirmed) = (unconfirmed, inConfirmation);
            parts.States.AskAsync(key, new ShareStateRequest.Write(default, stateEpoch, epoch, change.StartOffset, change.DeliveryCompleteCount, change.Batches))
                .PipeTo(Self, Self, static reply => new Stored(reply));
        }

        deadLetters.Send(core);
        if (isLeaving && !core.IsWriting && !deadLetters.IsUnderWay)
        {
            End();
        }
    }

    private void OnStored(SharePartition core, ShareStateReply reply)
    {
        var error = reply.Error.ToShareError(isReading: false);
        core.EndWrite(error == ShareError.None, Now);
        foreach (var acknowledge in inWrite)
        {
            acknowledge.Reply(error);
        }

        inWrite.Clear();
        foreach (var acquire in inConfirmation)
        {
            acquire.Reply(error == ShareError.None && IsLeader ? Acquire(core, acquire) : SharedRecords.Nothing(ShareError.NotLeader));
        }

        inConfirmation.Clear();
        isConfirmationOverdue = false;
        if (error is ShareError.None or ShareError.CoordinatorNotAvailable)
        {
            Changed();
        }
        else
        {
            End(); // what is stored is not what this leader knows
        }
    }

    private void WakeFetches(SharePartition core)
    {
        if (waiting.Count > 0 && (core.HasAvailable(Now) || (isFull && core.CanAcquire(Now))))
        {
            isFull = false;
            WakeAll();
        }
    }

    private void WakeAll()
    {
        waiting.ForEach(static signal => signal.Set());
        waiting.Clear();
    }

    /// <summary>Takes back what members have had for too long, and looks again when the next lock, or the next wait, ends.</summary>
    private void Watch(SharePartition core)
    {
        var now = Now;
        if (core.Expire(now) is { } next && (nextCheck is not { } planned || next < planned))
        {
            nextCheck = next;
            check?.Cancel();
            check = parts.Time.TellAfter(Context, TimeSpan.FromMilliseconds(Math.Clamp(next - now, 1, LongestReminderMs)), new CheckTimes(next));
        }
    }

    private void End()
    {
        if (!isEnded)
        {
            isEnded = true;
            RefuseAll(ShareError.NotLeader);
            Context.Parent.Tell(new SharePartitionEnded(key, Self), Self);
        }
    }

    private void RefuseAll(ShareError error)
    {
        foreach (var request in early.Concat(inWrite).Concat(unwritten).Concat(inConfirmation).Concat(unconfirmed))
        {
            request.Refuse(error);
        }

        early.Clear();
        inWrite.Clear();
        unwritten.Clear();
        inConfirmation.Clear();
        unconfirmed.Clear();
        WakeAll();
    }
}
