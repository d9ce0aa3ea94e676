using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// A replica with an open log: the only one of its partition, the leader of others, or a follower, as the controller says. One that was once one of several stays under the cores of
/// replication. The replica's thread alone.
/// </summary>
internal sealed class Replica
{
    private readonly ReplicaContext context;
    private readonly AppendQueue appends;
    private readonly AppendWriter writer;
    private readonly LogUpkeep upkeep;
    private readonly ReplicaTiering tiering;
    private LeaderShell? leader;
    private FollowerShell? follower;
    private CandidateShell? candidate;
    private LogRecopy? recopy;
    private DamageRepair? repair;
    private bool isReplicated;

    /// <summary>The leader epoch in which the log was last checked for a mirror's truncation.</summary>
    private LeaderEpoch truncationCheckedIn = LeaderEpoch.Unknown;

    /// <summary>The leader epoch in which the log was last compared with the remote log.</summary>
    private LeaderEpoch remoteLogCheckedIn = LeaderEpoch.Unknown;

    /// <summary>Whether it leads in the place of another one, and has had no append since.</summary>
    private bool hasTakenOver;

    public Replica(ReplicaContext context)
    {
        this.context = context;
        appends = new AppendQueue(context.Settings.Replication?.Pacer);
        context.Partition.Appends = appends;
        writer = new AppendWriter(context, appends);
        tiering = new ReplicaTiering(context);
        upkeep = new LogUpkeep(context, tiering);
    }

    /// <summary>None until the replica has taken one, and while it cannot.</summary>
    public ReplicaRole Role { get; private set; }

    public PartitionLog Log => context.Log;

    public LeaderShell? Leader => leader;

    public DamageRepair Repair => repair ??= new DamageRepair(context);

    private bool IsLeading => Role == ReplicaRole.Leader && leader is null or { Core.IsLeading: true };

    /// <summary>Becomes what the controller says, or hears news of the partition. Throws <see cref="IOException"/>: then it has no role.</summary>
    public void TakeRole()
    {
        Role = ReplicaRole.None;
        if (context.Known.Mirror is { } mirror)
        {
            ApplyMirror(mirror);
        }

        var isBehind = Log.FlushedOffset < Log.View.LogEndOffset;
        var image = context.Known.Image;
        var leads = image.Leader == context.Partition.Self;
        isReplicated |= image.Replicas.Length > 1;
        if (context.Known.CopyFrom is not null)
        {
            ContinueRecopy();
        }

        if (!MayTakeRole(leads))
        {
            writer.RequestFlush();
            return;
        }

        if (!leads)
        {
            leader?.Resign();
            appends.FailAll(AppendOutcome.Failed(ReplicaError.NotLeader));
        }
        else if (remoteLogCheckedIn != context.LeaderEpoch)
        {
            CatchUpWithRemoteLog();
        }

        if (!isReplicated)
        {
            LeadAlone(leads);
        }
        else if (leads)
        {
            follower?.Resign();
            leader ??= new LeaderShell(context, appends);
            leader.Lead();
        }
        else
        {
            Follower.Follow();
        }

        Role = leads ? ReplicaRole.Leader : ReplicaRole.Follower;
        if (isBehind)
        {
            // What a crash left unsynced counts only when it is flushed, and no append may come that would ask for it.
            writer.RequestFlush();
        }

        SkipDeletedCopies();
        RepairKnownDamage();
    }

    /// <summary>It leads in the place of another one.</summary>
    public void NoteTakeover()
    {
        hasTakenOver = true;
        context.Partition.Failover?.NoteTakeover();
    }

    /// <summary>Keeps the append for the next write, or refuses it.</summary>
    public void Gather(Append append)
    {
        if (!IsLeading || (append.ExpectedEpoch != LeaderEpoch.Unknown && append.ExpectedEpoch != context.LeaderEpoch))
        {
            append.Complete(AppendOutcome.Failed(ReplicaError.NotLeader));
        }
        else if (context.Known.Mirror?.Reject(context.Partition.Id.Topic, IsMarker(append)) is { } rejection)
        {
            MirrorWriter.RejectUnlessStored(append, rejection);
        }
        else if (leader?.ReasonToRefuse(append.Acks) is { } refused)
        {
            append.Complete(refused);
        }
        else if (append.ExpectedOffset != Offset.Unknown
            && (appends.Gathered > 0 || context.Log.View.LogEndOffset != append.ExpectedOffset))
        {
            append.Complete(AppendOutcome.Failed(ReplicaError.OffsetOutOfRange, "Other records were appended first."));
        }
        else if (append.MayOvertakeRefused && append.OvertakesRefused(context.Log.IsNextOfItsProducer(append.Batches.Span)))
        {
            // Not "out of order": librdkafka gives up at that, if the batch was also under way on a connection that broke.
            append.Complete(
                AppendOutcome.Failed(ReplicaError.NotLeader,
                    "An earlier batch from this producer was rejected and must be written first."));
        }
        else
        {
            appends.Gather(append);
            if (hasTakenOver)
            {
                hasTakenOver = false;
                context.Partition.Failover?.NoteAppend();
            }
        }
    }

    /// <summary>Writes the appends and the pushes that came together.</summary>
    public void WriteGathered()
    {
        follower?.Write();
        if (IsLeading)
        {
            writer.Write(leader);
        }
        else
        {
            // Since they were taken, a follower has told of a newer leader.
            appends.FailGathered(AppendOutcome.Failed(ReplicaError.NotLeader));
        }
    }

    public void OnMessage(ReplicationMessage message)
    {
        switch (message)
        {
            case MessageToFollower when IsLeading && message.Stream.LeaderEpoch <= context.LeaderEpoch:
                (message as PushMessage)?.Payload?.Dispose();
                context.Send(message.Stream.Leader, new RefusalMessage(context.WirePartition, new Refusal(message.Stream, RefusalReason.FencedLeaderEpoch, context.LeaderEpoch)));
                break;
            case PushMessage push:
                Follower.OnPush(push);
                break;
            case FetchStateMessage fetch:
                Follower.OnFetchState(fetch.Fetch);
                break;
            case TruncateMessage truncate:
                Follower.OnTruncate(truncate);
                break;
            case PushAckMessage ack:
                leader?.OnAck(ack.Ack);
                break;
            case FollowerStateMessage told:
                OnState(told.State);
                break;
            case CatchUpLimitMessage limit:
                context.Replication.Pacer?.OnLimit(limit.Stream.Follower, limit.BytesPerSecond);
                break;
            case RefusalMessage refusal:
                leader?.OnRefusal(refusal.Refusal);
                break;
        }
    }

    public void OnTick()
    {
        if (candidate is null)
        {
            leader?.OnTick();
        }
        else
        {
            ContinueCandidacy(candidate);
        }
    }

    public void OnStreamLost(NodeId node)
    {
        leader?.OnStreamBroken(node);
        follower?.OnStreamBroken(node);
    }

    /// <summary>Goes by what the log says now: the flush may be from before a truncation.</summary>
    public void OnFlushed()
    {
        var flushed = Log.FlushedOffset;
        if (!isReplicated)
        {
            context.AdvanceHighWatermark(flushed);
        }

        leader?.OnFlushed(flushed);
        follower?.OnFlushed(flushed);
        appends.AnswerSafe(context.Safety);
    }

    /// <summary>The topic's settings have changed.</summary>
    public void Configure(LogConfig config)
    {
        context.Settings.Ledger?.Track(Log, config);
        Log.UpdateConfig(config);
        leader?.OnDurabilityChanged(context.Durability);
        follower?.OnDurabilityChanged(context.Durability);
        writer.RequestFlush();
    }

    /// <summary>Answers by the log as it is with all that came before the question.</summary>
    public void Answer(IReplicaQuestion question)
    {
        WriteGathered();
        switch (question)
        {
            case DeleteRecords delete when IsLeading:
                ReplicateLogStart(delete, upkeep.DeleteRecords(delete.Before));
                break;
            case AdvanceLogStart advance when IsLeading && advance.Epoch == context.LeaderEpoch:
                ReplicateLogStart(advance, upkeep.RaiseLogStart(advance.Start));
                break;
            case AppendMirrored append when MirrorLedIn(append.Epoch) is { Topic.AcceptsMirrorAppends: true }:
                MirrorWriter.Append(append);
                break;
            case AdvanceMirrorStart advance when MirrorLedIn(advance.Epoch) is { Topic.AcceptsMirrorAppends: true }:
                AdvanceStart(advance);
                break;
            case SealMirror seal when MirrorLedIn(seal.Epoch) is { Topic.State: MirrorState.Sealing } mirror:
                MirrorWriter.Seal(seal, mirror.Partition.SealEpoch);
                break;
            case AnnounceTransaction announce when IsLeading:
                announce.Reply(Announce(announce.Transaction));
                break;
            case DescribeProducers describe:
                describe.Reply(new DescribedProducers(ReplicaError.None, [.. Log.DescribeProducers().Select(static producer => new DescribedProducer(
                    producer.Id, producer.Epoch, producer.LastSequence, producer.LastTimestampMs, producer.CoordinatorEpoch, producer.TransactionFirstOffset))]));
                break;
            case BeginMove begin:
                begin.Reply(DirectoryMove.Begin(context, begin.DirectoryPath));
                break;
            case CompleteMove complete when ReferenceEquals(complete.Move.Source, Log) && !upkeep.IsCompacting:
                complete.Reply(End(complete.Move));
                break;
            case BeginCompaction begin:
                begin.Reply(upkeep.BeginCompaction(begin.Limits, leader?.Core));
                break;
            case EndCompaction end when ReferenceEquals(end.Job.Log, Log):
                end.Reply(upkeep.EndCompaction(end.Job, end.Error, leader?.Core));
                break;
            default:
                // Of the log that the replica had before it started again, or for a leader.
                question.Refuse(ReplicaError.NotLeader, null);
                break;
        }
    }

    public void Maintain()
    {
        upkeep.ApplyRetention();
        SkipDeletedCopies();
        TellLogStart();
        RepairKnownDamage();
    }

    public void OnRemoteLogChanged()
    {
        upkeep.DeleteCopiedSegments();
        SkipDeletedCopies();
    }

    public void ExpireProducers() => Log.ExpireProducers(context.Settings.Clocks.ExpiryNowMs);

    /// <summary>Answers everybody who waits and gives buffers back. The log is left as it is.</summary>
    public void Close(in AppendOutcome outcome)
    {
        Role = ReplicaRole.None;
        if (leader is not null)
        {
            context.Known.Leadership.Remember(leader.Core);
            leader.Close();
        }

        EndCandidacy();
        appends.FailAll(outcome);
        follower?.Drop();
    }

    /// <summary>Also before the replica follows: it keeps the question of a leader that heard of its election first.</summary>
    private FollowerShell Follower => follower ??= new FollowerShell(context, writer);

    private MirrorWriter MirrorWriter => new(context, appends, writer, leader);

    private static bool IsMarker(Append append) =>
        !append.FromClient && RecordBatchView.TryRead(append.Batches.Span, out var batch, out _) && batch.IsControl;

    private MirrorAssignment? MirrorLedIn(LeaderEpoch epoch) => IsLeading && epoch == context.LeaderEpoch ? context.Known.Mirror : null;

    /// <summary>Returns false while an elected replica is comparing its log with the others, or has withdrawn.</summary>
    private bool MayTakeRole(bool leads)
    {
        var memory = context.Known.Leadership;
        memory.IsLogConfirmed |= !isReplicated;
        if (leads && (!memory.IsLogConfirmed || memory.Withdrawal?.Epoch == context.LeaderEpoch))
        {
            Resign();
            if (leader is not null)
            {
                memory.Remember(leader.Core);
            }

            if (!(candidate ??= new CandidateShell(context)).MayLead())
            {
                context.Replication.Ticks.Add(context.Self);
                return false;
            }
        }

        EndCandidacy();
        return true;
    }

    private void ContinueCandidacy(CandidateShell elected)
    {
        if (elected.MayLead())
        {
            EndCandidacy();
            context.Self.Tell(ReplicaActor.RetakeRole.Instance, context.Self);
        }
    }

    private void EndCandidacy()
    {
        if (candidate is not null)
        {
            candidate = null;
            leader?.StopTicks();
            context.Replication.Ticks.Remove(context.Self);
        }
    }

    private void OnState(in FollowerState state)
    {
        if (candidate is not null)
        {
            candidate.OnState(state);
            ContinueCandidacy(candidate);
        }
        else if (leader is { Core.IsLeading: true })
        {
            leader.OnState(state);
            leader.CompleteDeletions();
            if (leader.Core.Withdrawal is { } withdrawal)
            {
                (candidate = new CandidateShell(context)).Withdraw(withdrawal);
                context.Self.Tell(ReplicaActor.RetakeRole.Instance, context.Self);
            }
        }
    }

    private void ContinueRecopy()
    {
        recopy ??= new LogRecopy(context);
        if (recopy.MayDiscard)
        {
            follower?.Retract();
            Resign();
            recopy.Discard();
        }
        else
        {
            recopy.RequestRemoval();
        }
    }

    private void RepairKnownDamage()
    {
        if (Role != ReplicaRole.None && Log.CorruptRanges is [var range, ..])
        {
            Repair.OnDamage(range.Offset);
        }
    }

    private void ApplyMirror(MirrorAssignment mirror)
    {
        // The replication cores read the log's offsets only at the start of an epoch.
        if (truncationCheckedIn != context.LeaderEpoch && MirrorTruncation.IsDue(context, mirror))
        {
            Resign();
            MirrorTruncation.Apply(context, new Offset(mirror.Partition.TruncateTo));
        }

        truncationCheckedIn = context.LeaderEpoch;
        Log.ForgetProducersBelow(mirror.FirstLocalOffset);
    }

    private void CatchUpWithRemoteLog()
    {
        if (tiering.FindLongerHistory() is { } prefix)
        {
            Resign();
            tiering.ContinueAfter(prefix);
        }

        remoteLogCheckedIn = context.LeaderEpoch;
    }

    private void SkipDeletedCopies()
    {
        if (IsLeading && tiering.FirstAvailableOffset is var first && first > Log.View.LogStartOffset)
        {
            upkeep.RaiseLogStart(first);
            TellLogStart();
        }
    }

    private void Resign()
    {
        leader?.Resign();
        follower?.Resign();
        appends.FailAll(AppendOutcome.Failed(ReplicaError.NotLeader));
    }

    private void AdvanceStart(AdvanceMirrorStart request)
    {
        if (request.Start <= Log.View.LogEndOffset || MirrorWriter.TryRestart(request))
        {
            ReplicateLogStart(request, upkeep.RaiseLogStart(Offset.Min(request.Start, Log.View.HighWatermark)));
        }
    }

    private void LeadAlone(bool leads)
    {
        if (!leads)
        {
            return;
        }

        context.AssignEpoch();
        if (!Log.Config.AcknowledgeAfterFlush || !appends.IsWaiting)
        {
            // The only replica holds everything that the in-sync replicas hold.
            context.AdvanceHighWatermark(Log.View.LogEndOffset);
        }
    }

    private void ReplicateLogStart(ReplicaQuestion<DeletedRecords> request, DeletedRecords result)
    {
        TellLogStart();
        if (leader is null || result.Error != ReplicaError.None)
        {
            request.Reply(result);
        }
        else
        {
            leader.AwaitDeletion(request, result);
        }
    }

    private TransactionAnnounced Announce(in NewTransaction transaction)
    {
        if (context.Partition.MirrorRejection is { } rejection)
        {
            return new TransactionAnnounced(rejection.Error);
        }

        var status = Log.AnnounceTransaction(transaction, context.Settings.WallClockMs(), out var number);
        return new TransactionAnnounced(status.ToReplicaError(), number);
    }

    private MoveEnded End(ReplicaMove move)
    {
        var ended = DirectoryMove.Complete(context, move);
        if (ended.IsDone)
        {
            // The copy is on disk, and so is what waited for a flush of the log before it.
            OnFlushed();
            context.Logs.WriteLogStartOffsets();
        }

        return ended;
    }

    private void TellLogStart()
    {
        if (IsLeading)
        {
            leader?.OnLogStartMoved(Log.View.LogStartOffset);
        }
    }
}
