using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>The heartbeats of one member of a group whose coordinator assigns (KIP-848), without deciding when to send them.</summary>
internal sealed class ConsumerSession(ClusterClient cluster, ConsumerOptions options) : HeartbeatSession(cluster, options.GroupId, options.GroupInstanceId)
{
    /// <summary>A static member leaves for a while: its partitions wait for it until its session ends.</summary>
    private const int LeaveForAWhileEpoch = -2;

    /// <summary>What the coordinator knows the member to own; null when it has to be told everything.</summary>
    private IReadOnlyList<TopicIdPartition>? told;

    /// <summary>
    /// The number of heartbeats without a response. Such a request can reach the coordinator at any later time, and a new
    /// assignment in its response is lost. The coordinator repeats an assignment only in response to a full heartbeat.
    /// </summary>
    private long unansweredHeartbeats;

    public override void SayAllAgain() => told = null;

    public override async Task<HeartbeatAnswer> HeartbeatAsync(TopicSubscription subscription, IReadOnlyList<TopicIdPartition> owned, CancellationToken cancellation)
    {
        var connection = await ConnectAsync(ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        var memberId = ChooseMemberId();
        var request = new ConsumerGroupHeartbeatRequest { GroupId = GroupId, MemberId = memberId, MemberEpoch = NextEpoch, InstanceId = options.GroupInstanceId };
        var version = connection.Versions.Choose(ApiKey.ConsumerGroupHeartbeat);
        if (unansweredHeartbeats > 0)
        {
            SayAllAgain();
        }

        if (told is null)
        {
            Introduce(request, subscription, version);
        }

        if (told is null || !told.SequenceEqual(owned))
        {
            request.TopicPartitions = [.. owned.GroupBy(static partition => partition.TopicId).Select(static topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsData
            {
                TopicId = topic.Key.Value,
                Partitions = [.. topic.Select(static partition => partition.Partition)],
            })];
        }

        told = null;
        unansweredHeartbeats++;
        var response = await connection.SendAsync<ConsumerGroupHeartbeatResponse>(request, version, cancellation).ConfigureAwait(false);
        unansweredHeartbeats--;
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage ?? "heartbeat failed for group " + GroupId);
        told = owned;
        Become(response.MemberId ?? memberId, response.MemberEpoch);
        return new HeartbeatAnswer(
            response.HeartbeatIntervalMs,
            response.Assignment?.TopicPartitions.SelectMany(static topic => topic.Partitions.Select(partition => new TopicIdPartition(new TopicId(topic.TopicId), partition))).ToList());
    }

    public override async Task LeaveAsync(CancellationToken cancellation)
    {
        if (Generation == NoGeneration)
        {
            return;
        }

        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = GroupId,
            MemberId = MemberId,
            MemberEpoch = options.GroupInstanceId is null ? LeaveEpoch : LeaveForAWhileEpoch,
            InstanceId = options.GroupInstanceId,
        };
        ForgetEpoch();
        await SendLeaveAsync<ConsumerGroupHeartbeatResponse>(_ => request, cancellation).ConfigureAwait(false);
    }

    private void Introduce(ConsumerGroupHeartbeatRequest request, TopicSubscription subscription, short version)
    {
        request.RebalanceTimeoutMs = options.MaxPollIntervalMs;
        request.RackId = options.ClientRack;
        request.ServerAssignor = options.GroupRemoteAssignor;
        request.SubscribedTopicNames = [.. subscription.Topics];
        if (subscription.Pattern is { } pattern)
        {
            request.SubscribedTopicRegex = version >= 1
                ? pattern
                : throw new KafkaException(ErrorCode.UnsupportedVersion, "the broker does not support regular expression subscriptions");
        }
    }
}
