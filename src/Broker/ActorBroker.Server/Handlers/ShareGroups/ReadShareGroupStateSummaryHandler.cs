using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ReadShareGroupStateSummary, versions 0 and 1 (KIP-932): where share groups are in their partitions; from 1 with the records behind the start that are done (KIP-1226). Nothing is known: start offset -1.
/// </summary>
public sealed class ReadShareGroupStateSummaryHandler(Broker broker, ShareStateCoordinators states)
    : ShareStateHandler<ReadShareGroupStateSummaryRequest>(broker, states, ReadShareGroupStateSummaryRequest.MinVersion, ReadShareGroupStateSummaryRequest.MaxVersion)
{
    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ReadShareGroupStateSummaryRequest request) => new ReadShareGroupStateSummaryResponse
    {
        Results = await AskAllAsync(
            context, request.GroupId, request.Topics, static topic => (topic.TopicId, topic.Partitions),
            static partition => (partition.Partition, new ShareStateRequest.Summarize(default)),
            static answer => new ReadShareGroupStateSummaryResponse.PartitionResult
            {
                Partition = answer.Partition,
                ErrorCode = answer.Error,
                ErrorMessage = answer.Message,
                StateEpoch = answer.State?.StateEpoch ?? 0,
                LeaderEpoch = answer.State?.LeaderEpoch.Value ?? 0,
                StartOffset = answer.State?.StartOffset.Value ?? -1,
                DeliveryCompleteCount = answer.State?.DeliveryCompleteCount ?? -1,
            },
            static (topicId, partitions) => new ReadShareGroupStateSummaryResponse.ReadStateSummaryResult { TopicId = topicId, Partitions = partitions }).ConfigureAwait(false),
    };
}
