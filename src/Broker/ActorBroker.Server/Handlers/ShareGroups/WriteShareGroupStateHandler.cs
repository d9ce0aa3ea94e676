using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// WriteShareGroupState, versions 0 and 1 (KIP-932): changes of share partitions' states, from their leaders. Errors also: FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH.
/// </summary>
public sealed class WriteShareGroupStateHandler(Broker broker, ShareStateCoordinators states)
    : ShareStateHandler<WriteShareGroupStateRequest>(broker, states, WriteShareGroupStateRequest.MinVersion, WriteShareGroupStateRequest.MaxVersion)
{
    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, WriteShareGroupStateRequest request) => new WriteShareGroupStateResponse
    {
        Results = await AskAllAsync(
            context, request.GroupId, request.Topics, static topic => (topic.TopicId, topic.Partitions),
            static partition => (partition.Partition, new ShareStateRequest.Write(
                default, partition.StateEpoch, new LeaderEpoch(partition.LeaderEpoch), new Offset(partition.StartOffset), partition.DeliveryCompleteCount,
                [.. partition.StateBatches.Select(static batch => new StateBatch(new Offset(batch.FirstOffset), new Offset(batch.LastOffset), (DeliveryState)batch.DeliveryState, batch.DeliveryCount))])),
            static answer => new WriteShareGroupStateResponse.PartitionResult { Partition = answer.Partition, ErrorCode = answer.Error, ErrorMessage = answer.Message },
            static (topicId, partitions) => new WriteShareGroupStateResponse.WriteStateResult { TopicId = topicId, Partitions = partitions }).ConfigureAwait(false),
    };
}
