using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ReadShareGroupState, version 0 (KIP-932): the states of share partitions for a new leader; those before it are refused from then on. Errors also: FENCED_LEADER_EPOCH.
/// </summary>
public sealed class ReadShareGroupStateHandler(Broker broker, ShareStateCoordinators states)
    : ShareStateHandler<ReadShareGroupStateRequest>(broker, states, ReadShareGroupStateRequest.MinVersion, ReadShareGroupStateRequest.MaxVersion)
{
    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ReadShareGroupStateRequest request) => new ReadShareGroupStateResponse
    {
        Results = await AskAllAsync(
            context, request.GroupId, request.Topics, static topic => (topic.TopicId, topic.Partitions),
            static partition => (partition.Partition, new ShareStateRequest.Read(default, new LeaderEpoch(partition.LeaderEpoch))),
            static answer => new ReadShareGroupStateResponse.PartitionResult
            {
                Partition = answer.Partition,
                ErrorCode = answer.Error,
                ErrorMessage = answer.Message,
                StateEpoch = answer.State?.StateEpoch ?? 0,
                StartOffset = answer.State?.StartOffset.Value ?? 0,
                StateBatches = [.. (answer.State?.Batches ?? []).Select(static batch => new ReadShareGroupStateResponse.StateBatch
                {
                    FirstOffset = batch.First.Value,
                    LastOffset = batch.Last.Value,
                    DeliveryState = (sbyte)batch.State,
                    DeliveryCount = batch.DeliveryCount,
                })],
            },
            static (topicId, partitions) => new ReadShareGroupStateResponse.ReadStateResult { TopicId = topicId, Partitions = partitions }).ConfigureAwait(false),
    };
}
