using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// UnregisterController, version 0 (KIP-1312). A controller counts as registered while it is a voter or is listed in
/// <c>cluster.voters</c>, until this request unregisters it.
/// Errors: CONTROLLER_ID_NOT_REGISTERED, INVALID_REQUEST for the active controller, UNSUPPORTED_VERSION below
/// metadata.version 33, REQUEST_TIMED_OUT without a controller.
/// </summary>
internal sealed class UnregisterControllerHandler(Broker broker)
    : AsyncApiHandler<UnregisterControllerRequest>(UnregisterControllerRequest.MinVersion, UnregisterControllerRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Alter)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, UnregisterControllerRequest request)
    {
        var (error, message) = await UnregisterAsync(new NodeId(request.ControllerId)).ConfigureAwait(false);
        return new UnregisterControllerResponse { ErrorCode = error, ErrorMessage = message };
    }

    private async Task<(ErrorCode Error, string? Message)> UnregisterAsync(NodeId id)
    {
        if (broker.Cluster.Image.LevelOf(Feature.MetadataVersion) < MetadataLevel.ControllerUnregistration)
        {
            return (ErrorCode.UnsupportedVersion, "Unregistering a controller requires metadata.version 4.4-IV2. Upgrade that feature.");
        }

        var result = await broker.AskController<QuorumDescription>(new DescribeQuorum()).ConfigureAwait(false);
        if (result.Reply is not { } quorum || quorum.Leader == NodeId.None)
        {
            return (ErrorCode.RequestTimedOut, result.Message ?? "There is no active controller. Retry after the election.");
        }

        if (quorum.Leader == id)
        {
            return (ErrorCode.InvalidRequest, $"Controller {id} is the active controller. Stop it before you unregister it.");
        }

        return quorum.Voters.Any(voter => voter.Node == id) || broker.Options.Cluster.Voters.Any(voter => voter.Id == id)
            ? await broker.AskVerdict(new SetControllerRegistration(id, IsRegistered: false)).ConfigureAwait(false)
            : (ErrorCode.ControllerIdNotRegistered, $"Controller ID {id} is not currently registered.");
    }
}
