using System.Runtime.InteropServices;
using System.Text.Json;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// RestoreBatches, version 0: ActorBroker's private API that writes saved batches to a topic that is being restored, and responds when
/// they are committed. It needs Write on the topic, and Alter on the cluster, because only the batches' checksums and offsets are checked.
/// Errors: OFFSET_OUT_OF_RANGE if earlier batches are missing, CORRUPT_MESSAGE, and those of a produce request's leader.
/// </summary>
internal sealed class RestoreBatchesHandler(Broker broker) : AsyncApiHandler<RestoreBatchesRequest>(0, 0)
{
    public override IReadOnlyList<Need> Needs { get; } =
        [Checks(AclOperation.Alter, ResourceType.Cluster), Checks(AclOperation.Write, ResourceType.Topic)];

    public override bool AllowsPipelining => true;

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, RestoreBatchesRequest request)
    {
        if (context.Check(AclOperation.Alter, Resource.Cluster) is var refusal and not ErrorCode.None)
        {
            return Failed(refusal, "A restore needs Alter on the cluster.");
        }

        var image = broker.Cluster.Image;
        if (image.FindVisibleTopic(new TopicId(request.TopicId)) is not { } topic)
        {
            return Failed(ErrorCode.UnknownTopicId, "The topic does not exist. It may have been deleted during the restore.");
        }

        if (context.Check(AclOperation.Write, Resource.Topic(topic.Name)) is var denied and not ErrorCode.None)
        {
            return Failed(denied, "A restore needs Write on the topic.");
        }

        if (image.FindMirror(topic.Id) is not { AcceptsMirrorAppends: true } mirror || !RestoreLink.Owns(mirror))
        {
            // Retriable, because this broker may not have applied the start of the restore yet.
            return Failed(ErrorCode.NotLeaderOrFollower, $"Topic '{topic.Name}' is not being restored.");
        }

        var error = broker.FindLeader(topic.Name, request.Partition, LeaderEpoch.Unknown, out var partition);
        if (error != ErrorCode.None || partition!.TopicId != topic.Id || request.Offset < 0)
        {
            return Failed(request.Offset < 0 ? ErrorCode.InvalidRequest : error == ErrorCode.None ? ErrorCode.UnknownTopicId : error, null);
        }

        // Nothing is awaited before the replica has the request, so a connection's batches arrive in order. They are patched in the frame.
        var (offset, epoch) = (new Offset(request.Offset), topic.Partitions[request.Partition].LeaderEpoch);
        var outcome = await (request.Batches is { } batches
            ? partition.AppendMirroredAsync(MemoryMarshal.AsMemory(batches), offset, epoch)
            : partition.AdvanceMirrorStartAsync(offset, epoch)).ConfigureAwait(false);
        return outcome.Error == ReplicaError.None
            ? new RestoreBatchesResponse { Json = JsonSerializer.SerializeToUtf8Bytes(outcome.Offset.Value, BackupApiJson.Default.Int64) }
            : Failed(outcome.Error.ToErrorCode(), outcome.Message);
    }

    private static RestoreBatchesResponse Failed(ErrorCode error, string? message) => new() { ErrorCode = error, ErrorMessage = message };
}
