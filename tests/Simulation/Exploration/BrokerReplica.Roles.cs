using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation.Exploration;

/// <summary>Gives the production roles the simulated log, and the broker's outbox.</summary>
internal sealed partial class BrokerReplica
{
    private sealed class Leader(Broker broker, BrokerReplica replica) : LeaderRole(Settings)
    {
        protected override MonotonicTime Now => broker.Now;

        public void Replicate(Offset offset)
        {
            TakeAppended(new Appended(offset, offset + 1, Bytes: 1));
            CarryOut();
        }

        protected override BecomeLeader Begin(PartitionState state)
        {
            broker.Log.AssignEpoch(state.LeaderEpoch);
            var rule = new DurabilityRule(PartitionController.MinIsr, broker.Syncs);
            var lastSession = Math.Max(Core.LastSession, replica.Memory.LastSession);
            return new BecomeLeader(broker.Id, state, replica.Offsets, broker.Log, rule, lastSession)
            {
                Undecided = replica.Memory.Undecided,
            };
        }

        protected override bool HasRoom(NodeId node) => true;

        protected override void SetTicking(bool isWanted)
        {
        }

        protected override void RequestSendOffsets()
        {
        }

        protected override void SendTail(NodeId node, in Push push) => Send(node, push, broker.Log.Read(push.From, push.Bytes));

        protected override FeedResult ReadAndSend(in LeaderEffect effect, ref Push push)
        {
            if (push.From.Value < broker.Log.Start)
            {
                return FeedResult.Failed;
            }

            // One record for each push, so that a fault can fall between any two.
            var records = broker.Log.Read(push.From, 1);
            push = push with { End = push.From + 1, LastEpoch = new LeaderEpoch(records[0].Epoch), Bytes = 1 };
            Send(effect.Node, push, records);
            return FeedResult.Sent;
        }

        protected override void Send(NodeId node, in Push push) => Send(node, push, []);

        protected override void Send(NodeId node, in FetchState fetch) => broker.Send(node, fetch, fetch.Stream);

        protected override void Send(NodeId node, in Truncate truncate) => broker.Send(node, truncate, truncate.Stream);

        protected override void AdvanceHighWatermark(Offset highWatermark) => replica.Advance(highWatermark);

        protected override void Propose(IsrProposal proposal)
        {
            var isr = proposal.Isr.Select(static member => new IsrMember(member.Node, member.BrokerEpoch));
            var change = new IsrChange(PartitionController.Id.TopicId, 0, proposal.LeaderEpoch, proposal.Base, [.. isr]);
            var command = new AlterPartition(broker.Id, Core.State.Find(broker.Id)!.Value.BrokerEpoch, [change]);
            broker.Send(PartitionController.Address, new Proposal(proposal, command));
        }

        protected override void FailWaiting(WaitingFailure failure)
        {
            while (replica.waits.TryTakeUnreplicated(out _))
            {
                // The producer receives an error, which promises nothing.
            }
        }

        private void Send(NodeId node, in Push push, List<SimRecord> records) =>
            broker.Send(node.Value, new ToFollower(PartitionController.Id, push, records));
    }

    private sealed class Follower(Broker broker, BrokerReplica replica) : FollowerRole
    {
        private readonly List<SimRecord> accepted = [];

        protected override MonotonicTime Now => broker.Now;

        protected override Offset LogEndOffset => new(broker.Log.End);

        public void OnPush(ToFollower message)
        {
            if (TryAccept(message.Push))
            {
                accepted.AddRange(message.Records);
            }

            CarryOut();
            Write();
        }

        public override void Write()
        {
            if (accepted.Count > 0)
            {
                broker.Log.Append(accepted);
                accepted.Clear();
                OnWritten();
            }
        }

        protected override void Send(in PushAck ack) => broker.Send(ack.Stream.Leader, ack, ack.Stream);

        protected override void Send(in FollowerState state) => broker.Send(state.Stream.Leader, state, state.Stream);

        protected override void Send(in Refusal refusal) => broker.Send(refusal.Stream.Leader, refusal, refusal.Stream);

        protected override void AdvanceHighWatermark(Offset highWatermark) => replica.Advance(highWatermark);

        protected override void SetLogStart(Offset logStart) => broker.Log.DeleteBefore(logStart);

        protected override void ReportDivergence(Offset at) =>
            throw new LawBrokenException($"node {broker.Id} is told to truncate committed records from offset {at}");

        protected override void TruncateTo(Offset end)
        {
            broker.Log.TruncateTo(end);
            replica.HighWatermark = Offset.Min(replica.HighWatermark, LogEndOffset);
        }

        protected override void RestartAt(Offset start)
        {
            broker.Log.RestartAt(start);
            replica.HighWatermark = start;
        }
    }

    private sealed class Candidate(Broker broker, BrokerReplica replica) : CandidateRole(broker.Id, Settings, replica.Memory)
    {
        protected override MonotonicTime Now => broker.Now;

        protected override LogOffsets Offsets => replica.Offsets;

        protected override IEpochHistory Epochs => broker.Log;

        protected override void Send(NodeId node, in FetchState request) => broker.Send(node, request, request.Stream);

        protected override void Send(Withdrawal withdrawal)
        {
            var successor = new IsrMember(withdrawal.Successor.Node, withdrawal.Successor.BrokerEpoch);
            var epoch = replica.Memory.State.Find(broker.Id)!.Value.BrokerEpoch;
            broker.Send(PartitionController.Address, new FailReplicas(broker.Id, epoch, [PartitionController.Id])
            {
                Withdrawal = new ReplicaWithdrawal(withdrawal.Epoch, successor, withdrawal.LeavesIsr),
            });
        }

        protected override void OnWithdrawn(Withdrawal withdrawal)
        {
        }

        protected override void OnUnverified(IReadOnlyList<NodeId> missing)
        {
        }
    }
}
