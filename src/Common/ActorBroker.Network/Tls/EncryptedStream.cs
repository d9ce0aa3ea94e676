using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Network.Tls;

/// <summary>Encrypts connections for servers that read and write streams, by the same rules as those of a listener for clients.</summary>
public static class EncryptedStream
{
    private static readonly SemaphoreSlim Unlimited = new(int.MaxValue);

    /// <summary>Lets a client in, or not.</summary>
    /// <param name="plain">Goes with the stream that is returned, or with the failure.</param>
    /// <returns>What the client says, and the distinguished name in its certificate, as RFC 2253 writes it; null for a client without one.</returns>
    /// <exception cref="TlsHandshakeException">The client is refused, or takes too long; the message says why.</exception>
    public static Task<(Stream Stream, string? Name)> AcceptAsync(Stream plain, ServerCredentials credentials) =>
        AcceptAsync(plain, credentials, null);

    /// <inheritdoc cref="AcceptAsync(Stream, ServerCredentials)"/>
    /// <param name="protocols">The ALPN protocols in order of preference; null to negotiate none.</param>
    public static Task<(Stream Stream, string? Name)> AcceptAsync(
        Stream plain, ServerCredentials credentials, IEnumerable<SslApplicationProtocol>? protocols) =>
        AcceptAsync(plain, credentials, protocols, Unlimited);

    /// <inheritdoc cref="AcceptAsync(Stream, ServerCredentials, IEnumerable{SslApplicationProtocol})"/>
    /// <param name="slots">Limits how many handshakes are computed concurrently.</param>
    internal static async Task<(Stream Stream, string? Name)> AcceptAsync(
        Stream plain, ServerCredentials credentials, IEnumerable<SslApplicationProtocol>? protocols, SemaphoreSlim slots)
    {
        var check = new ClientCheck(credentials);
        var handshake = new HandshakeStream(plain, slots, credentials.HandshakeTimeout);
        var stream = new SslStream(handshake, leaveInnerStreamOpen: false);
        try
        {
            var options = credentials.OptionsFor(check);
            options.ApplicationProtocols = protocols?.ToList();
            await stream.AuthenticateAsServerAsync(options).ConfigureAwait(false);
            return (stream, stream.RemoteCertificate is X509Certificate2 certificate ? DistinguishedName.Format(certificate.SubjectName) : null);
        }
        catch (Exception error)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw new TlsHandshakeException(check.Refusal ?? $"the TLS handshake failed: {error.GetBaseException().Message}", error);
        }
        finally
        {
            handshake.Finish();
        }
    }
}
