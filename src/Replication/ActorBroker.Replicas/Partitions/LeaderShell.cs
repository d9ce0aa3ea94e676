using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Replicating;
using ActorBroker.Replication;
using ActorBroker.Storage.Contracts;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Around the leader's core: pushes what was appended, asks the controller for changes of the ISR, and has appends answered when the high watermark has passed them.</summary>
internal sealed class LeaderShell(ReplicaContext replica, AppendQueue appends) : LeaderRole(replica.Replication.Leader)
{
    private readonly FollowerFeeder feeder = new(replica);
    private readonly List<(ReplicaQuestion<DeletedRecords> Request, DeletedRecords Result)> deletions = [];

    /// <summary>What was just appended, while it is pushed.</summary>
    private PushPayload? tail;

    /// <summary>Whether the last proposal has replicas in the ISR that were not there, and the other way round.</summary>
    private bool proposesMore;
    private bool proposesFewer;

    /// <summary>How far the followers are, for everybody.</summary>
    public FollowerLogEnds? Followers { get; private set; }

    protected override MonotonicTime Now => replica.Now;

    /// <summary>Leads from now on, or hears news of the partition that it leads.</summary>
    public void Lead()
    {
        var known = replica.Known;
        if (Followers?.IsOf(known.State.Replicas) != true)
        {
            Followers = new FollowerLogEnds(known.State.Replicas, Followers);
        }

        Lead(known.State);
        CompleteDeletions();
    }

    /// <summary>Aligns the followers again after the log was emptied. The ISR and a pending proposal stay.</summary>
    public void RestartSessions()
    {
        replica.Known.Leadership.Remember(Core);
        StartLeading(replica.Known.State);
        CarryOut();
    }

    /// <summary>Responds to the request when every in-sync replica has stored the new log start offset.</summary>
    public void AwaitDeletion(ReplicaQuestion<DeletedRecords> request, DeletedRecords result)
    {
        deletions.Add((request, result));
        CompleteDeletions();
    }

    /// <summary>Responds to the deletions that are confirmed, and drops those that timed out.</summary>
    public void CompleteDeletions()
    {
        foreach (var (request, result) in deletions)
        {
            if (result.LowWatermark <= Core.LowWatermark)
            {
                request.Reply(result);
            }
        }

        deletions.RemoveAll(static deletion => deletion.Request.Answer.IsCompleted);
    }

    /// <summary>Why the leader takes no append just now; null when it does.</summary>
    public AppendOutcome? ReasonToRefuse(RequiredAcks acks) => acks != RequiredAcks.All || !Core.IsUnderMinIsr ? null : AppendOutcome.Failed(
        ReplicaError.NotEnoughReplicas,
        $"The size of the current ISR {Core.Isr.Length} is insufficient to satisfy the min.isr requirement of {replica.Partition.Config.MinInsyncReplicas} for partition {replica.Partition.Id}");

    /// <summary>Pushes what was written: several appends together, as long as they make no push too large.</summary>
    /// <param name="from">The log end before the write.</param>
    public void Replicate(ReadOnlySpan<AppendRequest> requests, ReadOnlySpan<AppendResult> results, Offset from)
    {
        for (var first = 0; first < requests.Length;)
        {
            var (next, bytes, end) = (first, 0, from);
            while (next < requests.Length && (bytes == 0 || bytes + requests[next].Batches.Length <= replica.Replication.PushBytes))
            {
                if (results[next].Status == AppendStatus.Appended)
                {
                    bytes += requests[next].Batches.Length;
                    end = results[next].LastOffset + 1;
                }

                next++;
            }

            if (bytes > 0)
            {
                Push(requests[first..next], results[first..next], new Appended(from, end, bytes));
                from = end;
            }

            first = next;
        }
    }

    public override void OnAck(in PushAck ack)
    {
        base.OnAck(ack);
        Followers?.Note(ack.Stream.Follower, Core.LogEndOf(ack.Stream.Follower) ?? Offset.Unknown);
    }

    public void OnProposalReply(IsrProposal proposal, AlterPartitionReply? reply)
    {
        var answered = ProposalAnswers.Of(proposal, reply);
        Count(answered.Result);
        if (answered.Result == ProposalResult.Accepted && replica.Logger.IsEnabled(LogLevel.Information))
        {
            ReplicaTrace.InSync(replica.Logger, replica.Partition.Id, string.Join(", ", proposal.Isr.Select(member => member.Node)));
        }

        OnProposalAnswered(answered);
        CompleteDeletions();
    }

    /// <summary>Notes that the replica's ticks were cancelled, so that the next leadership requests them again.</summary>
    public void StopTicks() => StopTicking();

    public void Close()
    {
        tail?.Dispose();
        FailDeletions();
        StopTicking();
        replica.Replication.Offsets.Remove(replica.Self);
    }

    protected override BecomeLeader Begin(PartitionState state)
    {
        replica.AssignEpoch();
        var before = replica.Known.Leadership;
        return new BecomeLeader(replica.Partition.Self, state, replica.Offsets, replica, replica.Durability, Math.Max(Core.LastSession, before.LastSession))
        {
            Undecided = before.Undecided,
            TombstoneWatermark = replica.Log.Compaction.TombstoneWatermark,
        };
    }

    /// <summary>All partitions share what a node takes.</summary>
    protected override bool HasRoom(NodeId node) => replica.Replication.Streams.HasRoom(node);

    protected override void SetTicking(bool isWanted)
    {
        if (isWanted)
        {
            replica.Replication.Ticks.Add(replica.Self);
        }
        else
        {
            replica.Replication.Ticks.Remove(replica.Self);
        }
    }

    protected override void RequestSendOffsets() => replica.Replication.Offsets.Add(replica.Self);

    protected override void SendTail(NodeId node, in Push push)
    {
        tail!.Retain();
        replica.Replication.Counts.BytesOut.Add(push.Bytes);
        replica.Send(node, new PushMessage(replica.WirePartition, push, tail));
    }

    protected override FeedResult ReadAndSend(in LeaderEffect effect, ref Push push)
    {
        var result = feeder.TryRead(effect, Core.IsUnderMinIsr, ref push, out var payload);
        if (result == FeedResult.Sent)
        {
            replica.Replication.Counts.BytesOut.Add(push.Bytes);
            replica.Send(effect.Node, new PushMessage(replica.WirePartition, push, payload));
        }

        return result;
    }

    protected override void Send(NodeId node, in Push push) => replica.Send(node, new PushMessage(replica.WirePartition, push, null));

    protected override void Send(NodeId node, in FetchState fetch) => replica.Send(node, new FetchStateMessage(replica.WirePartition, fetch));

    protected override void Send(NodeId node, in Truncate truncate)
    {
        var view = replica.Log.View;
        try
        {
            var prefix = truncate.RestartAt && view.LogStartOffset < view.LocalStartOffset ? replica.Log.Tiers.ReadPrefix(view) : null;
            replica.Send(node, new TruncateMessage(replica.WirePartition, truncate) { RemotePrefix = prefix?.Encode() });
        }
        catch (IOException e)
        {
            // The session times out and starts again.
            ReplicaTrace.UnreadableForFollower(replica.Logger, replica.Partition.Id, truncate.To, e.Message);
        }
    }

    protected override void AdvanceHighWatermark(Offset highWatermark)
    {
        replica.AdvanceHighWatermark(highWatermark);
        appends.AnswerSafe(replica.Safety);
    }

    protected override void FailWaiting(WaitingFailure failure)
    {
        appends.FailUnreplicated(AppendOutcome.Failed(
            failure == WaitingFailure.NotLeader ? ReplicaError.NotLeader : ReplicaError.NotEnoughReplicasAfterAppend));
        if (failure == WaitingFailure.NotLeader)
        {
            FailDeletions();
        }
    }

    protected override void Propose(IsrProposal proposal)
    {
        var partition = replica.Partition;
        var isr = proposal.Isr.Select(static member => member.Node).ToList();
        (proposesMore, proposesFewer) = (isr.Except(replica.Known.Image.Isr).Any(), replica.Known.Image.Isr.Except(isr).Any());
        var change = new IsrChange(
            partition.TopicId, partition.Id.Partition, proposal.LeaderEpoch, proposal.Base, [.. proposal.Isr.Select(member => new IsrMember(member.Node, member.BrokerEpoch))]);
        var command = new AlterPartition(partition.Self, replica.Known.State.Find(partition.Self)!.Value.BrokerEpoch, [change]);
        replica.Replication.Controller.Ask<AlterPartitionReply>(command, replica.Replication.ControllerTimeout).PipeTo(
            replica.Self, replica.Self, reply => new ReplicaActor.ProposalReply(proposal, reply), _ => new ReplicaActor.ProposalReply(proposal, null));
    }

    private void FailDeletions()
    {
        deletions.ForEach(static deletion => deletion.Request.Refuse(ReplicaError.NotLeader, null));
        deletions.Clear();
    }

    private void Count(ProposalResult result)
    {
        var counts = replica.Replication.Counts;
        if (result == ProposalResult.Accepted)
        {
            counts.IsrExpands.Add(proposesMore ? 1 : 0);
            counts.IsrShrinks.Add(proposesFewer ? 1 : 0);
        }
        else
        {
            counts.FailedIsrUpdates.Add(1);
        }
    }

    private void Push(ReadOnlySpan<AppendRequest> requests, ReadOnlySpan<AppendResult> results, in Appended appended)
    {
        feeder.OnAppended(appended.Bytes, Core);
        if (TakeAppended(appended))
        {
            tail = Gather(requests, results, appended.Bytes);
        }

        CarryOut();
        tail?.Dispose();
        tail = null;
    }

    /// <summary>One copy for all followers: the producer's buffer goes back as soon as it is answered.</summary>
    private static PushPayload Gather(ReadOnlySpan<AppendRequest> requests, ReadOnlySpan<AppendResult> results, int bytes)
    {
        var payload = PushPayload.Rent(bytes);
        var at = 0;
        for (var i = 0; i < requests.Length; i++)
        {
            if (results[i].Status == AppendStatus.Appended)
            {
                requests[i].Batches.CopyTo(payload.Bytes[at..]);
                at += requests[i].Batches.Length;
            }
        }

        return payload;
    }
}
