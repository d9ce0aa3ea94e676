using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Coordinators;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;
using ActorBroker.Server.Streams;
using Request = ActorBroker.Protocol.Messages.StreamsGroupTopologyDescriptionUpdateRequest;
using Response = ActorBroker.Protocol.Messages.StreamsGroupTopologyDescriptionUpdateResponse;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// StreamsGroupTopologyDescriptionUpdate, version 0 (KIP-1331): stores the description of a streams group's topology.
/// Errors: UNSUPPORTED_VERSION while <c>streams.version</c> is 0, INVALID_REQUEST, GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID,
/// STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
internal sealed class StreamsGroupTopologyDescriptionUpdateHandler(Broker broker, GroupCoordinators groups)
    : ApiHandler<Request>(Request.MinVersion, Request.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnGroup(AclOperation.Read, static request => request.GroupId)];

    protected override void Handle(RequestContext context, Request request)
    {
        if (!broker.HasStreamsGroups)
        {
            Respond(context, ErrorCode.UnsupportedVersion, null);
        }
        else if (TopologyDescriptions.Validate(request) is { } invalid)
        {
            Respond(context, ErrorCode.InvalidRequest, invalid);
        }
        else if (context.Length > InternalTopics.MaxMemberBytes)
        {
            Respond(context, ErrorCode.StreamsTopologyDescriptionUpdateFailed,
                $"The topology description exceeds {InternalTopics.MaxMemberBytes} bytes. Set topology.description.push.enabled=false.");
        }
        else
        {
            var update = new UpdateTopologyDescription(
                CoordinatorCall.NextToken(), request.MemberId, request.TopologyEpoch, TopologyDescriptions.Encode(request.TopologyDescription));
            groups.Send<TopologyDescriptionUpdated>(request.GroupId, update, reply => Respond(context, reply.Error.ToErrorCode(), reply.Message));
        }
    }

    private static void Respond(RequestContext context, ErrorCode error, string? message) =>
        context.Complete(new Response { ErrorCode = error, ErrorMessage = error == ErrorCode.None ? null : message ?? error.Message() });
}
