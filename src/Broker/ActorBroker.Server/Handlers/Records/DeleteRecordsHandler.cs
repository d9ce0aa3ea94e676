using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DeleteRecords, versions 0 to 2: moves log start offsets up (KIP-107); -1 means up to the high watermark. Errors:
/// OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION for internal topics, NOT_LEADER_OR_FOLLOWER,
/// POLICY_VIOLATION for compacted topics, mirrors and the topics of queues, KAFKA_STORAGE_ERROR,
/// REQUEST_TIMED_OUT if an in-sync replica does not confirm the new offset in time.
/// </summary>
public sealed class DeleteRecordsHandler(Broker broker) : AsyncApiHandler<DeleteRecordsRequest>(DeleteRecordsRequest.MinVersion, DeleteRecordsRequest.MaxVersion)
{
    private static readonly TimeSpan HoldPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxHoldWait = TimeSpan.FromSeconds(15);

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Delete, ResourceType.Topic)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DeleteRecordsRequest request)
    {
        var response = new DeleteRecordsResponse();
        var timeout = TimeSpan.FromMilliseconds(Math.Max(request.TimeoutMs, 0));
        // All deletions start before any is awaited, so that they share one timeout.
        var started = request.Topics.Select(topic => topic.Partitions.Select(asked => Delete(context, topic.Name, asked, timeout)).ToList());
        foreach (var (topic, answers) in request.Topics.Zip(started.ToList()))
        {
            response.Topics.Add(new() { Name = topic.Name, Partitions = [.. await Task.WhenAll(answers).ConfigureAwait(false)] });
        }

        return response;
    }

    /// <summary>Gives MQTT time to copy its waiting messages. The wait is limited, because the deletion may have to free a disk.</summary>
    /// <returns>The time that it has waited.</returns>
    private async Task<TimeSpan> WaitForHoldAsync(Partition partition, long end, TimeSpan limit)
    {
        var waited = TimeSpan.Zero;
        for (; partition.RequiredFrom < end && waited + HoldPoll <= limit && waited < MaxHoldWait; waited += HoldPoll)
        {
            await Task.Delay(HoldPoll, broker.Waits).ConfigureAwait(false);
        }

        return waited;
    }

    private async Task<DeleteRecordsResponse.DeleteRecordsPartitionResult> Delete(
        RequestContext context, string topic, DeleteRecordsRequest.DeleteRecordsPartition asked, TimeSpan timeout)
    {
        Partition? partition = null;
        var error = context.Check(AclOperation.Delete, Resource.Topic(topic));
        if (error == ErrorCode.None)
        {
            error = broker.FindLeader(topic, asked.PartitionIndex, LeaderEpoch.Unknown, out partition);
        }

        if (TopicName.IsInternal(topic) && error is not (ErrorCode.UnknownTopicOrPartition or ErrorCode.TopicAuthorizationFailed))
        {
            error = ErrorCode.InvalidTopicException;
        }

        if (error == ErrorCode.None && !context.Connection.IsNode && broker.Cluster.Image.ProtectorOf(topic) is not null)
        {
            error = ErrorCode.PolicyViolation;
        }

        if (error != ErrorCode.None)
        {
            return new() { PartitionIndex = asked.PartitionIndex, LowWatermark = -1, ErrorCode = error };
        }

        try
        {
            var offset = asked.Offset;
            var end = offset == -1 ? partition!.HighWatermark.Value : offset;
            if (partition!.RequiredFrom < end && end <= partition.HighWatermark.Value)
            {
                offset = end;
                timeout -= await WaitForHoldAsync(partition, end, timeout / 2).ConfigureAwait(false);
            }

            var reply = await partition.DeleteRecordsAsync(new Offset(offset), timeout).ConfigureAwait(false);
            return new() { PartitionIndex = asked.PartitionIndex, LowWatermark = reply.LowWatermark.Value, ErrorCode = reply.Error.ToErrorCode() };
        }
        catch (TimeoutException)
        {
            return new() { PartitionIndex = asked.PartitionIndex, LowWatermark = -1, ErrorCode = ErrorCode.RequestTimedOut };
        }
    }
}
