using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation.Exploration;

/// <summary>A running replica: the production roles as in <see cref="SimReplica"/>, but without its random choices and delays.</summary>
internal sealed partial class BrokerReplica
{
    /// <summary>A candidate waits for another candidate without a limit, because giving up accepts a loss.</summary>
    private static readonly LeaderSettings Settings = SimLeader.Settings with { CandidateTimeoutMs = long.MaxValue };

    private readonly Broker broker;
    private readonly Leader leader;
    private readonly Follower follower;
    private readonly Candidate candidate;
    private readonly AppendWaits<long> waits = new();

    /// <summary>Whether the controller has rejected a proposal, after which the leader delays the next.</summary>
    private bool wasRefused;

    public BrokerReplica(Broker broker, LeaderMemory memory)
    {
        this.broker = broker;
        Memory = memory;
        HighWatermark = new Offset(Log.Start);
        leader = new Leader(broker, this);
        follower = new Follower(broker, this);
        candidate = new Candidate(broker, this);
    }

    public LeaderMemory Memory { get; }

    public Offset HighWatermark { get; private set; }

    public LeaderEpoch Epoch => Memory.State.LeaderEpoch;

    public bool IsLeading => Memory.State.Leader == broker.Id && leader.Core.IsLeading;

    public bool AcceptsWrites => IsLeading && !leader.Core.IsUnderMinIsr;

    public bool IsStreaming => follower.Core.IsStreaming;

    public bool HasTimers => (IsLeading && !leader.Core.IsQuiet) || candidate.IsPending;

    public bool HasUnacknowledged => !waits.IsEmpty;

    private SimLog Log => broker.Log;

    private LogOffsets Offsets => new(new(Log.Start), new(Log.End), HighWatermark, new(Log.Flushed));

    private LogSafety Safety => new(new(Log.Start), HighWatermark, new(Log.Flushed), broker.Syncs);

    public void TakeRole()
    {
        if (Memory.State.Leader != broker.Id)
        {
            leader.Resign();
            follower.Follow(new BecomeFollower(broker.Id, Memory.State, Offsets, Log, broker.Syncs));
            return;
        }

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

    public void Receive(object message)
    {
        switch (message)
        {
            case IReplicaMessage { Stream: { } stream } when stream.Follower == broker.Id && IsLeading && stream.LeaderEpoch <= Epoch:
                broker.Send(stream.Leader, new Refusal(stream, RefusalReason.FencedLeaderEpoch, Epoch), stream);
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
            case ToReplica<FollowerState> state when candidate.IsPending:
                candidate.OnState(state.Content);
                TakeRole();
                break;
            case ToReplica<FollowerState> state when leader.Core.IsLeading:
                leader.OnState(state.Content);
                CheckInSync(state.Content.Stream.Follower);
                if (leader.Core.Withdrawal is { } withdrawal)
                {
                    candidate.Withdraw(withdrawal);
                    TakeRole();
                }

                break;
            case ToReplica<PushAck> ack:
                leader.OnAck(ack.Content);
                break;
            case ToReplica<Refusal> refusal:
                leader.OnRefusal(refusal.Content);
                break;
            case ProposalAnswered answer:
                wasRefused |= answer.Result == ProposalResult.Refused;
                leader.OnProposalAnswered(answer);
                break;
        }
    }

    public void Append(long id)
    {
        var offset = Log.End;
        Log.Append([new SimRecord(Epoch.Value, id)]);
        leader.Replicate(new Offset(offset));
        if (!waits.TryKeep(offset, new Offset(offset), wantsAll: true, Safety))
        {
            Acknowledge(offset);
        }
    }

    public void DeleteBefore(Offset start)
    {
        Log.DeleteBefore(start);
        leader.OnLogStartMoved(start);
    }

    public void OnFlushed()
    {
        leader.OnFlushed(new Offset(Log.Flushed));
        follower.OnFlushed(new Offset(Log.Flushed));
    }

    public void OnTick()
    {
        if (candidate.IsPending)
        {
            TakeRole();
        }

        leader.OnTick();
    }

    public void Close() => Memory.Remember(leader.Core);

    /// <summary>Does what the broker does at the end of a mailbox run, or shortly after it.</summary>
    public void EndStep()
    {
        leader.SendOffsets();
        while (waits.TryTakeSafe(Safety, out var offset))
        {
            Acknowledge(offset);
        }

        Memory.IsLogConfirmed |= follower.Core.HasCaughtUp;
        if (AcceptsWrites)
        {
            broker.ConfirmedStart = Offset.Max(broker.ConfirmedStart, leader.Core.LowWatermark);
        }
    }

    private void CheckInSync(NodeId node)
    {
        var core = leader.Core;
        if (!wasRefused && core.Proposal is null && core.Isr.Contains(node) && core.LogEndOf(node) < core.HighWatermark)
        {
            throw new LawBrokenException($"node {node} ends below the high watermark {core.HighWatermark}, and stays in sync");
        }
    }

    private void Acknowledge(long offset)
    {
        if (!broker.Committed.ContainsKey(offset))
        {
            throw new LawBrokenException($"node {broker.Id} has acknowledged offset {offset}, which is not committed");
        }
    }

    private void Advance(Offset highWatermark)
    {
        if (highWatermark < HighWatermark || highWatermark.Value > Log.End)
        {
            throw new LawBrokenException($"node {broker.Id} moves its high watermark from {HighWatermark} to {highWatermark} of {Log.End}");
        }

        HighWatermark = highWatermark;
        for (var offset = Log.Start; offset < highWatermark.Value; offset++)
        {
            if (!broker.Committed.TryAdd(offset, (Log[offset], Epoch)) && broker.Committed[offset].Record != Log[offset])
            {
                throw new LawBrokenException($"node {broker.Id} has committed two records at offset {offset}");
            }
        }
    }
}
