using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>Transactional ids, whose records are in <c>__transaction_state</c>.</summary>
/// <param name="newProducerId">A producer id that nobody has; null while there is none at hand.</param>
/// <param name="ends">The actor that has the ends of transactions written.</param>
public sealed class TransactionCoordinators(
    ClusterState cluster, LocalPartitions partitions, NodeId self, TransactionOptions options, Func<ProducerId?> newProducerId, IActorRef ends, Clocks clocks)
    : PartitionCoordinators<TransactionRecord, TransactionReply>(cluster, partitions, self, Setup(cluster, options, newProducerId, ends), clocks), ITransactionPartitions
{
    /// <summary>Adds partitions to a transaction that is coordinated here, or looks whether they are in it; about others it says that it is not their coordinator.</summary>
    /// <param name="complete">As <see cref="ITransactionPartitions.Ask"/> says.</param>
    public void Ask(TransactionPartitions request, Action<IReadOnlyList<CoordinatorError>> complete)
    {
        var (token, partitions) = (CoordinatorCall.NextToken(), request.Partitions);
        if (request.IsVerifyOnly)
        {
            Send<TransactionReply.Verify>(request.TransactionalId, new TransactionRequest.Verify(token, request.Producer, partitions), found => complete([.. partitions.Select(partition =>
                found.Error == CoordinatorError.None && found.Missing.Contains(partition) ? CoordinatorError.InvalidTransactionState : found.Error)]));
        }
        else
        {
            Send<TransactionReply.AddPartitions>(
                request.TransactionalId, new TransactionRequest.AddPartitions(token, request.Producer, partitions, TransactionVersion.EpochBump), added => complete([.. partitions.Select(_ => added.Error)]));
        }
    }

    private static CoordinatorSetup<TransactionRecord, TransactionReply> Setup(ClusterState cluster, TransactionOptions options, Func<ProducerId?> newProducerId, IActorRef ends)
    {
        TransactionVersion Version() => new(cluster.Image.LevelOf(Feature.TransactionVersion));

        var settings = new TransactionSettings(newProducerId, Version) { MaxTimeoutMs = options.MaxTimeoutMs, ExpirationMs = options.IdExpirationMs };
        return new(TopicName.TransactionState, new TransactionKind(settings), new TransactionRecordCodec(Version))
        {
            Tasks = (task, epoch, owner) => ends.Tell(new EndTransaction((WriteMarkers)task, epoch, owner), owner),
            SweepInterval = TimeSpan.FromMilliseconds(options.IdExpirationCheckIntervalMs),
            RestInterval = TimeSpan.FromSeconds(2),
            Memory = new(MemoryUse.Transactions),
            LoadBufferBytes = options.StateLoadBufferBytes,
        };
    }
}
