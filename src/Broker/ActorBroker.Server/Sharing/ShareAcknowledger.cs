using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Sharing;

/// <summary>Hands what a member says of its records to the partitions, and gives their answers.</summary>
internal sealed class ShareAcknowledger(Broker broker, SharePartitions shares, RequestContext context, ShareSession session)
{
    private const int MaxMemberIdLength = 36;

    public static bool IsMemberId(string? id) => id is { Length: > 0 and <= MaxMemberIdLength };

    public List<(TopicIdPartition Partition, Task<ErrorCode> Answer)> Start(ShareFetchRequest request) =>
    [
        .. request.Topics.SelectMany(topic => topic.Partitions.Where(static partition => partition.AcknowledgementBatches.Count > 0)
            .Select(partition => Start(topic.TopicId, partition.PartitionIndex, partition.AcknowledgementBatches.Select(static batch => (batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)), request.IsRenewAck))),
    ];

    public List<(TopicIdPartition Partition, Task<ErrorCode> Answer)> Start(ShareAcknowledgeRequest request) =>
    [
        .. request.Topics.SelectMany(topic => topic.Partitions
            .Select(partition => Start(topic.TopicId, partition.PartitionIndex, partition.AcknowledgementBatches.Select(static batch => (batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)), request.IsRenewAck))),
    ];

    private (TopicIdPartition Partition, Task<ErrorCode> Answer) Start(Guid topicId, int index, IEnumerable<(long First, long Last, List<sbyte> Types)> batches, bool isRenewing)
    {
        var id = new TopicIdPartition(new TopicId(topicId), index);
        var error = broker.TopicNameOf(topicId) is not { } topic ? ErrorCode.UnknownTopicId
            : context.Check(AclOperation.Read, Resource.Topic(topic)) is var refusal and not ErrorCode.None ? refusal
            : broker.FindLeader(topic, index, LeaderEpoch.Unknown, out _);
        return error != ErrorCode.None ? (id, Task.FromResult(error))
            : AcknowledgementReader.Read(batches, context.ApiVersion, isRenewing) is not { } acknowledgements ? (id, Task.FromResult(ErrorCode.InvalidRequest))
            : (id, AskAsync());

        async Task<ErrorCode> AskAsync() => (await shares.AcknowledgeAsync(session.KeyOf(id), session.Member.MemberId, acknowledgements).ConfigureAwait(false)).ToErrorCode();
    }
}
