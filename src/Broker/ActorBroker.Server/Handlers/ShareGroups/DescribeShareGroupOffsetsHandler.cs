using ActorBroker.Coordination;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeShareGroupOffsets, versions 0 and 1 (KIP-932): where share groups are in partitions, or in all that they have begun; from 1 with the records that they have not done yet (KIP-1226), which is -1 where nobody can tell.
/// What a group has not begun is no error: its start is -1. Errors, by group: COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; UNSUPPORTED_VERSION where the cluster has no share groups; by partition
/// TOPIC_AUTHORIZATION_FAILED, and COORDINATOR_NOT_AVAILABLE if no confirmed share coordinator responds.
/// </summary>
public sealed class DescribeShareGroupOffsetsHandler(Broker broker, GroupCoordinators groups, NodeShares shares)
    : AsyncApiHandler<DescribeShareGroupOffsetsRequest>(DescribeShareGroupOffsetsRequest.MinVersion, DescribeShareGroupOffsetsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeShareGroupOffsetsRequest request) => new DescribeShareGroupOffsetsResponse
    {
        Groups = [.. await Task.WhenAll(request.Groups.Select(group => DescribeAsync(context, group))).ConfigureAwait(false)],
    };

    private async Task<DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup> DescribeAsync(RequestContext context, DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup asked)
    {
        var error = broker.HasShareGroups ? context.Check(AclOperation.Describe, Resource.Group(asked.GroupId)) : ErrorCode.UnsupportedVersion;
        ShareGroupDescription? group = null;
        if (error == ErrorCode.None)
        {
            var reply = await groups.AskAsync<ShareGroupReply.DescribeGroup>(asked.GroupId, new ShareGroupRequest.DescribeGroup(CoordinatorCall.NextToken())).ConfigureAwait(false);
            (error, group) = (reply.Error == CoordinatorError.GroupIdNotFound ? ErrorCode.None : reply.Error.ToErrorCode(), reply.Group);
        }

        if (error != ErrorCode.None)
        {
            return new() { GroupId = asked.GroupId, ErrorCode = error, ErrorMessage = error.Message() };
        }

        var topics = asked.Topics?.Select(static topic => (topic.TopicName, topic.Partitions))
            ?? (group?.States.Begun.Topics ?? []).Select(topic => (TopicName: group!.States.Names[topic], Partitions: group.States.Begun[topic].ToList()))
                .Where(topic => context.Allows(AclOperation.Describe, Resource.Topic(topic.TopicName)));
        return new()
        {
            GroupId = asked.GroupId,
            Topics = [.. await Task.WhenAll(topics.Select(topic => DescribeAsync(context, asked.GroupId, topic.TopicName, topic.Partitions, group))).ConfigureAwait(false)],
        };
    }

    private async Task<DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseTopic> DescribeAsync(
        RequestContext context, string groupId, string topic, List<int> indexes, ShareGroupDescription? group)
    {
        var refusal = context.Check(AclOperation.Describe, Resource.Topic(topic));
        var id = refusal == ErrorCode.None ? broker.Cluster.Image.FindTopic(topic)?.Id ?? TopicId.Zero : TopicId.Zero;
        var begun = indexes.Select(index => new TopicIdPartition(id, index)).Where(partition => group?.States.Begun.Contains(partition) == true);
        var found = await shares.Groups.ReadSummariesAsync(groupId, begun).ConfigureAwait(false);
        return new()
        {
            TopicName = topic,
            TopicId = id.Value,
            Partitions = [.. await Task.WhenAll(indexes.Select(index => ToPartitionAsync(topic, new TopicIdPartition(id, index), found.GetValueOrDefault(new TopicIdPartition(id, index)), refusal))).ConfigureAwait(false)],
        };
    }

    private async Task<DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition> ToPartitionAsync(string topic,
        TopicIdPartition partition, ShareStateReply? summary, ErrorCode refusal)
    {
        // Without an error, an unknown start offset would mean that the group has not consumed the partition.
        var state = summary?.State;
        var error = summary?.Error == CoordinatorError.CoordinatorNotAvailable ? ErrorCode.CoordinatorNotAvailable : refusal;
        return new()
        {
            PartitionIndex = partition.Partition,
            StartOffset = state?.StartOffset.Value ?? Offset.Unknown.Value,
            LeaderEpoch = state?.LeaderEpoch.Value ?? 0,
            Lag = state is null ? -1 : await FindLagAsync(topic, partition, state).ConfigureAwait(false),
            ErrorCode = error,
            ErrorMessage = error == ErrorCode.None ? null : error.Message(),
        };
    }

    private async Task<long> FindLagAsync(string topic, TopicIdPartition partition, ShareState state)
    {
        if (state.StartOffset == Offset.Unknown || state.DeliveryCompleteCount < 0 || broker.PartitionOf(topic, partition.Partition) is not { } known)
        {
            return -1;
        }

        var end = await shares.States.FindEndAsync(partition, known.Leader).ConfigureAwait(false);
        return end == Offset.Unknown ? -1 : Math.Max(0, end - state.StartOffset - state.DeliveryCompleteCount);
    }
}
