using ActorBroker.Model.Access;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;
using ActorBroker.WebConsole;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Start.Web;

/// <summary>Encrypts the console with the certificates of the node's listeners, which are read again when they change.</summary>
internal sealed class ConsoleEncryption : IConsoleEncryption
{
    private readonly PrincipalMapping principals;
    private readonly ReloadingCredentials credentials;

    /// <exception cref="TlsSettingsException">The certificates cannot be used.</exception>
    public ConsoleEncryption(TlsOptions options, ILogger logger)
    {
        principals = PrincipalMapping.Parse(options.PrincipalMappingRules);
        AsksForCertificates = options.ClientAuthentication != ClientAuthentication.None;
        credentials = new ReloadingCredentials(options, TimeProvider.System, static _ => { }, reason => WebTrace.ConsoleCertificate(logger, reason));
    }

    public bool AsksForCertificates { get; }

    public async Task<(Stream Stream, string? Principal)> AcceptAsync(Stream plain)
    {
        var (stream, name) = await EncryptedStream.AcceptAsync(plain, credentials.Current).ConfigureAwait(false);
        return (stream, name is not null && principals.Apply(name) is { Length: > 0 } user ? $"User:{user}" : null);
    }

    public void Dispose() => credentials.Dispose();
}
