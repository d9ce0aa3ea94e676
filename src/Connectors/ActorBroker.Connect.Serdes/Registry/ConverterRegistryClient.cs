using ActorBroker.Client;
using ActorBroker.Client.Serdes;

namespace ActorBroker.Connect.Serdes;

/// <summary>Creates the client for <c>schema.registry.url</c>.</summary>
internal static class ConverterRegistryClient
{
    private const string Ssl = RegistryConnectionOptions.Ssl;

    public static SchemaRegistryClient Create(RegistryConnectionOptions options, PluginContext context)
    {
        var login = options.UserInfo is { Length: > 0 } info ? info.Split(':', 2) : null;
        if (login is [_])
        {
            throw new PluginSettingsException("basic.auth.user.info", "Write the credentials as user:password.");
        }

        var tls = new ClientTls
        {
            CheckHostName = options.HostNameCheck.Length > 0,
            TrustStore = LoadFile(Ssl + "truststore.location", options.TrustStore, options.TrustStorePassword)
                ?? Load(Ssl + "truststore.certificates", options.TrustedCertificates, static pem => CertificateStore.FromPem(pem)),
            KeyStore = LoadFile(Ssl + "keystore.location", options.KeyStore, options.KeyStorePassword) ?? Load(
                Ssl + "keystore.certificate.chain", options.Chain, pem => CertificateStore.FromPem(pem, options.Key, options.KeyPassword)),
        };
        return Load("schema.registry.url", options.Url, url => new SchemaRegistryClient(new SchemaRegistryClientOptions
        {
            Url = url,
            UserName = login?[0],
            Password = login?[1],
            Token = options.Token is { Length: > 0 } token ? _ => new(token) : null,
            Tls = tls,
            RequestTimeoutMs = options.TimeoutMs,
            MaxRetries = options.MaxRetries,
            Outbound = context.CreateStoreHttp(),
        }))!;

        CertificateStore? LoadFile(string setting, string? path, string? password) =>
            Load(setting, path, given => CertificateStore.FromFile(context.ResolvePath(setting, given), password, options.KeyPassword));
    }

    private static T? Load<T>(string setting, string? value, Func<string, T> load)
    {
        try
        {
            return string.IsNullOrEmpty(value) ? default : load(value);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            throw new PluginSettingsException(setting, error.Message);
        }
    }
}
