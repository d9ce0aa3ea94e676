using ActorBroker.Coordination;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation;

/// <summary>The leader's role over a simulated log and network.</summary>
public sealed class SimLeader(World world, SimNode node, SimReplica replica, LeaderSettings settings) : LeaderRole(settings)
{
    public static readonly LeaderSettings Settings = new()
    {
        LagTimeMaxMs = 1_500, WindowBytes = 8, ReadBytes = 5, ProbeRetryMs = 100, ProbeRetryMaxMs = 800, NudgeMs = 150, StallMs = 1_200, ProposalRetryMs = 300,
    };

    private List<SimRecord> tail = [];
    private bool isSendingOffsets;

    public bool IsTicking { get; private set; }

    protected override MonotonicTime Now => node.Now;

    /// <summary>Pushes what was just written.</summary>
    public void Replicate(in SimAppend append)
    {
        tail = [append.Record];
        TakeAppended(new Appended(new(append.Offset), new(append.Offset + 1), 1));
        CarryOut();
    }

    protected override BecomeLeader Begin(PartitionState state)
    {
        replica.Log.AssignEpoch(state.LeaderEpoch);
        world.Checks.OnLeader(replica, node, state.LeaderEpoch);
        var before = replica.Memory;
        return new BecomeLeader(node.Id, state, replica.Offsets, replica.Log, new DurabilityRule(world.Shape.MinIsr, node.Syncs), Math.Max(Core.LastSession, before.LastSession))
        {
            Undecided = before.Undecided,
        };
    }

    protected override bool HasRoom(NodeId other) => !world.Faults.IsActive || !world.Chance(0.02);

    protected override void SetTicking(bool isWanted) => IsTicking = isWanted;

    protected override void RequestSendOffsets()
    {
        if (!isSendingOffsets)
        {
            isSendingOffsets = true;
            replica.Later(world.Between(0, 20), () =>
            {
                isSendingOffsets = false;
                SendOffsets();
            });
        }
    }

    protected override void SendTail(NodeId to, in Push push) => Send(to, push, tail);

    protected override FeedResult ReadAndSend(in LeaderEffect effect, ref Push push)
    {
        if (effect.IsCatchUp && world.Chance(0.2))
        {
            return FeedResult.Deferred;
        }

        if (push.From.Value < replica.Log.Start || replica.Log.Read(push.From, push.Bytes) is not { Count: > 0 } records)
        {
            return FeedResult.Failed;
        }

        push = push with { End = push.From + records.Count, LastEpoch = new(records[^1].Epoch), Bytes = records.Count };
        if (replica.Log.IsDamaged(push.From, push.End))
        {
            return FeedResult.Failed;
        }

        Send(effect.Node, push, records);
        return FeedResult.Sent;
    }

    protected override void Send(NodeId to, in Push push) => Send(to, push, []);

    protected override void Send(NodeId to, in FetchState fetch) => replica.Send(to, fetch, fetch.Stream);

    protected override void Send(NodeId to, in Truncate truncate) => replica.Send(to, truncate, truncate.Stream);

    protected override void AdvanceHighWatermark(Offset highWatermark)
    {
        world.Checks.OnHighWatermark(replica.Partition, node.Id, Core.LeaderEpoch, highWatermark);
        replica.Advance(highWatermark);
    }

    protected override void FailWaiting(WaitingFailure failure) =>
        replica.FailUnreplicated(failure == WaitingFailure.NotLeader ? WriteOutcome.NotLeader : WriteOutcome.Undecided);

    protected override void Propose(IsrProposal proposal)
    {
        var state = replica.Memory.State;
        world.Faults.OnProposal(node, replica.Partition, proposal.Isr.Select(member => member.Node).Except(state.Isr));
        var change = new IsrChange(
            replica.Partition.TopicId, replica.Partition.Partition, proposal.LeaderEpoch, proposal.Base, [.. proposal.Isr.Select(member => new IsrMember(member.Node, member.BrokerEpoch))]);
        // Whoever leads when the answer comes is told, also after the replica has started again.
        node.AskController(
            new AlterPartition(node.Id, state.Find(node.Id)!.Value.BrokerEpoch, [change]),
            reply => node.ReplicaOf(replica.Partition)?.OnProposalReply(proposal, (AlterPartitionReply)reply));
    }

    private void Send(NodeId to, in Push push, List<SimRecord> records) => world.Network.Send(node.Id, to, new ToFollower(replica.Partition, push, records));
}
