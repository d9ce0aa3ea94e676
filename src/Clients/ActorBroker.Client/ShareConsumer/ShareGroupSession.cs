using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>The heartbeats of one member of a share group (KIP-932).</summary>
internal sealed class ShareGroupSession(ClusterClient cluster, ShareConsumerOptions options) : HeartbeatSession(cluster, options.GroupId, instanceId: null)
{
    /// <summary>Whether the coordinator knows what the member reads.</summary>
    private bool isIntroduced;

    public override void SayAllAgain() => isIntroduced = false;

    /// <param name="owned">Is not told: others may read the same partitions.</param>
    public override async Task<HeartbeatAnswer> HeartbeatAsync(TopicSubscription subscription, IReadOnlyList<TopicIdPartition> owned, CancellationToken cancellation)
    {
        var connection = await ConnectAsync(ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        var request = new ShareGroupHeartbeatRequest { GroupId = GroupId, MemberId = ChooseMemberId(), MemberEpoch = NextEpoch };
        if (!isIntroduced)
        {
            request.RackId = options.ClientRack;
            request.SubscribedTopicNames = [.. subscription.Topics];
        }

        isIntroduced = false;
        var response = await connection.SendAsync<ShareGroupHeartbeatResponse>(request, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage ?? "heartbeat failed for group " + GroupId);
        isIntroduced = true;
        Become(response.MemberId ?? request.MemberId, response.MemberEpoch);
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

        var request = new ShareGroupHeartbeatRequest { GroupId = GroupId, MemberId = MemberId, MemberEpoch = LeaveEpoch };
        ForgetEpoch();
        await SendLeaveAsync<ShareGroupHeartbeatResponse>(_ => request, cancellation).ConfigureAwait(false);
    }
}
