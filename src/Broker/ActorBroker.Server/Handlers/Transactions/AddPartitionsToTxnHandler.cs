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
/// AddPartitionsToTxn, versions 0 to 5: partitions that a transaction will write to. To 3 from producers, about one transaction; from 4 from the leaders of partitions, about several, and also to look whether partitions
/// are in them (KIP-890). One partition that cannot be added fails all of its transaction: the others are OPERATION_NOT_ATTEMPTED. Errors, by partition: UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED,
/// INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED (before 2 INVALID_PRODUCER_EPOCH), CONCURRENT_TRANSACTIONS, TRANSACTION_ABORTABLE (before 5 INVALID_TXN_STATE) for one that is not in the transaction, INVALID_REQUEST,
/// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
public sealed class AddPartitionsToTxnHandler(Broker broker, TransactionCoordinators transactions)
    : AsyncApiHandler<AddPartitionsToTxnRequest>(AddPartitionsToTxnRequest.MinVersion, AddPartitionsToTxnRequest.MaxVersion)
{
    private const short FirstVersionWithFencing = 2;
    private const short FirstBatchedVersion = 4;
    private const short FirstVersionWithAbortable = 5;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Write, ResourceType.TransactionalId),
        Checks(AclOperation.Write, ResourceType.Topic),
        Checks(AclOperation.ClusterAction, ResourceType.Cluster),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AddPartitionsToTxnRequest request)
    {
        if (context.ApiVersion < FirstBatchedVersion)
        {
            return new AddPartitionsToTxnResponse { ResultsByTopicV3AndBelow = await AddForProducer(context, request).ConfigureAwait(false) };
        }

        if (context.Check(AclOperation.ClusterAction, Resource.Cluster) is var refusal and not ErrorCode.None)
        {
            return new AddPartitionsToTxnResponse { ErrorCode = refusal };
        }

        var results = await Task.WhenAll(request.Transactions.Select(async transaction => new AddPartitionsToTxnResponse.AddPartitionsToTxnResult
        {
            TransactionalId = transaction.TransactionalId,
            TopicResults = await AddForLeader(transaction, context.ApiVersion >= FirstVersionWithAbortable).ConfigureAwait(false),
        })).ConfigureAwait(false);
        return new AddPartitionsToTxnResponse { ResultsByTransaction = [.. results] };
    }

    private async Task<List<AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult>> AddForProducer(RequestContext context, AddPartitionsToTxnRequest request)
    {
        var partitions = PartitionsOf(request.V3AndBelowTopics);
        if (context.Check(AclOperation.Write, Resource.TransactionalId(request.V3AndBelowTransactionalId)) is var refusal and not ErrorCode.None)
        {
            return Results(partitions, _ => refusal);
        }

        var refused = partitions.Select(static partition => partition.Topic).Distinct()
            .Where(topic => TopicName.IsInternal(topic) || context.Check(AclOperation.Write, Resource.Topic(topic)) != ErrorCode.None).ToHashSet();
        if (refused.Count > 0 || !partitions.TrueForAll(Exists))
        {
            return Results(partitions, partition => refused.Contains(partition.Topic) ? ErrorCode.TopicAuthorizationFailed : NotAttempted(partition));
        }

        var producer = new ProducerIdentity(new ProducerId(request.V3AndBelowProducerId), new ProducerEpoch(request.V3AndBelowProducerEpoch));
        var add = new TransactionRequest.AddPartitions(CoordinatorCall.NextToken(), producer, partitions, TransactionVersion.Classic);
        var reply = await transactions.AskAsync<TransactionReply.AddPartitions>(request.V3AndBelowTransactionalId, add).ConfigureAwait(false);
        return Results(partitions, _ => reply.Error.ToErrorCode(context.ApiVersion >= FirstVersionWithFencing));
    }

    private async Task<List<AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult>> AddForLeader(AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction transaction, bool knowsAbortable)
    {
        var partitions = PartitionsOf(transaction.Topics);
        if (!partitions.TrueForAll(Exists))
        {
            return Results(partitions, NotAttempted);
        }

        var producer = new ProducerIdentity(new ProducerId(transaction.ProducerId), new ProducerEpoch(transaction.ProducerEpoch));
        var verdicts = new TaskCompletionSource<IReadOnlyList<CoordinatorError>>(TaskCreationOptions.RunContinuationsAsynchronously);
        transactions.Ask(new TransactionPartitions(transaction.TransactionalId, producer, partitions, transaction.VerifyOnly), verdicts.SetResult);
        var errors = partitions.Zip(await verdicts.Task.ConfigureAwait(false)).ToDictionary(static pair => pair.First, static pair => pair.Second);
        return Results(partitions, partition => errors[partition] is CoordinatorError.InvalidTransactionState && knowsAbortable ? ErrorCode.TransactionAbortable : errors[partition].ToErrorCode());
    }

    private bool Exists(TopicPartition partition) => broker.PartitionOf(partition.Topic, partition.Partition) is not null;

    private ErrorCode NotAttempted(TopicPartition partition) => Exists(partition) ? ErrorCode.OperationNotAttempted : ErrorCode.UnknownTopicOrPartition;

    private static List<TopicPartition> PartitionsOf(List<AddPartitionsToTxnRequest.AddPartitionsToTxnTopic> topics) =>
        [.. topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition))).Distinct()];

    private static List<AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult> Results(List<TopicPartition> partitions, Func<TopicPartition, ErrorCode> errorOf) =>
    [
        .. partitions.GroupBy(static partition => partition.Topic).Select(topic => new AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult
        {
            Name = topic.Key,
            ResultsByPartition = [.. topic.Select(partition => new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult { PartitionIndex = partition.Partition, PartitionErrorCode = errorOf(partition) })],
        }),
    ];
}
