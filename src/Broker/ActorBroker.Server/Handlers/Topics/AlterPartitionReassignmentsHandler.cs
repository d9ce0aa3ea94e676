using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// AlterPartitionReassignments, versions 0 and 1: moves partitions to other replicas, or cancels that with null (KIP-455). It answers when the
/// reassignment has begun; ListPartitionReassignments tells of its end. Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_REPLICA_ASSIGNMENT,
/// NO_REASSIGNMENT_IN_PROGRESS; INVALID_REPLICATION_FACTOR for a move that changes the number of replicas though the client forbids that (from 1, KIP-860).
/// </summary>
public sealed class AlterPartitionReassignmentsHandler(Broker broker)
    : AsyncApiHandler<AlterPartitionReassignmentsRequest>(AlterPartitionReassignmentsRequest.MinVersion, AlterPartitionReassignmentsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Alter)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AlterPartitionReassignmentsRequest request)
    {
        var command = new AlterPartitionReassignments([.. request.Topics.SelectMany(topic => topic.Partitions, ToReassignment)])
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
        };
        var answer = await broker.AskController<AlterPartitionReassignmentsReply>(command, request.TimeoutMs).ConfigureAwait(false);
        return new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            ErrorCode = answer.Error,
            ErrorMessage = answer.Message,
            Responses = [.. (answer.Reply?.Partitions ?? []).GroupBy(result => result.Partition.Topic).Select(ToResponse)],
        };
    }

    protected override IApiResponse Refuse(RequestContext context, AlterPartitionReassignmentsRequest request, ErrorCode error) => new AlterPartitionReassignmentsResponse
    {
        AllowReplicationFactorChange = request.AllowReplicationFactorChange,
        ErrorCode = error,
        Responses = [.. request.Topics.Select(topic => new AlterPartitionReassignmentsResponse.ReassignableTopicResponse
        {
            Name = topic.Name,
            Partitions = [.. topic.Partitions.Select(partition => new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse { PartitionIndex = partition.PartitionIndex, ErrorCode = error })],
        })],
    };

    private static Reassignment ToReassignment(
        AlterPartitionReassignmentsRequest.ReassignableTopic topic, AlterPartitionReassignmentsRequest.ReassignablePartition partition) => new(
        new TopicPartition(topic.Name, partition.PartitionIndex),
        partition.Replicas?.Select(id => new NodeId(id)).ToImmutableArray());

    private static AlterPartitionReassignmentsResponse.ReassignableTopicResponse ToResponse(IGrouping<string, PartitionVerdict> topic) => new()
    {
        Name = topic.Key,
        Partitions = [.. topic.Select(result => new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
        {
            PartitionIndex = result.Partition.Partition,
            ErrorCode = result.Verdict.ToErrorCode(),
            ErrorMessage = result.Verdict.Message,
        })],
    };
}
