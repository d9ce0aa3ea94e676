using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// EndTxn, versions 0 to 5: commits or aborts. Answered when that is decided for ever; the partitions learn of it a little later. From 5 the answer has the producer id and epoch of the next transaction (KIP-890).
/// Errors: INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED (before 2 INVALID_PRODUCER_EPOCH), INVALID_TXN_STATE, CONCURRENT_TRANSACTIONS, INVALID_REQUEST, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
public sealed class EndTxnHandler(TransactionCoordinators transactions) : ApiHandler<EndTxnRequest>(EndTxnRequest.MinVersion, EndTxnRequest.MaxVersion)
{
    private const short FirstVersionWithFencing = 2;
    private const short FirstVersionWithEpochs = 5;

    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnTransactionalId(AclOperation.Write, request => request.TransactionalId)];

    /// <summary>Gets the gate at which commits wait for a backup.</summary>
    internal CommitGate Commits { get; } = new(TimeProvider.System, () => transactions.Directory.IsLoading
        || transactions.Directory.Active<TransactionOverview>().Any(static one => one.State == TransactionState.PrepareCommit));

    protected override void Handle(RequestContext context, EndTxnRequest request)
    {
        if (request.Committed)
        {
            Commits.Enter(() => End(context, request));
        }
        else
        {
            End(context, request);
        }
    }

    private void End(RequestContext context, EndTxnRequest request)
    {
        var producer = new ProducerIdentity(new ProducerId(request.ProducerId), new ProducerEpoch(request.ProducerEpoch));
        var version = context.ApiVersion >= FirstVersionWithEpochs ? TransactionVersion.EpochBump : TransactionVersion.Classic;
        var end = new TransactionRequest.End(CoordinatorCall.NextToken(), producer, request.Committed, version);
        transactions.Send<TransactionReply.End>(request.TransactionalId, end, reply =>
        {
            if (request.Committed)
            {
                Commits.Exit();
            }

            context.Complete(new EndTxnResponse
            {
                ErrorCode = reply.Error.ToErrorCode(context.ApiVersion >= FirstVersionWithFencing),
                ProducerId = reply.Next.Id.Value,
                ProducerEpoch = reply.Next.Epoch.Value,
            });
        });
    }
}
