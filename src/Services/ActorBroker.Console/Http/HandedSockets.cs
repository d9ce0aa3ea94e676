using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorBroker.Model;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole.Http;

/// <summary>Gives Kestrel connections that somebody else has accepted.</summary>
internal sealed class HandedSockets(ILoggerFactory loggers) : IConnectionListenerFactory, IConnectionListener
{
    private readonly Channel<Socket> waiting = Channel.CreateUnbounded<Socket>();
    private readonly SocketConnectionContextFactory contexts = new(new SocketConnectionFactoryOptions(), loggers.CreateLogger("ActorBroker.Console"));
    private int open;

    public EndPoint EndPoint { get; private set; } = new IPEndPoint(IPAddress.Loopback, 0);

    /// <summary>Connections that are open or wait to be served.</summary>
    public int Open => Volatile.Read(ref open);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        EndPoint = endpoint;
        return ValueTask.FromResult<IConnectionListener>(this);
    }

    public void Hand(Socket socket)
    {
        socket.NoDelay = true;
        Interlocked.Increment(ref open);
        if (DescriptorBudget.Reaches(socket.SafeHandle, DescriptorBudget.Current.ClientCeiling) || !waiting.Writer.TryWrite(socket))
        {
            Interlocked.Decrement(ref open);
            socket.Dispose();
        }
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await waiting.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            if (waiting.Reader.TryRead(out var socket))
            {
                var connection = contexts.Create(socket);
                connection.ConnectionClosed.UnsafeRegister(_ => Interlocked.Decrement(ref open), null);
                return connection;
            }
        }

        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        waiting.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        waiting.Writer.TryComplete();
        while (waiting.Reader.TryRead(out var socket))
        {
            socket.Dispose();
        }

        contexts.Dispose();
        return ValueTask.CompletedTask;
    }
}
