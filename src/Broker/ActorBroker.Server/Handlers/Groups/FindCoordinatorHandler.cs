using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// FindCoordinator, versions 0 to 6: the broker that coordinates a group, a transactional id or the state of a share partition, which is the leader of its partition of
/// <c>__consumer_offsets</c>, <c>__transaction_state</c> or <c>__share_group_state</c>; the topic is made when it is first asked for. Key types from 1, several keys from 4 (KIP-699). Errors:
/// COORDINATOR_NOT_AVAILABLE while the partition has no leader, or the topic cannot be made; INVALID_REQUEST for other key types, since nothing else is coordinated, and for keys that name no share partition.
/// </summary>
public sealed class FindCoordinatorHandler(Broker broker, GroupCoordinators groups, TransactionCoordinators transactions, ShareStateCoordinators shares)
    : AsyncApiHandler<FindCoordinatorRequest>(FindCoordinatorRequest.MinVersion, FindCoordinatorRequest.MaxVersion)
{
    private const sbyte Group = 0;
    private const sbyte Transaction = 1;
    private const sbyte SharePartition = 2;
    private const short FirstBatchedVersion = 4;
    private const short FirstVersionWithShares = 6;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.TransactionalId),
        Checks(AclOperation.ClusterAction, ResourceType.Cluster),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, FindCoordinatorRequest request)
    {
        var isBatched = context.ApiVersion >= FirstBatchedVersion;
        var refusals = (isBatched ? request.CoordinatorKeys : [request.Key]).ConvertAll(key => (Key: key, Error: Refuse(context, request.KeyType, key)));
        if (TopicOf(request.KeyType) is { } topic && refusals.Exists(static key => key.Error == ErrorCode.None))
        {
            await broker.EnsureTopics([topic]).ConfigureAwait(false);
        }

        var answers = refusals.ConvertAll(key => key.Error == ErrorCode.None ? Find(context, request.KeyType, key.Key) : NotFound(key.Key, key.Error, key.Error.Message()));
        if (isBatched)
        {
            return new FindCoordinatorResponse { Coordinators = answers };
        }

        var found = answers[0];
        return new FindCoordinatorResponse
        {
            ErrorCode = found.ErrorCode,
            ErrorMessage = found.ErrorMessage,
            NodeId = found.NodeId,
            Host = found.Host,
            Port = found.Port,
        };
    }

    private static ErrorCode Refuse(RequestContext context, sbyte keyType, string key) => keyType switch
    {
        Group => context.Check(AclOperation.Describe, Resource.Group(key)),
        Transaction => context.Check(AclOperation.Describe, Resource.TransactionalId(key)),
        SharePartition when context.ApiVersion < FirstVersionWithShares => ErrorCode.InvalidRequest,
        SharePartition => context.Check(AclOperation.ClusterAction, Resource.Cluster),
        _ => ErrorCode.None,
    };

    private FindCoordinatorResponse.Coordinator Find(RequestContext context, sbyte keyType, string key)
    {
        if (TopicOf(keyType) is not { } topic)
        {
            return NotFound(key, ErrorCode.InvalidRequest,
                $"Coordinator key type {keyType} is not supported. The supported types are group ({Group}), transaction "
                + $"({Transaction}) and share partition ({SharePartition}).");
        }

        if (keyType == SharePartition && !SharePartitionKey.TryParse(key, out _))
        {
            return NotFound(key, ErrorCode.InvalidRequest, "A share partition key must have the form groupId:topicId:partition.");
        }

        var leader = keyType switch
        {
            Group => groups.LeaderOf(key),
            Transaction => transactions.LeaderOf(key),
            _ => shares.LeaderOf(key),
        };
        return broker.FindBroker(leader, context.Connection) is { } node
            ? new() { Key = key, NodeId = node.Id.Value, Host = node.Host, Port = node.Port }
            : NotFound(key, ErrorCode.CoordinatorNotAvailable,
                broker.WhyMissing(topic) ?? $"The partition of {topic} currently has no leader.");
    }

    private static string? TopicOf(sbyte keyType) => keyType switch
    {
        Group => TopicName.ConsumerOffsets,
        Transaction => TopicName.TransactionState,
        SharePartition => TopicName.ShareGroupState,
        _ => null,
    };

    private static FindCoordinatorResponse.Coordinator NotFound(string key, ErrorCode error, string message) =>
        new() { Key = key, NodeId = NodeId.None.Value, Host = "", Port = -1, ErrorCode = error, ErrorMessage = message };
}
