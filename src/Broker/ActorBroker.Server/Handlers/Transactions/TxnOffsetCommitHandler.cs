using ActorBroker.Coordination;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// TxnOffsetCommit, versions 0 to 6: offsets of a group that become true with a producer's transaction (KIP-98); leader epochs from 2 (KIP-320), the group's member from 3 (KIP-447). The transaction must have
/// the group's partition of <c>__consumer_offsets</c> up to 4, from 5 it is added (KIP-890). Errors, by partition: UNKNOWN_TOPIC_OR_PARTITION, OFFSET_METADATA_TOO_LARGE; for all partitions: INVALID_PRODUCER_EPOCH,
/// INVALID_PRODUCER_ID_MAPPING, INVALID_TXN_STATE, TRANSACTION_ABORTABLE (from 4), CONCURRENT_TRANSACTIONS, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION, COORDINATOR_LOAD_IN_PROGRESS (from 2),
/// COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// Version 6 names topics by id, and adds UNKNOWN_TOPIC_ID, GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319).
/// </summary>
public sealed class TxnOffsetCommitHandler(Broker broker, GroupCoordinators groups, TransactionGate gate)
    : AsyncApiHandler<TxnOffsetCommitRequest>(TxnOffsetCommitRequest.MinVersion, TxnOffsetCommitRequest.MaxVersion)
{
    private const short FirstVersionWithLoading = 2;
    private const short FirstVersionWithAbortable = 4;
    private const short FirstVersionThatAddsPartitions = 5;
    private const short FirstVersionWithTopicIds = 6;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        new Need(AclOperation.Write, ResourceType.TransactionalId, static request => Resource.TransactionalId(((TxnOffsetCommitRequest)request).TransactionalId)),
        RequiresOnGroup(AclOperation.Read, request => request.GroupId),
        Checks(AclOperation.Read, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, TxnOffsetCommitRequest request)
    {
        var response = new TxnOffsetCommitResponse();
        var offsets = new List<OffsetToCommit>();
        var answers = new List<TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition>();
        var hasIds = context.ApiVersion >= FirstVersionWithTopicIds;
        foreach (var topic in request.Topics)
        {
            var name = hasIds ? broker.TopicNameOf(topic.TopicId) : topic.Name;
            var id = hasIds ? new TopicId(topic.TopicId) : broker.Cluster.Image.FindTopic(topic.Name)?.Id ?? TopicId.Zero;
            var refusal = name is null ? ErrorCode.UnknownTopicId : context.Check(AclOperation.Read, Resource.Topic(name));
            var partitions = new List<TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition>(topic.Partitions.Count);
            foreach (var partition in topic.Partitions)
            {
                var error = refusal == ErrorCode.None
                    && broker.PartitionOf(name!, partition.PartitionIndex) is null ? ErrorCode.UnknownTopicOrPartition : refusal;
                partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
                if (error == ErrorCode.None)
                {
                    answers.Add(partitions[^1]);
                    offsets.Add(new OffsetToCommit(
                        new TopicPartition(name!, partition.PartitionIndex), new Offset(partition.CommittedOffset),
                        new LeaderEpoch(partition.CommittedLeaderEpoch), partition.CommittedMetadata) { TopicId = id });
                }
            }

            response.Topics.Add(new() { Name = topic.Name, TopicId = topic.TopicId, Partitions = partitions });
        }

        var errors = offsets.Count == 0 ? [] : await Commit(request, context.ApiVersion, context.Creator, offsets).ConfigureAwait(false);
        for (var i = 0; i < answers.Count; i++)
        {
            answers[i].ErrorCode = errors[i] == ErrorCode.CoordinatorLoadInProgress && context.ApiVersion < FirstVersionWithLoading ? ErrorCode.CoordinatorNotAvailable : errors[i];
        }

        return response;
    }

    protected override IApiResponse Refuse(RequestContext context, TxnOffsetCommitRequest request, ErrorCode error) => new TxnOffsetCommitResponse
    {
        Topics = [.. request.Topics.Select(topic => new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            Partitions = [.. topic.Partitions.Select(partition => new TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex, ErrorCode = error })],
        })],
    };

    /// <returns>For each offset.</returns>
    private async Task<ErrorCode[]> Commit(TxnOffsetCommitRequest request, short version, Creator creator, List<OffsetToCommit> offsets)
    {
        var producer = new ProducerIdentity(new ProducerId(request.ProducerId), new ProducerEpoch(request.ProducerEpoch));
        var error = await Enter(request.GroupId, new TransactionalWriter(request.TransactionalId, producer, SupportOf(version)))
            .ConfigureAwait(false);
        if (error != ErrorCode.None)
        {
            return [.. offsets.Select(_ => error)];
        }

        var hasExactErrors = version >= FirstVersionWithTopicIds;
        var reply = await groups.AskAsync<GroupReply.CommitOffsets>(request.GroupId, new GroupRequest.CommitOffsets(
            CoordinatorCall.NextToken(), request.GenerationId, request.MemberId, request.GroupInstanceId, RetentionMs: null, offsets, producer)
        {
            KnowsMemberEpochs = hasExactErrors,
            Creator = creator,
        }).ConfigureAwait(false);
        return [.. reply.Errors.Select(one => ToErrorCode(one, hasExactErrors))];
    }

    /// <summary>Producers treat error codes that this API does not define as fatal.</summary>
    private static ErrorCode ToErrorCode(CoordinatorError error, bool hasExactErrors) => error switch
    {
        CoordinatorError.ProducerFenced => ErrorCode.InvalidProducerEpoch,
        CoordinatorError.StaleMemberEpoch when !hasExactErrors => ErrorCode.IllegalGeneration,
        _ => error.ToErrorCode(),
    };

    /// <summary>Has the transaction reach the partition that keeps the group's offsets.</summary>
    private async Task<ErrorCode> Enter(string groupId, TransactionalWriter writer)
    {
        if (groups.PartitionOf(groupId) is not (>= 0 and var index))
        {
            return ErrorCode.CoordinatorNotAvailable;
        }

        if (broker.FindLeader(TopicName.ConsumerOffsets, index, LeaderEpoch.Unknown, out var partition) != ErrorCode.None)
        {
            return ErrorCode.NotCoordinator;
        }

        var errors = await gate.EnterAsync(writer, [new TransactionalWrite(partition!, Sequence: -1)]).ConfigureAwait(false);
        return errors[0] is ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError ? ErrorCode.NotCoordinator : errors[0];
    }

    private static TransactionSupport SupportOf(short version) => version switch
    {
        >= FirstVersionThatAddsPartitions => TransactionSupport.AddsPartitions,
        >= FirstVersionWithAbortable => TransactionSupport.KnowsAbortable,
        _ => TransactionSupport.Verifies,
    };
}
