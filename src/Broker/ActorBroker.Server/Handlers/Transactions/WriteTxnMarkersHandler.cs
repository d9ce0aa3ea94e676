using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// WriteTxnMarkers, versions 1 and 2: writes how transactions ended into partitions that this node leads. For <c>kafka-transactions abort</c>, which ends what no coordinator knows of; this program's nodes tell each other
/// otherwise. Errors, by partition: UNKNOWN_TOPIC_OR_PARTITION where there is no replica, NOT_LEADER_OR_FOLLOWER, INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED, NOT_ENOUGH_REPLICAS,
/// NOT_ENOUGH_REPLICAS_AFTER_APPEND, KAFKA_STORAGE_ERROR.
/// </summary>
public sealed class WriteTxnMarkersHandler(TransactionEndWriter ends) : AsyncApiHandler<WriteTxnMarkersRequest>(WriteTxnMarkersRequest.MinVersion, WriteTxnMarkersRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Alter, ResourceType.Cluster),
        Checks(AclOperation.ClusterAction, ResourceType.Cluster),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, WriteTxnMarkersRequest request)
    {
        var isAllowed = context.Allows(AclOperation.Alter, Resource.Cluster) || context.Check(AclOperation.ClusterAction, Resource.Cluster) == ErrorCode.None;
        var results = await Task.WhenAll(request.Markers.Select(marker => Write(marker, isAllowed))).ConfigureAwait(false);
        return new WriteTxnMarkersResponse { Markers = [.. results] };
    }

    private async Task<WriteTxnMarkersResponse.WritableTxnMarkerResult> Write(WriteTxnMarkersRequest.WritableTxnMarker marker, bool isAllowed)
    {
        var producer = new ProducerIdentity(new ProducerId(marker.ProducerId), new ProducerEpoch(marker.ProducerEpoch));
        var end = new TransactionEnd(producer, marker.TransactionResult, marker.CoordinatorEpoch, new TransactionVersion(marker.TransactionVersion), []);
        var results = await Task.WhenAll(marker.Topics.SelectMany(static topic => topic.PartitionIndexes.Select(partition => new TopicPartition(topic.Name, partition)))
            .Select(async partition => (Partition: partition, Error: isAllowed ? await Write(end, partition).ConfigureAwait(false) : Resource.Cluster.Refusal))).ConfigureAwait(false);
        return new WriteTxnMarkersResponse.WritableTxnMarkerResult
        {
            ProducerId = marker.ProducerId,
            Topics = [.. results.GroupBy(static result => result.Partition.Topic).Select(static topic => new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(static result => new WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult { PartitionIndex = result.Partition.Partition, ErrorCode = result.Error })],
            })],
        };
    }

    private async Task<ErrorCode> Write(TransactionEnd end, TopicPartition partition) => await ends.WriteAsync(end, partition).ConfigureAwait(false) is var error and not ReplicaError.NoReplica
        ? error.ToErrorCode()
        : ErrorCode.UnknownTopicOrPartition;
}
