using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// InitializeShareGroupState, version 0 (KIP-932): begins the states of share partitions, or begins them anew in a later epoch. Errors also: FENCED_STATE_EPOCH.
/// </summary>
public sealed class InitializeShareGroupStateHandler(Broker broker, ShareStateCoordinators states)
    : ShareStateHandler<InitializeShareGroupStateRequest>(broker, states, InitializeShareGroupStateRequest.MinVersion, InitializeShareGroupStateRequest.MaxVersion)
{
    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, InitializeShareGroupStateRequest request) => new InitializeShareGroupStateResponse
    {
        Results = await AskAllAsync(
            context, request.GroupId, request.Topics, static topic => (topic.TopicId, topic.Partitions),
            static partition => (partition.Partition, new ShareStateRequest.Initialize(default, partition.StateEpoch, new Offset(partition.StartOffset))),
            static answer => new InitializeShareGroupStateResponse.PartitionResult { Partition = answer.Partition, ErrorCode = answer.Error, ErrorMessage = answer.Message },
            static (topicId, partitions) => new InitializeShareGroupStateResponse.InitializeStateResult { TopicId = topicId, Partitions = partitions }).ConfigureAwait(false),
    };
}
