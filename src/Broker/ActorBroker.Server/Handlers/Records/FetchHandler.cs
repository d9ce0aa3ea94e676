using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Fetching;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// Fetch, versions 0 to 18: long polls for records up to the high watermark, or the last stable offset for read_committed (from 4, KIP-98);
/// versions 0 to 3 get message sets of magic 0 (0, 1) or 1 (2, 3); incremental sessions from 7 (KIP-227); leader epochs from 9 (KIP-320),
/// zstd from 10 (KIP-110), the rack of the client from 11 (KIP-392: followers serve it up to their own high watermark, and a leader names the
/// replica in its rack), divergence from 12 (KIP-595), topic ids from 13 (KIP-516), leader endpoints from 16 (KIP-951). Replicas do not fetch here.
/// Errors: FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR, INVALID_REQUEST for the request; OFFSET_OUT_OF_RANGE,
/// UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INCONSISTENT_TOPIC_ID, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH,
/// UNKNOWN_LEADER_EPOCH, UNSUPPORTED_COMPRESSION_TYPE, KAFKA_STORAGE_ERROR by partition.
/// </summary>
public sealed class FetchHandler(Broker broker, FetchSessionCache sessions) : ApiHandler<FetchRequest>(FetchRequest.MinVersion, FetchRequest.MaxVersion)
{
    private const short FirstVersionWithTopicIds = 13;

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Read, ResourceType.Topic), Checks(AclOperation.ClusterAction, ResourceType.Cluster)];

    protected override void Handle(RequestContext context, FetchRequest request)
    {
        var usesTopicIds = context.ApiVersion >= FirstVersionWithTopicIds;
        if (Math.Max(request.ReplicaId, request.ReplicaState.ReplicaId) >= 0)
        {
            // Who lacks the right is told so of every topic, as by Kafka.
            context.Complete(RefuseReplica(request, context.Check(AclOperation.ClusterAction, Resource.Cluster) == ErrorCode.None ? ErrorCode.InvalidRequest : ErrorCode.TopicAuthorizationFailed));
            return;
        }

        var asked = Targets(request, usesTopicIds);
        if (request.SessionEpoch is FetchSessionCache.InitialEpoch or FetchSessionCache.FinalEpoch)
        {
            StartFull(context, request, asked, usesTopicIds);
            return;
        }

        var error = sessions.Resume(context.Connection.Principal, request.SessionId, request.SessionEpoch, usesTopicIds, out var session);
        if (error != ErrorCode.None)
        {
            context.Complete(new FetchResponse { ErrorCode = error, SessionId = FetchSessionCache.NoSession });
            return;
        }

        session!.Partitions.Update(asked, Forgotten(request, usesTopicIds));
        if (!sessions.TryKeep(session))
        {
            // The client begins anew with all its partitions, which it has to repeat from then on while there is no room.
            context.Complete(new FetchResponse { ErrorCode = ErrorCode.FetchSessionIdNotFound, SessionId = FetchSessionCache.NoSession });
            return;
        }

        if (session.Partitions.Count == 0)
        {
            // Nothing is left to be incremental about: the session ends.
            sessions.Close(session.Owner, session.Id);
            session = null;
        }

        new FetchOperation(broker, context, request, sessions, session, incremental: true, targets: []).Start();
    }

    /// <summary>
    /// Replicas of this cluster do not fetch, their leaders push; and who reads past the high watermark may read what is taken back later.
    /// </summary>
    private static FetchResponse RefuseReplica(FetchRequest request, ErrorCode error) => new()
    {
        ErrorCode = error == ErrorCode.InvalidRequest ? error : ErrorCode.None,
        Responses = [.. request.Topics.Select(topic => new FetchResponse.FetchableTopicResponse
        {
            Topic = topic.Topic,
            TopicId = topic.TopicId,
            Partitions = [.. topic.Partitions.Select(partition => new FetchResponse.PartitionData
            {
                PartitionIndex = partition.Partition,
                ErrorCode = error,
                HighWatermark = -1,
                AbortedTransactions = null,
                Records = MemoryRecords.Empty,
            })],
        })],
    };

    private void StartFull(RequestContext context, FetchRequest request, List<FetchTarget> asked, bool usesTopicIds)
    {
        if (request.SessionId != FetchSessionCache.NoSession)
        {
            sessions.Close(context.Connection.Principal, request.SessionId);
        }

        FetchSession? session = null;
        if (request.SessionEpoch == FetchSessionCache.InitialEpoch && asked.Count > 0)
        {
            session = sessions.Open(context.Connection.Principal, usesTopicIds);
            session?.Partitions.Update(asked, []);
            session = session is not null && sessions.TryKeep(session) ? session : null;
        }

        new FetchOperation(broker, context, request, sessions, session, incremental: false, asked).Start();
    }

    private List<FetchTarget> Targets(FetchRequest request, bool usesTopicIds)
    {
        var targets = new List<FetchTarget>();
        foreach (var topic in request.Topics)
        {
            var id = new TopicId(topic.TopicId);
            var name = usesTopicIds ? broker.TopicNameOf(topic.TopicId) : topic.Topic;
            foreach (var partition in topic.Partitions)
            {
                targets.Add(new FetchTarget
                {
                    Topic = name,
                    TopicId = id,
                    Partition = partition.Partition,
                    FetchOffset = partition.FetchOffset,
                    MaxBytes = partition.PartitionMaxBytes,
                    CurrentLeaderEpoch = new LeaderEpoch(partition.CurrentLeaderEpoch),
                    LastFetchedEpoch = new LeaderEpoch(partition.LastFetchedEpoch),
                });
            }
        }

        return targets;
    }

    private static IEnumerable<FetchTargetKey> Forgotten(FetchRequest request, bool usesTopicIds) =>
        request.ForgottenTopicsData.SelectMany(topic => topic.Partitions.Select(partition =>
            new FetchTargetKey(usesTopicIds ? null : topic.Topic, new TopicId(topic.TopicId), partition)));
}
