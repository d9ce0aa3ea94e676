using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// AddOffsetsToTxn, versions 0 to 4: offsets of a group will be committed in the transaction, so that the group's partition of <c>__consumer_offsets</c> belongs to it. Errors: those of AddPartitionsToTxn for
/// a partition that exists.
/// </summary>
public sealed class AddOffsetsToTxnHandler(Broker broker, GroupCoordinators groups, TransactionCoordinators transactions)
    : AsyncApiHandler<AddOffsetsToTxnRequest>(AddOffsetsToTxnRequest.MinVersion, AddOffsetsToTxnRequest.MaxVersion)
{
    private const short FirstVersionWithFencing = 2;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnTransactionalId(AclOperation.Write, request => request.TransactionalId),
        RequiresOnGroup(AclOperation.Read, request => request.GroupId),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AddOffsetsToTxnRequest request)
    {
        await broker.EnsureTopics([TopicName.ConsumerOffsets]).ConfigureAwait(false);
        var partition = groups.PartitionOf(request.GroupId);
        if (partition < 0)
        {
            return new AddOffsetsToTxnResponse { ErrorCode = ErrorCode.CoordinatorNotAvailable };
        }

        var producer = new ProducerIdentity(new ProducerId(request.ProducerId), new ProducerEpoch(request.ProducerEpoch));
        var add = new TransactionRequest.AddPartitions(CoordinatorCall.NextToken(), producer, [new TopicPartition(TopicName.ConsumerOffsets, partition)], TransactionVersion.Classic);
        var reply = await transactions.AskAsync<TransactionReply.AddPartitions>(request.TransactionalId, add).ConfigureAwait(false);
        return new AddOffsetsToTxnResponse { ErrorCode = reply.Error.ToErrorCode(context.ApiVersion >= FirstVersionWithFencing) };
    }
}
