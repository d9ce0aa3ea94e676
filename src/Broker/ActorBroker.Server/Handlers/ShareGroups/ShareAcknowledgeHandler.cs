using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ShareAcknowledge, versions 1 and 2 (KIP-932): what a member of a share group says of records that it has; answered when it is stored. Errors: INVALID_REQUEST, SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH,
/// UNSUPPORTED_VERSION where the cluster has no share groups; by partition those of acknowledgements in ShareFetch.
/// </summary>
public sealed class ShareAcknowledgeHandler(Broker broker, SharePartitions shares, ShareSessionCache sessions)
    : AsyncApiHandler<ShareAcknowledgeRequest>(ShareAcknowledgeRequest.MinVersion, ShareAcknowledgeRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Read, static request => request.GroupId ?? ""),
        Checks(AclOperation.Read, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ShareAcknowledgeRequest request)
    {
        ShareSession? session = null;
        var error = !broker.HasShareGroups ? ErrorCode.UnsupportedVersion
            : string.IsNullOrEmpty(request.GroupId) || !ShareAcknowledger.IsMemberId(request.MemberId) ? ErrorCode.InvalidRequest
            : request.ShareSessionEpoch == ShareSessionCache.InitialEpoch ? ErrorCode.InvalidShareSessionEpoch
            : sessions.Resume(new ShareReader(request.GroupId, request.MemberId!), request.ShareSessionEpoch, context.Connection, out session);
        if (error != ErrorCode.None)
        {
            return new ShareAcknowledgeResponse { ErrorCode = error, ErrorMessage = error.Message() };
        }

        var answers = new List<(TopicIdPartition Partition, ErrorCode Error)>();
        foreach (var (partition, answer) in new ShareAcknowledger(broker, shares, context, session!).Start(request))
        {
            answers.Add((partition, await answer.ConfigureAwait(false)));
        }

        if (request.ShareSessionEpoch == ShareSessionCache.FinalEpoch)
        {
            sessions.Close(session!);
        }

        return Compose(context, session!, answers);
    }

    private ShareAcknowledgeResponse Compose(RequestContext context, ShareSession session, List<(TopicIdPartition Partition, ErrorCode Error)> answers)
    {
        var partitions = answers.ConvertAll(answer => (answer.Partition.TopicId, Data: ToData(answer.Partition, answer.Error)));
        return new ShareAcknowledgeResponse
        {
            AcquisitionLockTimeoutMs = shares.ConfigOf(session.Member.GroupId).RecordLockDurationMs,
            Responses = [.. partitions.GroupBy(static partition => partition.TopicId).Select(static topic => new ShareAcknowledgeResponse.ShareAcknowledgeTopicResponse
            {
                TopicId = topic.Key.Value,
                Partitions = [.. topic.Select(static partition => partition.Data)],
            })],
            NodeEndpoints = [.. ShareAnswers.EndpointsOf(
                broker,
                partitions.Where(static partition => partition.Data.ErrorCode == ErrorCode.NotLeaderOrFollower)
                    .Select(static partition => partition.Data.CurrentLeader.LeaderId),
                context.Connection)
                .Select(static leader => new ShareAcknowledgeResponse.NodeEndpoint { NodeId = leader.Id.Value, Host = leader.Host, Port = leader.Port, Rack = leader.Rack })],
        };
    }

    private ShareAcknowledgeResponse.PartitionData ToData(TopicIdPartition partition, ErrorCode error)
    {
        var data = new ShareAcknowledgeResponse.PartitionData { PartitionIndex = partition.Partition, ErrorCode = error, ErrorMessage = error == ErrorCode.None ? null : error.Message() };
        if (ShareAnswers.LeaderOf(broker, partition, error) is { } known)
        {
            (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = known;
        }

        return data;
    }
}
