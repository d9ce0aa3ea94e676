using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation;

/// <summary>The comparison of logs after an election, over a simulated log and network.</summary>
internal sealed class SimCandidate(World world, SimNode node, SimReplica replica, LeaderSettings settings)
    : CandidateRole(node.Id, settings, replica.Memory)
{
    protected override MonotonicTime Now => node.Now;

    protected override LogOffsets Offsets => replica.Offsets;

    protected override IEpochHistory Epochs => replica.Log;

    protected override void Send(NodeId to, in FetchState request) => replica.Send(to, request, request.Stream);

    protected override void Send(Withdrawal withdrawal)
    {
        var successor = new IsrMember(withdrawal.Successor.Node, withdrawal.Successor.BrokerEpoch);
        var command = new FailReplicas(node.Id, replica.Memory.State.Find(node.Id)!.Value.BrokerEpoch, [replica.Partition])
        {
            Withdrawal = new ReplicaWithdrawal(withdrawal.Epoch, successor, withdrawal.LeavesIsr),
        };
        node.AskController(command, static _ => { });
    }

    protected override void OnWithdrawn(Withdrawal withdrawal)
    {
        world.Sickness.Withdrawals++;
        world.Trace($"replica {replica.Partition.Partition}@{node.Id} ends at {replica.Log.End} and withdraws: {withdrawal}");
        world.Faults.OnWithdrawal(node, withdrawal.Successor);
    }

    protected override void OnUnverified(IReadOnlyList<NodeId> missing) =>
        world.Trace($"replica {replica.Partition.Partition}@{node.Id} leads without a response from {string.Join(", ", missing)}");
}
