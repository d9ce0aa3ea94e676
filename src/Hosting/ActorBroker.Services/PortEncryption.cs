using System.Net.Security;
using ActorBroker.Model.Access;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services;

/// <summary>Encrypts ports with a certificate, and reloads it when it changes.</summary>
/// <param name="handshakes">The slots for computing handshakes, which all ports of the services share.</param>
internal sealed class PortEncryption(
    TlsOptions options, ListenerChanges changes, bool isHttp, SemaphoreSlim handshakes, TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>HTTP/1.1 comes first, because only its responses to oversized or slow headers name the limit.</summary>
    private static readonly SslApplicationProtocol[] HttpVersions =
        [SslApplicationProtocol.Http11, SslApplicationProtocol.Http2, new("http/1.0")];

    private readonly PrincipalMapping principals = PrincipalMapping.Parse(options.PrincipalMappingRules);

    private readonly ReloadingCredentials credentials =
        new(options, time, static _ => { }, reason => WebTrace.ConsoleCertificate(logger, reason));

    private readonly Lock gate = new();
    private readonly TlsOptions started = options;
    private TlsOptions? applied;

    /// <summary>Gets the end of the certificate that the next client gets.</summary>
    public DateTimeOffset CertificateExpiry
    {
        get
        {
            TryFollowChanges();
            return credentials.Current.Certificate.NotAfter;
        }
    }

    public CertificateStatus Describe(string use)
    {
        TryFollowChanges();
        return credentials.Describe(use);
    }

    /// <returns>The decrypted stream, and the principal of the client certificate if there is one.</returns>
    public async Task<(Stream Stream, string? Principal)> AcceptAsync(Stream plain)
    {
        var isCurrent = TryFollowChanges();
        var (stream, name) = await EncryptedStream.AcceptAsync(plain, credentials.Current, isHttp ? HttpVersions : null, handshakes)
            .ConfigureAwait(false);
        if (name is not null && !isCurrent)
        {
            // The connection could outlast the start, with a certificate whose authority has been withdrawn.
            await stream.DisposeAsync().ConfigureAwait(false);
            throw new IOException("the node is starting, and does not know its current truststore yet");
        }

        return (stream, name is not null && principals.Apply(name) is { Length: > 0 } user ? $"User:{user}" : null);
    }

    public void Dispose() => credentials.Dispose();

    private bool TryFollowChanges()
    {
        lock (gate)
        {
            if (changes.ApplyTo(started) is { } latest && latest != applied)
            {
                credentials.Use(applied = latest);
            }

            return applied is not null;
        }
    }
}
