using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// AddRaftVoter, versions 0 and 1: gives a controller node a vote in the metadata quorum (KIP-853), once its journal is complete. The node has to be among the configured controllers, whose
/// addresses count rather than the request's. Errors: INCONSISTENT_CLUSTER_ID, DUPLICATE_VOTER, REQUEST_TIMED_OUT while it has not caught up, INVALID_REQUEST. Who does not want to
/// wait for the commit (from 1, KIP-1186) is answered after it all the same: the node is complete before it gets its vote, so the commit never waits for it.
/// </summary>
public sealed class AddRaftVoterHandler(Broker broker)
    : AsyncApiHandler<AddRaftVoterRequest>(AddRaftVoterRequest.MinVersion, AddRaftVoterRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Alter)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, AddRaftVoterRequest request)
    {
        if (broker.ProblemOfCluster(request.ClusterId) is { } problem)
        {
            return new AddRaftVoterResponse { ErrorCode = ErrorCode.InconsistentClusterId, ErrorMessage = problem };
        }

        // The registration comes first, so that a retry after a failure completes both steps.
        var id = new NodeId(request.VoterId);
        var (error, message) = broker.Cluster.Image.UnregisteredControllers.Contains(id)
            ? await broker.AskVerdict(new SetControllerRegistration(id, IsRegistered: true)).ConfigureAwait(false)
            : (ErrorCode.None, null);
        if (error == ErrorCode.None)
        {
            (error, message) = await broker.AskVerdict(new AddQuorumVoter(id, request.VoterDirectoryId)).ConfigureAwait(false);
        }

        return new AddRaftVoterResponse { ErrorCode = error, ErrorMessage = message };
    }
}
