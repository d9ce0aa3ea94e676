using ActorBroker.Coordination;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replication;

namespace Simulation;

/// <summary>An append that is written: it is answered when every in-sync replica holds it.</summary>
public readonly record struct SimAppend(long Offset, SimRecord Record, Action<WriteOutcome> Complete);

/// <summary>
/// One replica while it runs: gives the program's own roles a simulated disk and network. The memory outlives it, as far as the process does.
/// </summary>
public sealed class SimReplica
{
    private readonly World world;
    private readonly SimNode node;
    private readonly SimLeader leader;
    private readonly SimFollower follower;
    private readonly SimCandidate candidate;
    private readonly AppendWaits<SimAppend> waits = new();
    private bool isFlushing;

    /// <summary>Whether the controller has rejected a proposal, after which the leader delays the next.</summary>
    private bool wasRefused;
    private long checkedTo;

    /// <summary>The flushed offset that the roles know. Deleting unflushed records raises the log's without a notification.</summary>
    private long reportedFlushed;

    public SimReplica(World world, SimNode node, TopicIdPartition partition, SimLog log, LeaderMemory memory)
    {
        (this.world, this.node, Partition, Log, Memory) = (world, node, partition, log, memory);
        HighWatermark = new(Math.Clamp(log.HighWatermark, log.Start, log.End));
        reportedFlushed = log.Flushed;
        var settings = SimLeader.Settings with
        {
            CandidateTimeoutMs = world.CandidateTimeoutMs,
            IsDemoted = node.Health.IsDemoted,
            DefersHighWatermarks = node.Id.Value % 3 != 0,
        };
        leader = new SimLeader(world, node, this, settings);
        candidate = new SimCandidate(world, node, this, settings);
        follower = new SimFollower(world, node, this);
        Repair = new SimRepair(world, node, this);
        Producers = partition.TopicId == SimProducers.Topic ? new SimProducerState(world, node, this) : null;
    }

    public TopicIdPartition Partition { get; }

    public SimLog Log { get; }

    public LeaderMemory Memory { get; }

    public SimRepair Repair { get; }

    /// <summary>Null where no transactional producers write.</summary>
    public SimProducerState? Producers { get; }

    /// <summary>What readers see; the log's checkpoint lags.</summary>
    public Offset HighWatermark { get; private set; }

    public LeaderEpoch LeaderEpoch => Memory.State.LeaderEpoch;

    public bool IsLeading => Memory.State.Leader == node.Id && leader.Core.IsLeading;

    public bool IsProposing => leader.Core.Proposal is not null;

    public LogOffsets Offsets => new(new(Log.Start), new(Log.End), HighWatermark, new(Log.Flushed));

    private LogSafety Safety => new(new(Log.Start), HighWatermark, new(Log.Flushed), node.Syncs);

    /// <summary>Becomes what the memory says, or hears news of the partition.</summary>
    public void TakeRole()
    {
        follower.Write();
        if (Memory.State.Leader == node.Id)
        {
            follower.Resign();
            if (candidate.IsPending)
            {
                leader.Resign();
                Memory.Remember(leader.Core);
            }

            if (candidate.MayLead())
            {
                leader.Lead(Memory.State);
            }
        }
        else
        {
            leader.Resign();
            FailAll(WriteOutcome.NotLeader);
            follower.Follow(new BecomeFollower(node.Id, Memory.State, Offsets, Log, node.Syncs));
        }

        Flush();
    }

    public void Tick()
    {
        follower.Write();
        Log.HighWatermark = world.Chance(0.1) ? Math.Min(HighWatermark.Value, Log.End) : Log.HighWatermark;
        if (candidate.IsPending)
        {
            TakeRole();
        }

        if (Partition.TopicId == Client.TopicId && world.Faults.IsActive && world.Chance(0.05))
        {
            world.Sickness.ApplyRetention(node, this);
        }

        if (leader.IsTicking)
        {
            leader.OnTick();
        }

        if (IsLeading && !leader.Core.IsUnderMinIsr)
        {
            world.Checks.OnDeletionConfirmed(Partition, leader.Core.LowWatermark);
        }

        Repair.OnDamage();
        Flush();
    }

    public void OnBroken(NodeId other)
    {
        follower.Write();
        leader.OnStreamBroken(other);
        follower.OnStreamBroken(other);
    }

    public void Receive(NodeId from, IReplicaMessage message)
    {
        switch (message)
        {
            case ToFollower or ToReplica<FetchState> or ToReplica<Truncate> when IsLeading && message.Stream!.Value.LeaderEpoch <= LeaderEpoch:
                Send(from, new Refusal(message.Stream.Value, RefusalReason.FencedLeaderEpoch, LeaderEpoch), message.Stream.Value);
                break;
            case ToFollower push:
                follower.OnPush(push);
                break;
            case ToReplica<FetchState> fetch:
                follower.OnFetchState(fetch.Content);
                break;
            case ToReplica<Truncate> truncate:
                follower.OnTruncate(truncate.Content);
                break;
            case ToReplica<FollowerState> answer when candidate.IsPending:
                candidate.OnState(answer.Content);
                TakeRole();
                break;
            case ToReplica<FollowerState> answer when leader.Core.IsLeading:
                leader.OnState(answer.Content);
                if (!wasRefused)
                {
                    world.Checks.OnAligned(Partition, leader.Core, from);
                }

                if (leader.Core.Withdrawal is { } withdrawal)
                {
                    candidate.Withdraw(withdrawal);
                }

                break;
            case ToReplica<PushAck> ack:
                leader.OnAck(ack.Content);
                break;
            case ToReplica<Refusal> refusal:
                leader.OnRefusal(refusal.Content);
                break;
            case RepairQuestion question:
                Repair.OnQuestion(from, question);
                break;
            case RepairAnswer answer:
                Repair.OnAnswer(from, answer);
                break;
        }
    }

    /// <summary>Writes a record as the leader.</summary>
    /// <param name="expected">The epoch in which alone it may be written; unknown for any.</param>
    /// <param name="complete">Called once, perhaps at once.</param>
    public void Append(long id, LeaderEpoch expected, Action<WriteOutcome> complete)
    {
        if (!IsLeading || node.IsDiskFull || (expected != LeaderEpoch.Unknown && expected != LeaderEpoch))
        {
            complete(WriteOutcome.NotLeader);
            return;
        }

        if (leader.Core.IsUnderMinIsr)
        {
            complete(WriteOutcome.Unavailable);
            return;
        }

        var append = new SimAppend(Log.End, new SimRecord(LeaderEpoch.Value, id), complete);
        world.Sickness.OnAppended(node, id);
        Log.Append([append.Record]);
        Producers?.OnAppended();
        leader.Replicate(append);
        if (!waits.TryKeep(append, new(append.Offset), wantsAll: true, Safety))
        {
            Answer(append);
        }

        Flush();
    }

    /// <summary>Whether a record can no longer be lost.</summary>
    public bool IsSafe(Offset offset) => offset < HighWatermark && (!node.Syncs || offset.Value < Log.Flushed);

    public void OnDelete(Offset before)
    {
        if (IsLeading && before <= HighWatermark && before.Value > Log.Start)
        {
            world.Checks.OnDeleted(Partition, before);
            Log.DeleteBefore(before);
            leader.OnLogStartMoved(before);
        }
    }

    /// <summary>Deletes expired records. As in the broker, each replica does so by itself.</summary>
    public void Expire(Offset before)
    {
        if (IsLeading)
        {
            OnDelete(before);
        }
        else if (before.Value > Log.Start)
        {
            world.Checks.OnDeleted(Partition, before);
            Log.DeleteBefore(before);
        }
    }

    public void OnProposalReply(IsrProposal proposal, AlterPartitionReply reply)
    {
        var answer = ProposalAnswers.Of(proposal, reply);
        wasRefused |= answer.Result == ProposalResult.Refused;
        leader.OnProposalAnswered(answer);
    }

    /// <summary>Ends the replica in a process that goes on.</summary>
    public void Close()
    {
        Memory.Remember(leader.Core);
        FailAll(WriteOutcome.NotLeader);
    }

    /// <summary>Does something after a while, if this replica still runs.</summary>
    public void Later(long delayMs, Action action) => node.Later(delayMs, () =>
    {
        if (node.ReplicaOf(Partition) == this)
        {
            action();
        }
    });

    /// <summary>What lies below is committed.</summary>
    public void Advance(Offset highWatermark)
    {
        if (highWatermark.Value > Log.End)
        {
            throw new LawBrokenException($"{Partition.Partition}@{node.Id}: high watermark {highWatermark} above the log end {Log.End}");
        }

        for (var offset = Math.Max(checkedTo, Log.Start); offset < highWatermark.Value; offset++)
        {
            world.Checks.OnCommitted(Partition, node.Id, offset, Log[offset]);
        }

        checkedTo = Math.Max(checkedTo, highWatermark.Value);
        HighWatermark = Offset.Max(HighWatermark, highWatermark);
        Producers?.OnHighWatermark();
        AnswerSafe();
    }

    /// <summary>The leader has had the log cut.</summary>
    public void OnTruncated()
    {
        checkedTo = Math.Min(checkedTo, Log.End);
        reportedFlushed = Log.Start == Log.End ? Log.End : Math.Min(reportedFlushed, Log.End);
        HighWatermark = Log.Start == Log.End ? new(Log.End) : Offset.Min(HighWatermark, new(Log.End));
        Producers?.OnTruncated();
    }

    public void FailUnreplicated(WriteOutcome outcome)
    {
        while (waits.TryTakeUnreplicated(out var append))
        {
            append.Complete(outcome);
        }
    }

    public void Flush()
    {
        // Like the broker's, a flush is reported even if it had nothing left to write.
        if (isFlushing || Math.Min(Log.Flushed, reportedFlushed) >= Log.End)
        {
            return;
        }

        isFlushing = true;
        var end = Log.End;
        var last = end > Log.Start ? Log[end - 1] : default;
        Later(node.Syncs ? node.FlushMs() : world.Between(100, 2_000), () =>
        {
            isFlushing = false;
            follower.Write();
            // What was cut meanwhile is not what the disk has.
            if (Log.End >= end && (end <= Log.Start || Log[end - 1] == last))
            {
                Log.NoteFlushed(end);
                reportedFlushed = Log.Flushed;
                leader.OnFlushed(new(Log.Flushed));
                follower.OnFlushed(new(Log.Flushed));
                AnswerSafe();
            }

            Flush();
        });
    }

    public void Send<T>(NodeId to, T content, StreamKey stream)
        where T : struct => world.Network.Send(node.Id, to, new ToReplica<T>(Partition, content, stream));

    private void AnswerSafe()
    {
        while (waits.TryTakeSafe(Safety, out var append))
        {
            Answer(append);
        }
    }

    private void Answer(in SimAppend append)
    {
        world.Checks.OnAcknowledged(Partition, append.Offset, append.Record);
        append.Complete(WriteOutcome.Written);
    }

    private void FailAll(WriteOutcome outcome)
    {
        while (waits.TryTake(out var append))
        {
            append.Complete(outcome);
        }
    }
}
