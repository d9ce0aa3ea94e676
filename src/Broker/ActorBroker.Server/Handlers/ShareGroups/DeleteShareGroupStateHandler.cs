using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DeleteShareGroupState, version 0 (KIP-932): forgets the states of share partitions; those that are not known are no error.
/// </summary>
public sealed class DeleteShareGroupStateHandler(Broker broker, ShareStateCoordinators states)
    : ShareStateHandler<DeleteShareGroupStateRequest>(broker, states, DeleteShareGroupStateRequest.MinVersion, DeleteShareGroupStateRequest.MaxVersion)
{
    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DeleteShareGroupStateRequest request) => new DeleteShareGroupStateResponse
    {
        Results = await AskAllAsync(
            context, request.GroupId, request.Topics, static topic => (topic.TopicId, topic.Partitions),
            static partition => (partition.Partition, new ShareStateRequest.Delete(default)),
            static answer => new DeleteShareGroupStateResponse.PartitionResult { Partition = answer.Partition, ErrorCode = answer.Error, ErrorMessage = answer.Message },
            static (topicId, partitions) => new DeleteShareGroupStateResponse.DeleteStateResult { TopicId = topicId, Partitions = partitions }).ConfigureAwait(false),
    };
}
