using System.Net.Security;
using ActorBroker.Network.Tls;
using Akka.Event;
using Akka.Remote.Transport;

namespace ActorBroker.Engine.Remoting;

/// <summary>A connection for the handshake, and what is wrong with it; null when nothing is.</summary>
internal sealed record PreparedConnection(AssociationHandle Handle, Objection? Objection);

/// <summary>
/// Encrypts connections before their handshake. Akka.NET's transport could do so itself, but then all addresses of a cluster begin with another scheme: it could only be switched on while no node runs.
/// </summary>
internal sealed class PeerEncryptor(PeerTls tls, long maxFrameBytes, TimeSpan limit, ILoggingAdapter log)
{
    /// <exception cref="TlsHandshakeException">The other side does not speak TLS as this one does, or not in time.</exception>
    /// <exception cref="IOException">The connection ended.</exception>
    public async Task<PreparedConnection> PrepareAsync(AssociationHandle below, bool isDialler)
    {
        if (isDialler && !tls.Dials)
        {
            return new PreparedConnection(below, null);
        }

        var frames = new FrameStream(below);
        below.ReadHandlerSource.TrySetResult(frames);
        using var clock = new CancellationTokenSource(limit);
        try
        {
            if (!isDialler && await frames.PeekAsync(clock.Token).ConfigureAwait(false) is not PeerTls.FirstByte)
            {
                return new PreparedConnection(
                    new PlainHandle(below, frames, log),
                    tls.TakesPlain
                        ? null
                        : new Objection(HandshakeRefusal.Plain,
                            "it is not encrypted, but this cluster requires encrypted connections (actorbroker.cluster.tls)"));
            }

            var stream = new SslStream(frames);
            var problem = await tls.OpenAsync(stream, isDialler, clock.Token).ConfigureAwait(false);
            frames.IsOpen = problem is null;
            return problem is null
                ? new PreparedConnection(new EncryptedHandle(below, frames, stream, maxFrameBytes, log), null)
                : new PreparedConnection(new EncryptedHandle(below, frames, stream, Handshake.MaxFrameBytes, log), new Objection(HandshakeRefusal.Certificate, problem));
        }
        catch (OperationCanceledException)
        {
            throw new TlsHandshakeException($"it did not finish the TLS handshake within {limit.TotalSeconds:0.#} s");
        }
        catch (Exception error) when (frames.IsRefused)
        {
            throw new TlsHandshakeException(
                "it does not accept encrypted connections, which this node requires: check actorbroker.cluster.tls.mode on both nodes",
                error);
        }
    }
}
