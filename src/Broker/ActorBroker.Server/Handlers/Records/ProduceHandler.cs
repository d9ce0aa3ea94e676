using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Producing;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// Produce, versions 0 to 13: appends record batches; message sets of magic 0 and 1 in versions 0 to 2 are stored as batches; zstd from 7
/// (KIP-110), record errors from 8 (KIP-467), leader endpoints from 10 (KIP-951), topic ids from 13 (KIP-516). The first records of a transaction in a partition
/// wait for its coordinator: up to 11 it must have the partition, from 12 the partition is added to it (KIP-890). Requests of one connection are appended in order while earlier
/// ones still wait for their answer. Errors: CORRUPT_MESSAGE, MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_RECORD, INVALID_TIMESTAMP,
/// UNSUPPORTED_COMPRESSION_TYPE, INVALID_REQUIRED_ACKS, NOT_ENOUGH_REPLICAS, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH,
/// TRANSACTIONAL_ID_AUTHORIZATION_FAILED, INVALID_PRODUCER_ID_MAPPING, INVALID_TXN_STATE, TRANSACTION_ABORTABLE (from 11), CONCURRENT_TRANSACTIONS (from 12), UNKNOWN_TOPIC_OR_PARTITION,
/// UNKNOWN_TOPIC_ID, INVALID_TOPIC_EXCEPTION for internal topics, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR.
/// </summary>
public sealed class ProduceHandler(Broker broker, TransactionGate gate) : ApiHandler<ProduceRequest>(ProduceRequest.MinVersion, ProduceRequest.MaxVersion)
{
    private const short FirstVersionWithAbortable = 11;
    private const short FirstVersionThatAddsPartitions = 12;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Write, ResourceType.TransactionalId),
        Checks(AclOperation.Write, ResourceType.Topic),
    ];

    public override bool AllowsPipelining => true;

    protected override void Handle(RequestContext context, ProduceRequest request)
    {
        RepeatedPartitions.Remove(request);
        var operation = new ProduceOperation(broker, context, request);
        if ((RequiredAcks)request.Acks is not (RequiredAcks.All or RequiredAcks.None or RequiredAcks.Leader))
        {
            operation.Refuse(request, ErrorCode.InvalidRequiredAcks, $"acks must be -1, 0 or 1, but is {request.Acks}");
        }
        else if (TransactionalBatches.AreIn(request))
        {
            StartTransactional(context, request, operation);
        }
        else
        {
            operation.Start(request);
        }
    }

    private void StartTransactional(RequestContext context, ProduceRequest request, ProduceOperation operation)
    {
        if (request.TransactionalId is not { } id || context.Check(AclOperation.Write, Resource.TransactionalId(id)) != ErrorCode.None)
        {
            operation.Refuse(request, ErrorCode.TransactionalIdAuthorizationFailed,
                "The transactional id is missing, or the client is not authorized to write with it.");
        }
        else if (TransactionalBatches.ProducersIn(request) is { Count: 1 } producers)
        {
            operation.Start(request, new TransactionalAppends(gate, context, operation, new TransactionalWriter(id, producers.Single(), SupportOf(context.ApiVersion))));
        }
        else
        {
            operation.Refuse(request, ErrorCode.InvalidProducerIdMapping, "The transactional records belong to more than one producer.");
        }
    }

    private static TransactionSupport SupportOf(short version) => version switch
    {
        >= FirstVersionThatAddsPartitions => TransactionSupport.AddsPartitions,
        >= FirstVersionWithAbortable => TransactionSupport.KnowsAbortable,
        _ => TransactionSupport.Verifies,
    };
}
