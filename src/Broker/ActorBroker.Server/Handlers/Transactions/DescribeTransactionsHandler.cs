using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeTransactions, version 0 (KIP-664): the last transaction of transactional ids. Errors, by id: TRANSACTIONAL_ID_NOT_FOUND, INVALID_REQUEST for an empty one, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
public sealed class DescribeTransactionsHandler(TransactionCoordinators transactions)
    : AsyncApiHandler<DescribeTransactionsRequest>(DescribeTransactionsRequest.MinVersion, DescribeTransactionsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.TransactionalId),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeTransactionsRequest request)
    {
        var described = await Task.WhenAll(request.TransactionalIds.Distinct().Select(async id =>
        {
            if (context.Check(AclOperation.Describe, Resource.TransactionalId(id)) is var refusal and not ErrorCode.None)
            {
                return new DescribeTransactionsResponse.TransactionStateData { TransactionalId = id, ErrorCode = refusal };
            }

            var reply = await transactions.AskAsync<TransactionReply.Describe>(id, new TransactionRequest.Describe(CoordinatorCall.NextToken())).ConfigureAwait(false);
            return reply.Snapshot is { } snapshot
                ? Describe(context, id, snapshot)
                : new DescribeTransactionsResponse.TransactionStateData { TransactionalId = id, ErrorCode = reply.Error.ToErrorCode() };
        })).ConfigureAwait(false);
        return new DescribeTransactionsResponse { TransactionStates = [.. described] };
    }

    private static DescribeTransactionsResponse.TransactionStateData Describe(RequestContext context, string id, TransactionSnapshot snapshot) => new()
    {
        TransactionalId = id,
        TransactionState = snapshot.State.Name(),
        TransactionTimeoutMs = snapshot.TimeoutMs,
        TransactionStartTimeMs = snapshot.StartMs,
        ProducerId = snapshot.ProducerId.Value,
        ProducerEpoch = snapshot.Epoch.Value,
        Topics = [.. snapshot.Partitions.GroupBy(static partition => partition.Topic).Where(topic => context.Allows(AclOperation.Describe, Resource.Topic(topic.Key)))
            .Select(static topic => new DescribeTransactionsResponse.TopicData { Topic = topic.Key, Partitions = [.. topic.Select(static partition => partition.Partition).Order()] })],
    };
}
