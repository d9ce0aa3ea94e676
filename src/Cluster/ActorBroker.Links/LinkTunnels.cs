using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Platform;

namespace ActorBroker.Links;

/// <summary>An accepted connection to the link port that carries another protocol after the handshake.</summary>
/// <param name="IsAuthenticated">Whether the peer presented a trusted certificate or proved a non-empty cookie.</param>
internal sealed record LinkTunnel(LinkTransport Transport, byte[] Header, bool IsAuthenticated)
{
    public IPAddress Address => ((IPEndPoint)Transport.Socket.RemoteEndPoint!).Address;
}

/// <summary>Opens and accepts tunnels, and closes them when the node stops. An open tunnel needs no thread.</summary>
internal sealed class LinkTunnels(LinkOptions options, LinkNetwork network)
{
    /// <summary>Stays well below the peer's limit of handshakes per address, which replication links share.</summary>
    private const int MaxHandshakesPerPeer = 3;

    private const int KeepAliveProbes = 3;
    private const int MaxKeepAliveSeconds = 3600;

    private readonly ConcurrentDictionary<NodeId, SemaphoreSlim> handshakes = new();
    private readonly List<(Socket Socket, NodeId Target)> sockets = [];
    private bool isClosed;

    /// <summary>Gets or sets the handler that takes ownership of accepted tunnels. While it is null, they are closed.</summary>
    public Action<LinkTunnel>? Handler { get; set; }

    /// <exception cref="IOException">The node is unreachable or rejects the tunnel.</exception>
    public async Task<Stream> OpenAsync(NodeId node, HostPort address, byte[] header, CancellationToken cancellation)
    {
        var limiter = handshakes.GetOrAdd(node, static _ => new SemaphoreSlim(MaxHandshakesPerPeer));
        if (!await limiter.WaitAsync(options.HandshakeLimit, cancellation).ConfigureAwait(false))
        {
            throw new IOException($"timed out waiting for earlier connection attempts to node {node} at {address}");
        }

        try
        {
            return await Task.Factory.StartNew(
                () => Open(node, address, header, cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        finally
        {
            limiter.Release();
        }
    }

    public void Accept(NodeId peer, LinkTunnel tunnel)
    {
        try
        {
            if (Handler is { } handler)
            {
                Track(tunnel.Transport.Socket, NodeId.None);
                tunnel.Transport.EndHandshake();
                handler(tunnel);
                return;
            }
        }
        catch (Exception error)
        {
            // This runs on a dedicated thread, where an exception from a service would end the process.
            network.TellRefused(peer, $"a tunnel from node {peer} was rejected: {error.Message}");
        }

        tunnel.Transport.Dispose();
    }

    public void Close()
    {
        lock (sockets)
        {
            isClosed = true;
        }

        sockets.ForEach(static tracked => tracked.Socket.Dispose());
    }

    /// <summary>Closes the tunnels that this node has opened to another node, so that their requests fail immediately.</summary>
    public void Disconnect(NodeId node)
    {
        lock (sockets)
        {
            sockets.FindAll(tracked => tracked.Target == node).ForEach(static tracked => tracked.Socket.Dispose());
        }
    }

    private Stream Open(NodeId node, HostPort address, byte[] header, CancellationToken cancellation)
    {
        Socket? socket = null;
        try
        {
            socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            using var abort = cancellation.Register(socket.Dispose);
            Track(socket, node);
            Sockets.Connect(socket, network.Resolve(address.Host), address.Port, options.HandshakeLimit);
            var (transport, _) = network.Handshake.Greet(socket, node, header);
            transport.EndHandshake();
            return transport.ToStream();
        }
        catch (Exception error) when (error is SocketException or IOException or ObjectDisposedException or LinkProtocolException)
        {
            socket?.Dispose();
            cancellation.ThrowIfCancellationRequested();
            var reason = error is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.NotSocket }
                ? "timed out"
                : error.Message;
            throw new IOException($"failed to connect to the link port of node {node} at {address}: {reason}", error);
        }
    }

    private void Track(Socket socket, NodeId target)
    {
        // The carried protocol may be idle for a long time, so TCP has to detect a peer that has lost power.
        var seconds = (int)Math.Clamp(options.KeepAlive.TotalSeconds, 1, MaxKeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
        TcpRetransmission.LimitInterval(socket);
        lock (sockets)
        {
            if (isClosed)
            {
                throw new IOException("this node is stopping");
            }

            sockets.RemoveAll(static tracked => tracked.Socket.SafeHandle.IsClosed);
            sockets.Add((socket, target));
        }
    }
}
