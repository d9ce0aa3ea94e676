using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model.Options;

namespace ActorBroker.Network.Tls;

/// <summary>
/// TLS between nodes: both ends show a certificate. What speaks against the other end's is found while the connection becomes encrypted, but told only afterwards, by whoever speaks over it:
/// so both ends can say in their logs why one of them was refused, where TLS has a number at the most.
/// </summary>
public sealed class PeerTls : IDisposable
{
    /// <summary>The first byte of a connection that begins with TLS.</summary>
    public const byte FirstByte = 22;

    private readonly PeerEncryption mode;
    private readonly ReloadingCredentials credentials;

    /// <param name="changed">Gets new credentials when they are in use.</param>
    /// <param name="failed">Gets the reason why new files cannot be used.</param>
    /// <exception cref="TlsSettingsException">The files cannot be used.</exception>
    public PeerTls(PeerEncryption mode, TlsOptions options, TimeProvider time, Action<ServerCredentials> changed, Action<string> failed)
    {
        this.mode = mode;
        credentials = new ReloadingCredentials(options, time, changed, failed);
    }

    /// <summary>Whether connections that this node makes are encrypted.</summary>
    public bool Dials => mode >= PeerEncryption.Prefer;

    /// <summary>Whether connections of others may be plain.</summary>
    public bool TakesPlain => mode < PeerEncryption.Required;

    /// <summary>For new connections.</summary>
    public ServerCredentials Current => credentials.Current;

    /// <inheritdoc cref="ReloadingCredentials.ReloadError"/>
    public string? ReloadError => credentials.ReloadError;

    /// <inheritdoc cref="ReloadingCredentials.IsRenewed"/>
    public bool IsRenewed => credentials.IsRenewed;

    /// <summary>Encrypts a connection, on this thread.</summary>
    /// <param name="isDialler">Whether this node made it.</param>
    /// <returns>Why the other end is no node of the cluster and must not be listened to; null when it is one.</returns>
    /// <exception cref="TlsHandshakeException">The other end does not speak TLS as this one does.</exception>
    /// <exception cref="IOException">The connection ended.</exception>
    /// <exception cref="SocketException">The same.</exception>
    public string? Open(SslStream stream, bool isDialler)
    {
        var check = new PeerCheck(Current);
        try
        {
            if (isDialler)
            {
                stream.AuthenticateAsClient(Current.OptionsToDial(check));
            }
            else
            {
                stream.AuthenticateAsServer(Current.OptionsToTake(check));
            }
        }
        catch (Exception error) when (IsOfTls(error))
        {
            throw Failed(error);
        }

        return check.Problem;
    }

    /// <inheritdoc cref="Open"/>
    /// <exception cref="OperationCanceledException">It took too long.</exception>
    public async Task<string?> OpenAsync(SslStream stream, bool isDialler, CancellationToken cancellation)
    {
        var check = new PeerCheck(Current);
        try
        {
            await (isDialler ? stream.AuthenticateAsClientAsync(Current.OptionsToDial(check), cancellation) : stream.AuthenticateAsServerAsync(Current.OptionsToTake(check), cancellation))
                .ConfigureAwait(false);
        }
        catch (Exception error) when (IsOfTls(error))
        {
            throw Failed(error);
        }

        return check.Problem;
    }

    public void Dispose() => credentials.Dispose();

    /// <summary>As opposed to the end of the connection below.</summary>
    private static bool IsOfTls(Exception error) => error is not (IOException or SocketException or ObjectDisposedException or OperationCanceledException);

    private static TlsHandshakeException Failed(Exception error) => new($"the TLS handshake failed: {error.GetBaseException().Message}", error);
}
