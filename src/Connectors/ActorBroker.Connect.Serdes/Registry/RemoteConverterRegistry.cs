using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

/// <summary>The registry at <c>schema.registry.url</c>.</summary>
internal sealed class RemoteConverterRegistry : IConverterRegistry, IDisposable
{
    private const string Ssl = RegistryConnectionOptions.Ssl;

    private readonly SchemaRegistryClient client;

    /// <summary>Takes ownership of the client.</summary>
    public RemoteConverterRegistry(SchemaRegistryClient client) => this.client = client;

    public RemoteConverterRegistry(RegistryConnectionOptions options, PluginContext context)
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
        client = Load("schema.registry.url", options.Url, url => new SchemaRegistryClient(new SchemaRegistryClientOptions
        {
            Url = url,
            UserName = login?[0],
            Password = login?[1],
            Token = options.Token is { Length: > 0 } token ? _ => new(token) : null,
            Tls = tls,
            RequestTimeoutMs = options.TimeoutMs,
            MaxRetries = options.MaxRetries,
        }))!;

        CertificateStore? LoadFile(string setting, string? path, string? password) =>
            Load(setting, path, given => CertificateStore.FromFile(context.ResolvePath(setting, given), password, options.KeyPassword));
    }

    public Task<ConverterSchema> SubmitAsync(
        string subject, ParsedSchema schema, bool register, bool normalize, CancellationToken cancellation)
    {
        var definition = new SchemaDefinition(Enum.Parse<SchemaType>(schema.Format.ToString()), schema.Canonicalize(normalize: false));
        var request = register
            ? client.RegisterAsync(subject, definition, normalize, cancellation)
            : client.LookupAsync(subject, definition, normalize, cancellation);
        return LinkAsync(request, cancellation);
    }

    public Task<ConverterSchema> GetLatestAsync(string subject, CancellationToken cancellation) =>
        LinkAsync(client.GetLatestVersionAsync(subject, cancellation), cancellation);

    public Task<ConverterSchema> GetByIdAsync(int id, string subject, CancellationToken cancellation) =>
        LinkAsync(FetchAsync(id, subject, cancellation), cancellation);

    public void Dispose() => client.Dispose();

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

    private async Task<RegisteredSchema> FetchAsync(int id, string subject, CancellationToken cancellation)
    {
        var path = FormattableString.Invariant($"schemas/ids/{id}");
        var found = await client.Http.FindAsync<SchemaDto>($"{path}?subject={Uri.EscapeDataString(subject)}", cancellation)
            ?? await client.Http.GetAsync<SchemaDto>(path, cancellation);

        // Older registries return a schema without its version.
        var uses = found.Version is null ? await client.Http.FindAsync<SchemaDto[]>($"{path}/versions", cancellation) : [found];
        var use = uses?.MaxBy(one => one.Subject == subject);
        return new(use?.Subject ?? subject, use?.Version ?? 0, id, found.ToDefinition());
    }

    private async Task<ConverterSchema> LinkAsync(Task<RegisteredSchema> request, CancellationToken cancellation)
    {
        try
        {
            var (subject, version, id, schema) = await request;
            var linked = await LinkedSchema.LoadAsync(client, schema, subject, cancellation);
            return new(id, version > 0 ? version : null, linked.Parsed, schema.HasWriteRules);
        }
        catch (SchemaRegistryException error)
        {
            throw error.IsRetriable ? new RetriableConnectException(error.Message, error) : new ConnectDataException(error.Message, error);
        }
    }
}
