using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ShareFetch, versions 1 and 2 (KIP-932): records for a member of a share group, which has them until it acknowledges them, gives them back or is late; what it says of earlier ones comes first. From 2 exactly as many records as it
/// wants (KIP-1206), and requests that only say that it needs its records for longer (KIP-1222). Errors: INVALID_REQUEST, SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED (after the wait that
/// the client asked for), UNSUPPORTED_VERSION where the cluster has no share groups; by partition UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, COORDINATOR_NOT_AVAILABLE,
/// GROUP_ID_NOT_FOUND, UNKNOWN_SERVER_ERROR; for acknowledgements also INVALID_RECORD_STATE and INVALID_REQUEST.
/// </summary>
public sealed class ShareFetchHandler(Broker broker, SharePartitions shares, ShareSessionCache sessions)
    : AsyncApiHandler<ShareFetchRequest>(ShareFetchRequest.MinVersion, ShareFetchRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Read, static request => request.GroupId ?? ""),
        Checks(AclOperation.Read, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ShareFetchRequest request)
    {
        if (ProblemOf(request) is var problem and not ErrorCode.None)
        {
            return new ShareFetchResponse { ErrorCode = problem, ErrorMessage = problem.Message() };
        }

        var (error, session) = Enter(context, request);
        if (session is null)
        {
            if (error == ErrorCode.ShareSessionLimitReached)
            {
                await Task.Delay(Math.Clamp(request.MaxWaitMs, 0, 60_000), context.Connection.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return new ShareFetchResponse { ErrorCode = error, ErrorMessage = error.Message() };
        }

        var acknowledging = new ShareAcknowledger(broker, shares, context, session).Start(request);
        var isFinal = request.ShareSessionEpoch == ShareSessionCache.FinalEpoch;
        var found = isFinal || request.IsRenewAck ? [] : await new ShareFetchOperation(broker, shares, session, context, request, [.. session.InTurn.Select(id => Find(context, id))]).RunAsync().ConfigureAwait(false);
        foreach (var (partition, answer) in acknowledging)
        {
            AddAcknowledgement(found, partition, await answer.ConfigureAwait(false));
        }

        if (isFinal)
        {
            sessions.Close(session);
        }
        else if (context.Connection.IsClosed)
        {
            sessions.Release(session); // it may have got records after its session had ended
        }

        return Compose(context, request, session, found);
    }

    private ErrorCode ProblemOf(ShareFetchRequest request)
    {
        var hasAcknowledgements = request.Topics.Exists(static topic => topic.Partitions.Exists(static partition => partition.AcknowledgementBatches.Count > 0));
        return !broker.HasShareGroups ? ErrorCode.UnsupportedVersion
            : string.IsNullOrEmpty(request.GroupId) || !ShareAcknowledger.IsMemberId(request.MemberId) ? ErrorCode.InvalidRequest
            : request.ShareSessionEpoch == ShareSessionCache.InitialEpoch && hasAcknowledgements ? ErrorCode.InvalidRequest
            : request is { IsRenewAck: true } and not { MaxBytes: 0, MinBytes: 0, MaxRecords: 0, MaxWaitMs: 0 } ? ErrorCode.InvalidRequest
            : ErrorCode.None;
    }

    private (ErrorCode Error, ShareSession? Session) Enter(RequestContext context, ShareFetchRequest request)
    {
        var member = new ShareReader(request.GroupId!, request.MemberId!);
        ShareSession? session;
        if (request.ShareSessionEpoch == ShareSessionCache.InitialEpoch)
        {
            session = sessions.Open(member, context.Connection);
            if (session is null)
            {
                return (ErrorCode.ShareSessionLimitReached, null);
            }
        }
        else if (sessions.Resume(member, request.ShareSessionEpoch, context.Connection, out session) is var error and not ErrorCode.None)
        {
            return (error, null);
        }

        session!.Update(
            request.Topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicIdPartition(new TopicId(topic.TopicId), partition.PartitionIndex))),
            request.ForgottenTopicsData.SelectMany(static topic => topic.Partitions.Select(partition => new TopicIdPartition(new TopicId(topic.TopicId), partition))));
        return (ErrorCode.None, session);
    }

    private ShareTarget Find(RequestContext context, TopicIdPartition id)
    {
        if (broker.TopicNameOf(id.TopicId.Value) is not { } topic)
        {
            return new ShareTarget(id, null, ErrorCode.UnknownTopicId);
        }

        var error = context.Check(AclOperation.Read, Resource.Topic(topic));
        return error != ErrorCode.None ? new ShareTarget(id, null, error) : new ShareTarget(id, null, broker.FindLeader(topic, id.Partition, LeaderEpoch.Unknown, out var partition)) with { Partition = partition };
    }

    private void AddAcknowledgement(Dictionary<TopicIdPartition, ShareFetchResponse.PartitionData> found, TopicIdPartition partition, ErrorCode error)
    {
        if (!found.TryGetValue(partition, out var data))
        {
            found.Add(partition, data = new ShareFetchResponse.PartitionData { PartitionIndex = partition.Partition, Records = MemoryRecords.Empty });
        }

        data.AcknowledgeErrorCode = error;
        data.AcknowledgeErrorMessage = error == ErrorCode.None ? null : error.Message();
        if (ShareAnswers.LeaderOf(broker, partition, error) is { } known)
        {
            (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = known;
        }
    }

    private ShareFetchResponse Compose(RequestContext context, ShareFetchRequest request, ShareSession session, Dictionary<TopicIdPartition, ShareFetchResponse.PartitionData> found)
    {
        if (request.ShareSessionEpoch == ShareSessionCache.InitialEpoch)
        {
            foreach (var partition in session.InTurn)
            {
                found.TryAdd(partition, new ShareFetchResponse.PartitionData { PartitionIndex = partition.Partition, Records = MemoryRecords.Empty });
            }
        }

        return new ShareFetchResponse
        {
            AcquisitionLockTimeoutMs = shares.ConfigOf(session.Member.GroupId).RecordLockDurationMs,
            Responses = [.. found.GroupBy(static entry => entry.Key.TopicId).Select(static topic => new ShareFetchResponse.ShareFetchableTopicResponse
            {
                TopicId = topic.Key.Value,
                Partitions = [.. topic.Select(static entry => entry.Value)],
            })],
            NodeEndpoints = [.. ShareAnswers.EndpointsOf(
                broker,
                found.Values.Where(static data => ErrorCode.NotLeaderOrFollower == data.ErrorCode
                    || ErrorCode.NotLeaderOrFollower == data.AcknowledgeErrorCode)
                    .Select(static data => data.CurrentLeader.LeaderId),
                context.Connection)
                .Select(static leader => new ShareFetchResponse.NodeEndpoint { NodeId = leader.Id.Value, Host = leader.Host, Port = leader.Port, Rack = leader.Rack })],
        };
    }
}
