using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// OffsetCommit, versions 0 to 10: saves offsets of a member or of a simple consumer; answered once they are committed. Generations from 1 (where
/// each partition may state its time), a retention of the client's own in 2 to 4, leader epochs from 6 (KIP-320), static members from 7, member epochs from 9 and topic ids from 10 (KIP-848).
/// Version 0 was ZooKeeper's; here it is a simple consumer's. Errors, by partition: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, OFFSET_METADATA_TOO_LARGE,
/// UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION, STALE_MEMBER_EPOCH, UNSUPPORTED_VERSION, GROUP_ID_NOT_FOUND, REBALANCE_IN_PROGRESS, INVALID_COMMIT_OFFSET_SIZE, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; INVALID_GROUP_ID if MirrorMaker commits to a service's group.
/// </summary>
public sealed class OffsetCommitHandler(Broker broker, GroupCoordinators groups)
    : ApiHandler<OffsetCommitRequest>(OffsetCommitRequest.MinVersion, OffsetCommitRequest.MaxVersion)
{
    private const short FirstVersionWithMemberEpochs = 9;
    private const short FirstVersionWithTopicIds = 10;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Read, request => request.GroupId),
        Checks(AclOperation.Read, ResourceType.Topic),
    ];

    protected override void Handle(RequestContext context, OffsetCommitRequest request)
    {
        if (broker.ServiceState.IsMirroredCommit(context, request.GroupId))
        {
            context.Complete(Refuse(context, request, ErrorCode.InvalidGroupId));
            return;
        }

        var response = new OffsetCommitResponse();
        var offsets = new List<OffsetToCommit>();
        var answers = new List<OffsetCommitResponse.OffsetCommitResponsePartition>();
        foreach (var topic in request.Topics)
        {
            var name = context.ApiVersion >= FirstVersionWithTopicIds ? broker.TopicNameOf(topic.TopicId) : topic.Name;
            var error = name is null ? ErrorCode.UnknownTopicId : context.Check(AclOperation.Read, Resource.Topic(name));
            var partitions = new List<OffsetCommitResponse.OffsetCommitResponsePartition>(topic.Partitions.Count);
            foreach (var partition in topic.Partitions)
            {
                var answer = new OffsetCommitResponse.OffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex, ErrorCode = error };
                partitions.Add(answer);
                if (error == ErrorCode.None && broker.PartitionOf(name!, partition.PartitionIndex) is null)
                {
                    answer.ErrorCode = ErrorCode.UnknownTopicOrPartition;
                }

                if (answer.ErrorCode == ErrorCode.None)
                {
                    answers.Add(answer);
                    offsets.Add(ToCommit(name!, partition) with { TopicId = broker.Cluster.Image.FindTopic(name!)?.Id ?? TopicId.Zero });
                }
            }

            response.Topics.Add(new() { Name = topic.Name, TopicId = topic.TopicId, Partitions = partitions });
        }

        if (offsets.Count == 0)
        {
            context.Complete(response);
            return;
        }

        var commit = new GroupRequest.CommitOffsets(
            CoordinatorCall.NextToken(), request.GenerationIdOrMemberEpoch, request.MemberId, request.GroupInstanceId,
            request.RetentionTimeMs < 0 ? null : request.RetentionTimeMs, offsets)
        {
            KnowsMemberEpochs = context.ApiVersion >= FirstVersionWithMemberEpochs,
        };
        groups.Send<GroupReply.CommitOffsets>(
            request.GroupId, commit with { Creator = context.Creator }, reply =>
        {
            for (var i = 0; i < answers.Count; i++)
            {
                answers[i].ErrorCode = reply.Errors[i].ToErrorCode();
            }

            if (reply.Replaced is { } replaced && !context.Connection.IsNode && !ServiceState.CopiesOffsets(context))
            {
                context.AuditOffsets(
                    request.GroupId,
                    offsets.Index().Where(one => answers[one.Index].ErrorCode == ErrorCode.None)
                        .Select(one => (one.Item.Partition, replaced[one.Index].Value, one.Item.Offset.Value)),
                    hasEpoch: offsets.Exists(static offset => offset.LeaderEpoch.Value >= 0));
            }

            context.Complete(response);
        });
    }

    protected override IApiResponse Refuse(RequestContext context, OffsetCommitRequest request, ErrorCode error) => new OffsetCommitResponse
    {
        Topics = [.. request.Topics.Select(topic => new OffsetCommitResponse.OffsetCommitResponseTopic
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            Partitions = [.. topic.Partitions.Select(partition => new OffsetCommitResponse.OffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex, ErrorCode = error })],
        })],
    };

    private static OffsetToCommit ToCommit(string topic, OffsetCommitRequest.OffsetCommitRequestPartition partition) => new(
        new TopicPartition(topic, partition.PartitionIndex),
        new Offset(partition.CommittedOffset),
        new LeaderEpoch(partition.CommittedLeaderEpoch),
        partition.CommittedMetadata,
        partition.CommitTimestamp < 0 ? null : partition.CommitTimestamp);
}
