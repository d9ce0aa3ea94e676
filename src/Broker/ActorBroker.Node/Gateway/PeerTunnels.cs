using System.Net.Sockets;
using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Node.Gateway;

/// <summary>Opens tunnels to brokers and workers by node id.</summary>
/// <param name="findWorker">Returns the link address of a worker that is not a broker.</param>
internal sealed class PeerTunnels(LinkNetwork? links, ClusterState cluster, Func<NodeId, HostPort?> findWorker)
{
    /// <summary>Closes the tunnels to each broker that is fenced from now on, so that no request waits for its timeout there.</summary>
    public PeerTunnels WatchBrokers()
    {
        var known = cluster.Image.Brokers;
        cluster.Follow(() =>
        {
            var current = cluster.Image.Brokers;
            foreach (var broker in ReferenceEquals(known, current) ? [] : known.Values.Where(static broker => !broker.Fenced))
            {
                if (current.GetValueOrDefault(broker.Id) is not { Fenced: false })
                {
                    links?.Tunnels.Disconnect(broker.Id);
                }
            }

            known = current;
        });
        return this;
    }

    /// <summary>Tries to open a tunnel to a broker even if it is fenced, and returns whether its address is dead.</summary>
    public async Task<bool> HasExitedAsync(NodeId node, byte[] header, CancellationToken cancellation)
    {
        if (links is null || cluster.Image.Brokers.GetValueOrDefault(node)?.EndpointOf(InternalListeners.Tunnels) is not { } endpoint)
        {
            return true;
        }

        try
        {
            var address = new HostPort(endpoint.Host, endpoint.Port);
            using var tunnel = await links.Tunnels.OpenAsync(node, address, header, cancellation).ConfigureAwait(false);
            return false;
        }
        catch (IOException error)
        {
            return (error.InnerException as SocketException)?.SocketErrorCode
                is SocketError.ConnectionRefused or SocketError.HostNotFound or SocketError.HostUnreachable;
        }
    }

    /// <exception cref="IOException">The node is unknown or unreachable, or accepts no tunnels.</exception>
    public Task<Stream> OpenAsync(NodeId node, byte[] header, CancellationToken cancellation)
    {
        if (links is not null && findWorker(node) is { } worker)
        {
            return links.Tunnels.OpenAsync(node, worker, header, cancellation);
        }

        if (links is null || cluster.Image.Brokers.GetValueOrDefault(node) is not { } broker)
        {
            throw new IOException($"node {node} is not a broker of this cluster");
        }

        if (broker.EndpointOf(InternalListeners.Tunnels) is not { } endpoint)
        {
            var reason = $"node {node} does not accept requests from the services of other nodes: "
                + "set cluster.cookie or cluster.tls on all nodes, and upgrade any that run an earlier release";
            links.TellRefused(node, reason);
            throw new IOException(reason);
        }

        return broker.Fenced
            ? throw new IOException($"node {node} is fenced")
            : links.Tunnels.OpenAsync(node, new HostPort(endpoint.Host, endpoint.Port), header, cancellation);
    }
}
