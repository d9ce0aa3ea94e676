using ActorBroker.Engine.Remoting;
using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Akka.Actor;

namespace ActorBroker.Replicas.Streams;

/// <summary>Where the other nodes are, by the addresses that their brokers registered with.</summary>
/// <param name="protocol">That of every node's actor system.</param>
/// <param name="system">Its name.</param>
public sealed class ImagePeers(ClusterState cluster, string protocol = "akka.tcp", string system = "actorbroker")
{
    /// <summary>The address of the node's actor system; null while it is unknown.</summary>
    public Address? AddressOf(NodeId node) =>
        cluster.Image.Brokers.TryGetValue(node, out var broker) && broker.EndpointOf(InternalListeners.Cluster) is { } endpoint
            ? NodeAddresses.Create(protocol, system, endpoint.Host, endpoint.Port)
            : null;

    /// <summary>The newest image.</summary>
    public ClusterImage Image => cluster.Image;

    /// <summary>Where brokers take links.</summary>
    public static Dictionary<NodeId, HostPort> LinksOf(ClusterImage image)
    {
        var links = new Dictionary<NodeId, HostPort>();
        foreach (var broker in image.Brokers.Values)
        {
            if (broker.EndpointOf(InternalListeners.Links) is { } endpoint)
            {
                links[broker.Id] = new HostPort(endpoint.Host, endpoint.Port);
            }
        }

        return links;
    }
}
