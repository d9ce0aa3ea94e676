using ActorBroker.Protocol.Messages;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeCluster, versions 0 to 2: brokers as seen through the listener that the request came in by (KIP-700); endpoint type from 1
/// (KIP-919), fenced brokers too from 2 (KIP-1073). Errors: MISMATCHED_ENDPOINT_TYPE for controllers, which have no endpoints for clients; UNSUPPORTED_ENDPOINT_TYPE.
/// </summary>
public sealed class DescribeClusterHandler(Broker broker) : AsyncApiHandler<DescribeClusterRequest>(DescribeClusterRequest.MinVersion, DescribeClusterRequest.MaxVersion)
{
    private const sbyte Brokers = 1;
    private const sbyte Controllers = 2;

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Describe, ResourceType.Cluster)];

    protected override ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeClusterRequest request)
    {
        var response = new DescribeClusterResponse { ClusterId = broker.Cluster.ClusterId, EndpointType = request.EndpointType };
        if (request.EndpointType != Brokers)
        {
            (response.ErrorCode, response.ErrorMessage) = request.EndpointType == Controllers
                ? (ErrorCode.MismatchedEndpointType, "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER")
                : (ErrorCode.UnsupportedEndpointType, $"Unsupported endpoint type {request.EndpointType}");
            return new(response);
        }

        if (request.IncludeClusterAuthorizedOperations)
        {
            response.ClusterAuthorizedOperations = context.Allows(AclOperation.Describe, Resource.Cluster) ? context.OperationsOn(Resource.Cluster) : 0;
        }

        var registered = broker.VisibleBrokers(context.Connection, request.IncludeFencedBrokers).ToList();
        response.ControllerId = Broker.ControllerFor([.. registered.Where(entry => !entry.IsFenced)]).Value;
        response.Brokers = [.. registered.Select(entry => new DescribeClusterResponse.DescribeClusterBroker
        {
            BrokerId = entry.Id.Value,
            Host = entry.Host,
            Port = entry.Port,
            Rack = entry.Rack,
            IsFenced = entry.IsFenced,
        })];
        return new(response);
    }
}
