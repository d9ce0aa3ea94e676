using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Connects an elected replica's comparison of logs to its log, its links and the controller.</summary>
internal sealed class CandidateShell(ReplicaContext replica)
    : CandidateRole(replica.Partition.Self, replica.Replication.Leader, replica.Known.Leadership)
{
    protected override MonotonicTime Now => replica.Now;

    protected override LogOffsets Offsets => replica.Offsets;

    protected override IEpochHistory Epochs => replica;

    protected override void Send(NodeId node, in FetchState request) =>
        replica.Send(node, new FetchStateMessage(replica.WirePartition, request));

    protected override void Send(Withdrawal withdrawal) => replica.Send(new ReplicaWithdrawal(
        withdrawal.Epoch, new IsrMember(withdrawal.Successor.Node, withdrawal.Successor.BrokerEpoch), withdrawal.LeavesIsr));

    protected override void OnWithdrawn(Withdrawal withdrawal)
    {
        if (withdrawal.LeavesIsr)
        {
            ElectionTrace.LacksRecords(replica.Logger, replica.Partition.Id, Offsets.LogEndOffset, withdrawal.Successor.Node);
        }
        else
        {
            ElectionTrace.Yielded(replica.Logger, replica.Partition.Id, withdrawal.Successor.Node);
        }
    }

    protected override void OnUnverified(IReadOnlyList<NodeId> missing) =>
        ElectionTrace.Unverified(replica.Logger, replica.Partition.Id, string.Join(" or ", missing));
}
