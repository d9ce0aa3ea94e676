using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// OffsetForLeaderEpoch, versions 0 to 4: where a leader epoch ended, so that clients notice truncated logs (KIP-101, KIP-320).
/// Errors: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH.
/// </summary>
public sealed class OffsetForLeaderEpochHandler(Broker broker) : AsyncApiHandler<OffsetForLeaderEpochRequest>(OffsetForLeaderEpochRequest.MinVersion, OffsetForLeaderEpochRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.ClusterAction, ResourceType.Cluster),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, OffsetForLeaderEpochRequest request)
    {
        // All lookups start before the first is awaited.
        var lookups = request.Topics.ConvertAll(
            topic => Task.WhenAll(topic.Partitions.Select(partition => FindEndAsync(context, topic.Topic, partition))));
        var response = new OffsetForLeaderEpochResponse();
        foreach (var (topic, lookup) in request.Topics.Zip(lookups))
        {
            response.Topics.Add(new() { Topic = topic.Topic, Partitions = [.. await lookup.ConfigureAwait(false)] });
        }

        return response;
    }

    private async Task<OffsetForLeaderEpochResponse.EpochEndOffset> FindEndAsync(
        RequestContext context, string topic, OffsetForLeaderEpochRequest.OffsetForLeaderPartition asked)
    {
        var answer = new OffsetForLeaderEpochResponse.EpochEndOffset { Partition = asked.Partition };
        var refusal = context.Allows(AclOperation.ClusterAction, Resource.Cluster) ? ErrorCode.None : context.Check(AclOperation.Describe, Resource.Topic(topic));
        if (refusal != ErrorCode.None)
        {
            answer.ErrorCode = refusal;
            return answer;
        }

        var error = broker.FindLeader(topic, asked.Partition, new LeaderEpoch(asked.CurrentLeaderEpoch), out var partition);

        // The end of an earlier epoch is final. For a later one, a replaced leader would make the client reset its position.
        if (error == ErrorCode.None && partition!.Offsets is { } offsets
            && (asked.LeaderEpoch < offsets.LeaderEpoch.Value
                || await broker.ConfirmLeaderAsync(partition, offsets.LeaderEpoch).ConfigureAwait(false)))
        {
            var (epoch, endOffset) = offsets.EndOfEpoch(new LeaderEpoch(asked.LeaderEpoch));
            (answer.LeaderEpoch, answer.EndOffset) = (epoch.Value, endOffset.Value);
        }
        else
        {
            // The log has closed meanwhile, or the leader is not confirmed.
            answer.ErrorCode = error == ErrorCode.None ? ErrorCode.NotLeaderOrFollower : error;
        }

        return answer;
    }
}
