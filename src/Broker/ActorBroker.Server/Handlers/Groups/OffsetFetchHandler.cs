using ActorBroker.Coordination;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// OffsetFetch, versions 0 to 10: committed offsets by partition or, from 2, all of them (no topics given); an error for the whole group from 2,
/// leader epochs from 5 (KIP-320), only stable offsets from 7 where the client wants that (KIP-447), several groups from 8 (KIP-709), the member and its epoch from 9,
/// topic ids from 10 (KIP-848), where topics that were deleted are left out of all.
/// Nothing committed: -1 without an error; version 0 says UNKNOWN_TOPIC_OR_PARTITION for topics that do not exist. Errors:
/// UNKNOWN_TOPIC_ID, UNSTABLE_OFFSET_COMMIT by partition; UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
public sealed class OffsetFetchHandler(Broker broker, GroupCoordinators groups)
    : AsyncApiHandler<OffsetFetchRequest>(OffsetFetchRequest.MinVersion, OffsetFetchRequest.MaxVersion)
{
    private const short FirstGroupErrorVersion = 2;
    private const short FirstBatchedVersion = 8;
    private const short FirstVersionWithTopicIds = 10;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, OffsetFetchRequest request)
    {
        if (context.ApiVersion < FirstBatchedVersion)
        {
            return await FetchOne(context, request).ConfigureAwait(false);
        }

        var answers = await Task.WhenAll(request.Groups.Select(group => context.ApiVersion < FirstVersionWithTopicIds ? Fetch(context, group, request.RequireStable) : FetchByTopicId(context, group, request.RequireStable))).ConfigureAwait(false);
        return new OffsetFetchResponse { Groups = [.. answers] };
    }

    private async Task<OffsetFetchResponse> FetchOne(RequestContext context, OffsetFetchRequest request)
    {
        var version = context.ApiVersion;
        TopicPartition[]? partitions = request.Topics is null
            ? null
            : [.. request.Topics.SelectMany(topic => topic.PartitionIndexes.Select(index => new TopicPartition(topic.Name, index)))];
        var (error, found) = await Ask(context, request.GroupId, new GroupRequest.FetchOffsets(CoordinatorCall.NextToken(), partitions, request.RequireStable)).ConfigureAwait(false);
        var partitionError = version < FirstGroupErrorVersion ? error : ErrorCode.None;
        // A refusal as a whole lists nothing by itself, but below version 2 it has to be said by partition.
        var offsets = partitionError != ErrorCode.None && partitions is not null ? partitions.Select(Nothing) : found;
        return new OffsetFetchResponse
        {
            ErrorCode = error,
            Topics = [.. offsets.GroupBy(offset => offset.Partition.Topic).Select(topic => new OffsetFetchResponse.OffsetFetchResponseTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(offset => new OffsetFetchResponse.OffsetFetchResponsePartition
                {
                    PartitionIndex = offset.Partition.Partition,
                    CommittedOffset = offset.Offset.Value,
                    CommittedLeaderEpoch = offset.LeaderEpoch.Value,
                    Metadata = offset.Metadata,
                    ErrorCode = partitionError != ErrorCode.None ? partitionError
                        : context.Check(AclOperation.Describe, Resource.Topic(topic.Key)) is var refusal and not ErrorCode.None ? refusal
                        : offset.Error != CoordinatorError.None ? offset.Error.ToErrorCode()
                        : version == 0 && broker.Cluster.Image.FindTopic(topic.Key) is null ? ErrorCode.UnknownTopicOrPartition
                        : ErrorCode.None,
                })],
            })],
        };
    }

    private async Task<OffsetFetchResponse.OffsetFetchResponseGroup> Fetch(RequestContext context, OffsetFetchRequest.OffsetFetchRequestGroup group, bool requireStable)
    {
        TopicPartition[]? partitions = group.Topics is null
            ? null
            : [.. group.Topics.SelectMany(topic => topic.PartitionIndexes.Select(index => new TopicPartition(topic.Name, index)))];
        var fetch = new GroupRequest.FetchOffsets(CoordinatorCall.NextToken(), partitions, requireStable) { MemberId = group.MemberId, MemberEpoch = group.MemberEpoch };
        var (error, found) = await Ask(context, group.GroupId, fetch).ConfigureAwait(false);
        return new()
        {
            GroupId = group.GroupId,
            ErrorCode = error,
            Topics = [.. found.GroupBy(offset => offset.Partition.Topic).Select(topic => new OffsetFetchResponse.OffsetFetchResponseTopics
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(offset => ToAnswer(context.ApiVersion < FirstVersionWithTopicIds || IsOfThisTopic(offset) ? offset : Nothing(offset.Partition), context.Check(AclOperation.Describe, Resource.Topic(topic.Key))))],
            })],
        };
    }

    /// <summary>Asks by name, since that is what offsets are kept by, and answers by id.</summary>
    private async Task<OffsetFetchResponse.OffsetFetchResponseGroup> FetchByTopicId(RequestContext context, OffsetFetchRequest.OffsetFetchRequestGroup group, bool requireStable)
    {
        var named = new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = group.GroupId, MemberId = group.MemberId, MemberEpoch = group.MemberEpoch, Topics = null };
        var unknown = new List<OffsetFetchRequest.OffsetFetchRequestTopics>();
        if (group.Topics is { } asked)
        {
            unknown = asked.FindAll(topic => broker.TopicNameOf(topic.TopicId) is null);
            named.Topics = [.. asked.Except(unknown).Select(topic => new OffsetFetchRequest.OffsetFetchRequestTopics
            {
                Name = broker.TopicNameOf(topic.TopicId) ?? "",
                PartitionIndexes = topic.PartitionIndexes,
            })];
        }

        var answer = await Fetch(context, named, requireStable).ConfigureAwait(false);
        foreach (var topic in answer.Topics)
        {
            topic.TopicId = broker.Cluster.Image.FindTopic(topic.Name)?.Id.Value ?? Guid.Empty;
        }

        answer.Topics.RemoveAll(topic => topic.TopicId == Guid.Empty);
        if (answer.ErrorCode == ErrorCode.None)
        {
            answer.Topics.AddRange(unknown.Select(Unknown));
        }

        return answer;
    }

    /// <summary>It may have been committed for a topic that had the name before.</summary>
    private bool IsOfThisTopic(FetchedOffset offset) => offset.TopicId == TopicId.Zero || offset.TopicId == broker.Cluster.Image.FindTopic(offset.Partition.Topic)?.Id;

    private static OffsetFetchResponse.OffsetFetchResponseTopics Unknown(OffsetFetchRequest.OffsetFetchRequestTopics asked) => new()
    {
        TopicId = asked.TopicId,
        Partitions = [.. asked.PartitionIndexes.Select(index => new OffsetFetchResponse.OffsetFetchResponsePartitions
        {
            PartitionIndex = index,
            CommittedOffset = Offset.Unknown.Value,
            ErrorCode = ErrorCode.UnknownTopicId,
        })],
    };

    private static OffsetFetchResponse.OffsetFetchResponsePartitions ToAnswer(FetchedOffset offset, ErrorCode error) => new()
    {
        PartitionIndex = offset.Partition.Partition,
        CommittedOffset = offset.Offset.Value,
        CommittedLeaderEpoch = offset.LeaderEpoch.Value,
        Metadata = offset.Metadata,
        ErrorCode = error != ErrorCode.None ? error : offset.Error.ToErrorCode(),
    };

    /// <summary>The offsets as far as the client may see them: nothing of hidden topics, which are left out of all.</summary>
    private async Task<(ErrorCode Error, IEnumerable<FetchedOffset> Offsets)> Ask(RequestContext context, string groupId, GroupRequest.FetchOffsets fetch)
    {
        if (context.Check(AclOperation.Describe, Resource.Group(groupId)) is var refusal and not ErrorCode.None)
        {
            return (refusal, []);
        }

        var reply = await groups.AskAsync<GroupReply.FetchOffsets>(groupId, fetch with { IsFromClient = true }).ConfigureAwait(false);
        bool IsShown(FetchedOffset offset) => !IsOfEarlierTopic(offset) && !HiddenTopicName.Matches(offset.Partition.Topic)
            && (context.Connection.IsOwnClient || !QueueServiceOptions.IsHubOrigin(groupId, offset.Partition.Topic))
            && (!context.IsRestricted || context.Allows(AclOperation.Describe, Resource.Topic(offset.Partition.Topic)));
        return (reply.Error.ToErrorCode(), fetch.Partitions is null ? reply.Offsets.Where(IsShown) : reply.Offsets.Select(offset => IsShown(offset) ? offset : Nothing(offset.Partition)));
    }

    /// <summary>Returns whether the topic has been recreated. A group misses its deletion if the coordinator is down or fails.</summary>
    private bool IsOfEarlierTopic(FetchedOffset offset) =>
        offset.TopicId != TopicId.Zero && broker.Cluster.Image.FindTopic(offset.Partition.Topic) is { } topic && topic.Id != offset.TopicId;

    private static FetchedOffset Nothing(TopicPartition partition) => new(partition, Offset.Unknown, LeaderEpoch.Unknown, "");
}
