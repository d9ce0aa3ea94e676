using ActorBroker.Coordination;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Sharing;

/// <summary>What the coordinator says of one partition.</summary>
/// <param name="Message">For people; null when there was no error.</param>
/// <param name="State">Null when it is not told, or not known.</param>
public readonly record struct ShareStateAnswer(int Partition, ErrorCode Error, string? Message, ShareState? State);

/// <summary>
/// Answers what brokers of Kafka ask the coordinator of share partitions' states. Errors, by partition: CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; UNSUPPORTED_VERSION where the cluster has no share groups.
/// </summary>
public abstract class ShareStateHandler<TRequest>(Broker broker, ShareStateCoordinators states, short minVersion, short maxVersion) : AsyncApiHandler<TRequest>(minVersion, maxVersion)
    where TRequest : class, IApiRequest, new()
{
    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.ClusterAction, ResourceType.Cluster)];

    /// <summary>Asks about all partitions of a request at once.</summary>
    /// <param name="read">A topic's id and its partitions.</param>
    /// <param name="ask">A partition's index, and what is asked about it.</param>
    /// <returns>What <paramref name="answer"/> makes of each partition and <paramref name="compose"/> of each topic, in the order of the request.</returns>
    protected async Task<List<TResult>> AskAllAsync<TTopic, TPartition, TAnswer, TResult>(
        RequestContext context, string groupId, List<TTopic> topics, Func<TTopic, (Guid TopicId, List<TPartition> Partitions)> read,
        Func<TPartition, (int Partition, ShareStateRequest Request)> ask, Func<ShareStateAnswer, TAnswer> answer, Func<Guid, List<TAnswer>, TResult> compose)
    {
        return await AllAsync(topics, async topic =>
        {
            var (topicId, partitions) = read(topic);
            return compose(topicId, await AllAsync(partitions, async partition =>
            {
                var (index, request) = ask(partition);
                return answer(await AskAsync(context, new SharePartitionKey(groupId, new TopicIdPartition(new TopicId(topicId), index)), request).ConfigureAwait(false));
            }).ConfigureAwait(false));
        }).ConfigureAwait(false);
    }

    private static async Task<List<TResult>> AllAsync<TItem, TResult>(List<TItem> items, Func<TItem, Task<TResult>> ask) => [.. await Task.WhenAll(items.Select(ask)).ConfigureAwait(false)];

    private async Task<ShareStateAnswer> AskAsync(RequestContext context, SharePartitionKey key, ShareStateRequest request)
    {
        var error = broker.HasShareGroups ? context.Check(AclOperation.ClusterAction, Resource.Cluster) : ErrorCode.UnsupportedVersion;

        // ShareGroupAdmin.DescribeStatesAsync reads without a leader epoch, so that it fences no leader.
        var isInspection = request is ShareStateRequest.Read && context.Connection.IsOwnClient;
        if (error == ErrorCode.None && !isInspection && request is ShareStateRequest.Initialize { StateEpoch: < 0 }
            or ShareStateRequest.Read { LeaderEpoch.Value: < 0 }
            or ShareStateRequest.Write { StateEpoch: < 0 } or ShareStateRequest.Write { LeaderEpoch.Value: < 0 })
        {
            return new ShareStateAnswer(
                key.Partition.Partition, ErrorCode.InvalidRequest, "The leader epoch and the state epoch must not be negative.", null);
        }

        var reply = new ShareStateReply(CoordinatorError.None);
        if (error == ErrorCode.None)
        {
            reply = await states.AskAsync<ShareStateReply>(key.ToString(), request with { Token = CoordinatorCall.NextToken() }).ConfigureAwait(false);
            error = reply.Error.ToErrorCode();
        }

        return new ShareStateAnswer(key.Partition.Partition, error, error == ErrorCode.None ? null : error.Message(), reply.State);
    }
}
