using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using ActorBroker.Services.Runtime.Listeners;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Http.Connections;

/// <summary>A Kestrel transport for connections that the node has accepted itself.</summary>
internal sealed class HandedSockets(TimeProvider time) : IConnectionListenerFactory, IConnectionListener
{
    private readonly Channel<ConnectionContext> waiting = Channel.CreateUnbounded<ConnectionContext>();

    public EndPoint EndPoint { get; } = new IPEndPoint(IPAddress.Loopback, 0);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => new(this);

    /// <summary>Adds a client's connection, and completes when it is closed.</summary>
    public Task ServeAsync(AcceptedConnection accepted)
    {
        var local = accepted.Socket.LocalEndPoint;
        var connection = new ChannelConnection(accepted.Stream, accepted.Socket, time, accepted.FirstBytes)
        {
            LocalEndPoint = local,
            RemoteEndPoint = accepted.RemoteEndPoint,
        };
        if (accepted.Endpoint.Handshake is not null)
        {
            connection.Features.Set<ITlsConnectionFeature>(new IsEncrypted());
        }

        Enqueue(connection, new HttpPeer(accepted));
        return connection.Completion;
    }

    /// <summary>Adds a channel from another node, whose own connection limit bounds the number of its channels.</summary>
    public void Hand(Stream channel) => Enqueue(new ChannelConnection(channel, null, time), new HttpPeer(null));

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

    /// <summary>Makes Kestrel report the scheme https.</summary>
    private sealed class IsEncrypted : ITlsConnectionFeature
    {
        public X509Certificate2? ClientCertificate { get; set; }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult<X509Certificate2?>(null);
    }
}
