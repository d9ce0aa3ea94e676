using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>Runs a ClusterLinks request whose caller has the required permission on the cluster.</summary>
internal delegate Task<ClusterLinksResponse> ClusterLinkOperation(
    ClusterLinksRequest request, CallerIdentity caller, Func<AclOperation, string, bool> allowsOnTopic);

/// <summary>
/// ClusterLinks, version 0: ActorBroker's private API for mirroring. Reading needs Describe on the cluster, and changes need Alter.
/// Errors: RESOURCE_NOT_FOUND for an unknown link, INVALID_CONFIG for bad settings or an unusable source, and INVALID_REQUEST.
/// </summary>
internal sealed class ClusterLinksHandler(Broker broker, ClusterLinkOperation run) : AsyncApiHandler<ClusterLinksRequest>(0, 0)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Cluster),
        Checks(AclOperation.Alter, ResourceType.Cluster),
        Checks(AclOperation.Describe, ResourceType.Topic),
        Checks(AclOperation.Read, ResourceType.Topic),
        Checks(AclOperation.Delete, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ClusterLinksRequest request)
    {
        var operation = request.IsChange ? AclOperation.Alter : AclOperation.Describe;
        if (context.Check(operation, Resource.Cluster) is var error and not ErrorCode.None)
        {
            return new ClusterLinksResponse { ErrorCode = error, ErrorMessage = $"{request.Action} needs {operation} on the cluster." };
        }

        // The console and doctor ask every cluster for its links, which must not load mirroring.
        if (request.Action is ClusterLinkAction.List or ClusterLinkAction.Describe && request.Json.AsSpan().SequenceEqual("{}"u8)
            && broker.Cluster.Image.ClusterLinks.IsEmpty)
        {
            return new ClusterLinksResponse { Json = [.. "[]"u8] };
        }

        var caller = context.Connection.Principal.ToCaller(context.Connection.Remote.Address);
        return await Task.Run(() => run(request, caller, (needed, topic) => context.Allows(needed, Resource.Topic(topic))))
            .ConfigureAwait(false);
    }
}
