using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorBroker.Model;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Http.Connections;

/// <summary>A Kestrel transport for connections that the node has accepted itself.</summary>
internal sealed class HandedSockets(int maxConnections, ILogger logger) : IConnectionListenerFactory, IConnectionListener
{
    /// <summary>The number of connections beyond the limit that get an error response. Any more are closed immediately.</summary>
    private const int MaxRejecting = 256;

    private readonly Channel<ConnectionContext> waiting = Channel.CreateUnbounded<ConnectionContext>();
    private int open;
    private int rejecting;

    public EndPoint EndPoint { get; } = new IPEndPoint(IPAddress.Loopback, 0);

    /// <summary>Gets the number of open client connections.</summary>
    public int Open => Volatile.Read(ref open);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => new(this);

    public void Hand(Socket socket, HttpPort port)
    {
        var isOverLimit = Open >= maxConnections;
        if ((isOverLimit && Volatile.Read(ref rejecting) >= MaxRejecting)
            || DescriptorBudget.Reaches(socket.SafeHandle, DescriptorBudget.Current.ClientCeiling))
        {
            socket.Dispose();
            return;
        }

        try
        {
            socket.NoDelay = true;
            var peer = new HttpPeer(port, ((IPEndPoint)socket.RemoteEndPoint!).Address) { IsOverLimit = isOverLimit };
            var (local, remote) = (socket.LocalEndPoint, socket.RemoteEndPoint);
            var stream = new NetworkStream(socket, ownsSocket: true);
            var connection = new ChannelConnection(stream) { LocalEndPoint = local, RemoteEndPoint = remote };
            Interlocked.Increment(ref isOverLimit ? ref rejecting : ref open);
            connection.ConnectionClosed.UnsafeRegister(_ => Interlocked.Decrement(ref isOverLimit ? ref rejecting : ref open), null);
            Enqueue(connection, peer);
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            HttpTrace.AcceptFailed(logger, error.Message);
            socket.Dispose(); // The client has already reset the connection.
        }
    }

    /// <summary>Adds a channel from another node, whose own connection limit bounds the number of its channels.</summary>
    public void Hand(Stream channel) => Enqueue(new ChannelConnection(channel), new HttpPeer(null, IPAddress.None));

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await waiting.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false) && waiting.Reader.TryRead(out var connection)
            ? connection
            : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        waiting.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        waiting.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    private void Enqueue(ConnectionContext connection, HttpPeer peer)
    {
        connection.Features.Set(peer);
        if (!waiting.Writer.TryWrite(connection))
        {
            connection.Abort();
        }
    }
}
