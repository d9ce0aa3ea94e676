using System.Collections.Immutable;
using ActorBroker.Coordination;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// AlterShareGroupOffsets, version 0 (KIP-932): has a share group without members, or a new one, go on elsewhere. Errors: NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND for groups of other types, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; UNSUPPORTED_VERSION where the cluster has no share groups; by partition UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED.
/// </summary>
public sealed class AlterShareGroupOffsetsHandler(Broker broker, ShareGroups groups)
    : AsyncApiHandler<AlterShareGroupOffsetsRequest>(AlterShareGroupOffsetsRequest.MinVersion, AlterShareGroupOffsetsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Read, static request => request.GroupId),
        Checks(AclOperation.Read, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AlterShareGroupOffsetsRequest request)
    {
        var starts = new Dictionary<TopicIdPartition, Offset>();
        var names = ImmutableDictionary.CreateBuilder<TopicId, string>();
        var refusals = new Dictionary<(string Topic, int Partition), ErrorCode>();
        foreach (var topic in request.Topics)
        {
            var refusal = context.Check(AclOperation.Read, Resource.Topic(topic.TopicName));
            foreach (var partition in topic.Partitions)
            {
                var error = refusal != ErrorCode.None ? refusal : broker.PartitionOf(topic.TopicName, partition.PartitionIndex) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.None;
                refusals[(topic.TopicName, partition.PartitionIndex)] = error;
                if (error == ErrorCode.None)
                {
                    var id = broker.Cluster.Image.FindTopic(topic.TopicName)!.Id;
                    names[id] = topic.TopicName;
                    starts[new TopicIdPartition(id, partition.PartitionIndex)] = new Offset(partition.StartOffset);
                }
            }
        }

        var refused = broker.HasShareGroups ? ErrorCode.None : ErrorCode.UnsupportedVersion;
        IReadOnlyDictionary<TopicIdPartition, CoordinatorError> results = ImmutableDictionary<TopicIdPartition, CoordinatorError>.Empty;
        if (refused == ErrorCode.None)
        {
            (var error, results) = await groups.ResetAsync(request.GroupId, starts, names.ToImmutable()).ConfigureAwait(false);
            refused = error.ToErrorCode();
        }

        return refused != ErrorCode.None ? Rejected(refused, request.GroupId) : new AlterShareGroupOffsetsResponse
        {
            Responses = [.. request.Topics.Select(topic => ToTopic(topic, refusals, results))],
        };
    }

    private static AlterShareGroupOffsetsResponse Rejected(ErrorCode error, string groupId) =>
        new() { ErrorCode = error, ErrorMessage = ShareAnswers.MessageOf(error, groupId) };

    private AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic ToTopic(
        AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic topic, Dictionary<(string Topic, int Partition), ErrorCode> refusals, IReadOnlyDictionary<TopicIdPartition, CoordinatorError> results)
    {
        var id = broker.Cluster.Image.FindTopic(topic.TopicName)?.Id ?? TopicId.Zero;
        return new()
        {
            TopicName = topic.TopicName,
            TopicId = id.Value,
            Partitions = [.. topic.Partitions.Select(partition =>
            {
                var refusal = refusals[(topic.TopicName, partition.PartitionIndex)];
                var error = refusal != ErrorCode.None ? refusal : results.GetValueOrDefault(new TopicIdPartition(id, partition.PartitionIndex)).ToErrorCode();
                return new AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition { PartitionIndex = partition.PartitionIndex, ErrorCode = error, ErrorMessage = error == ErrorCode.None ? null : error.Message() };
            })],
        };
    }
}
