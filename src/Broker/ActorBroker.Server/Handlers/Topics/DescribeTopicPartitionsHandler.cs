using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeTopicPartitions, version 0: topics in order of name, a page of partitions at a time with a cursor (KIP-966).
/// Eligible leader replicas from the image; leaders that the listener's clients cannot reach are none. Errors: UNKNOWN_TOPIC_OR_PARTITION,
/// INVALID_TOPIC_EXCEPTION, INVALID_REQUEST for a cursor below 0, or at a topic that was not asked for. A partition without a leader is no error.
/// </summary>
public sealed class DescribeTopicPartitionsHandler(Broker broker) : AsyncApiHandler<DescribeTopicPartitionsRequest>(DescribeTopicPartitionsRequest.MinVersion, DescribeTopicPartitionsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Describe, ResourceType.Topic)];

    protected override ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeTopicPartitionsRequest request)
    {
        if (request.Cursor is { } start && (start.PartitionIndex < 0 || (request.Topics.Count > 0 && !request.Topics.Exists(topic => topic.Name == start.TopicName))))
        {
            // This response has no error of its own: the topics carry it.
            var asked = request.Topics.Count > 0 ? request.Topics.Select(static topic => topic.Name).Distinct() : [start.TopicName];
            return new(new DescribeTopicPartitionsResponse
            {
                Topics = [.. asked.Select(static name => new DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic { Name = name, ErrorCode = ErrorCode.InvalidRequest })],
            });
        }

        var image = broker.Cluster.Image;
        var visible = broker.VisibleBrokers(context.Connection.Listener.Name).Select(entry => entry.Id).ToHashSet();
        // Who asks for all is not told of those that are hidden from them.
        var names = request.Topics.Count == 0 ? image.Topics.Keys.Where(name => context.Allows(AclOperation.Describe, Resource.Topic(name))) : request.Topics.Select(topic => topic.Name);
        var ordered = names.Distinct().Order(StringComparer.Ordinal).Where(name => request.Cursor is null || string.CompareOrdinal(name, request.Cursor.TopicName) >= 0);
        var response = new DescribeTopicPartitionsResponse();
        var left = Math.Clamp(request.ResponsePartitionLimit, 1, broker.Options.Limits.DescribePartitionsMax);
        foreach (var name in ordered)
        {
            var first = request.Cursor is { } cursor && cursor.TopicName == name ? cursor.PartitionIndex : 0;
            if (left == 0)
            {
                response.NextCursor = new() { TopicName = name, PartitionIndex = first };
                break;
            }

            if (context.Check(AclOperation.Describe, Resource.Topic(name)) is var refusal and not ErrorCode.None)
            {
                response.Topics.Add(new() { ErrorCode = refusal, Name = name, IsInternal = TopicName.IsInternal(name) });
                continue;
            }

            if (image.FindTopic(name) is not { } topic)
            {
                response.Topics.Add(Unknown(name));
                continue;
            }

            var shown = topic.Partitions.Skip(first).Take(left).ToList();
            left -= shown.Count;
            var described = Describe(topic, shown, visible);
            described.IsInternal = broker.ServiceState.IsInternalTo(context.Connection, name);
            described.TopicAuthorizedOperations = context.OperationsOn(Resource.Topic(name));
            response.Topics.Add(described);
            if (first + shown.Count < topic.Partitions.Count)
            {
                response.NextCursor = new() { TopicName = name, PartitionIndex = first + shown.Count };
                break;
            }
        }

        return new(response);
    }

    private static DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic Unknown(string name) => new()
    {
        ErrorCode = TopicName.Problem(name) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.InvalidTopicException,
        Name = name,
        IsInternal = TopicName.IsInternal(name),
    };

    private static DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic Describe(
        TopicImage topic, List<PartitionImage> partitions, HashSet<NodeId> visible) => new()
    {
        Name = topic.Name,
        TopicId = topic.Id.Value,
        Partitions = [.. partitions.Select(partition => new DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition
        {
            PartitionIndex = partition.Index,
            LeaderId = visible.Contains(partition.Leader) ? partition.Leader.Value : NodeId.None.Value,
            LeaderEpoch = partition.LeaderEpoch.Value,
            ReplicaNodes = [.. partition.Replicas.Select(id => id.Value)],
            IsrNodes = [.. partition.Isr.Select(id => id.Value)],
            EligibleLeaderReplicas = [.. partition.Elr.Select(id => id.Value)],
            LastKnownElr = [.. partition.LastKnownElr.Select(id => id.Value)],
            OfflineReplicas = [.. partition.Replicas.Where(id => !visible.Contains(id)).Select(id => id.Value)],
        })],
    };
}
