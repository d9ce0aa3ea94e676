using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Network.Outbound;
using MongoDB.Driver;
using MongoDB.Driver.Core.Configuration;

namespace ActorBroker.Connectors.MongoDb.Client;

/// <summary>A trust store or a key store, and the setting that names it.</summary>
internal readonly record struct MongoStoreFile(string Setting, string Path, string Password);

/// <summary>A connection string that the worker's rules for credentials, addresses and files allow.</summary>
internal sealed class MongoEndpoint
{
    private static readonly TimeSpan MaxValidationWait = TimeSpan.FromSeconds(10);

    // The Java driver has these options, and the .NET driver does not.
    private static readonly string[] HostOptions = ["tlsAllowInvalidHostnames", "sslInvalidHostNameAllowed"];
    private static readonly string[] FileOptions = ["tlsCAFile", "tlsCertificateKeyFile", "tlsCertificateKeyFilePassword"];

    private readonly string text;
    private readonly ConnectionString parsed;
    private readonly PluginContext context;
    private readonly AddressGuard guard;

    /// <exception cref="PluginSettingsException">The connection string is invalid or not allowed.</exception>
    public MongoEndpoint(string setting, string text, PluginContext context)
    {
        (Setting, this.text, this.context) = (setting, text, context);
        guard = context.CreateAddressGuard(AddressGuard.KnownMetadataRanges);
        try
        {
            parsed = new(text);
        }
        catch (Exception error) when (error is MongoConfigurationException or ArgumentException or FormatException)
        {
            // The driver's message can quote the password.
            throw new PluginSettingsException(
                setting, "Expected a connection string such as mongodb://user:password@host:27017/?replicaSet=rs0, "
                + "with valid options, and with special characters in the user and the password percent-encoded.");
        }

        if ((CheckMechanism() ?? parsed.Hosts.Select(CheckHost).FirstOrDefault(static found => found is not null)) is { } problem)
        {
            throw new PluginSettingsException(setting, problem);
        }

        foreach (var option in parsed.AllUnknownOptionNames.Except([.. HostOptions, .. FileOptions], StringComparer.OrdinalIgnoreCase))
        {
            context.WarnAboutSetting(setting, $"The option {option} is not supported, and has no effect.");
        }
    }

    public string Setting { get; }

    public string? ReplicaSet => parsed.ReplicaSet;

    public MongoStoreFile TrustStore { get => field.Path is null or "" ? InOption("tlsCAFile") : field; init; }

    public MongoStoreFile KeyStore { get => field.Path is null or "" ? InOption("tlsCertificateKeyFile") : field; init; }

    public bool VerifiesHost
    {
        get => field && !HostOptions.Any(option => "true".Equals(parsed.GetOption(option), StringComparison.OrdinalIgnoreCase));
        init;
    } = true;

    /// <summary>Gets the action that applies the connector's other settings to those of the connection string.</summary>
    public Action<MongoClientSettings>? Adjust { get; init; }

    /// <summary>Creates a client. It connects on first use.</summary>
    public MongoConnection Open(bool isValidation = false)
    {
        var settings = ReadSettings();
        Adjust?.Invoke(settings);
        settings.ApplicationName ??= "ActorBroker Connect";
        settings.ReadEncoding = new UTF8Encoding(false, throwOnInvalidBytes: false);
        if (isValidation && settings.ServerSelectionTimeout > MaxValidationWait)
        {
            settings.ServerSelectionTimeout = MaxValidationWait;
        }

        ConfigureTls(settings);

        // The driver shares connections between clients unless their configurators are different objects.
        settings.ClusterConfigurator =
            cluster => cluster.ConfigureTcp(tcp => tcp.With(socketConfigurator: (Action<Socket>)CheckPeer));
        return new(settings);
    }

    /// <summary>Runs a check against the server, and reports its failure as a settings error.</summary>
    public async Task ValidateAsync(Func<MongoConnection, Task> check)
    {
        try
        {
            using var connection = Open(isValidation: true);
            await check(connection);
        }
        catch (Exception error)
            when (error is MongoException or TimeoutException or NotSupportedException || MongoErrors.IsTransient(error))
        {
            throw new PluginSettingsException(Setting, Describe(error));
        }
    }

    public string Describe(Exception error) =>
        $"Failed to use MongoDB at {string.Join(',', parsed.Hosts.Select(HostOf))}: {MongoErrors.Describe(error)}";

    private static string HostOf(EndPoint host) => host is DnsEndPoint named ? $"{named.Host}:{named.Port}" : $"{host}";

    private MongoClientSettings ReadSettings()
    {
        try
        {
            return MongoClientSettings.FromConnectionString(text);
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            throw new PluginSettingsException(Setting, $"The options or the credentials do not fit together: {error.Message}");
        }
    }

    private string? CheckMechanism() => parsed.AuthMechanism?.ToUpperInvariant() switch
    {
        null or "DEFAULT" or "SCRAM-SHA-1" or "SCRAM-SHA-256" or "PLAIN" or "MONGODB-X509" => null,
        "MONGODB-OIDC" or "GSSAPI" => context.AllowsAmbientCredentials
            ? null
            : $"{parsed.AuthMechanism} would use the worker's own credentials. Use a password or a certificate, "
                + "or ask the operator to set connect.allow-ambient-credentials.",
        _ => "The authMechanism is not supported. Use SCRAM-SHA-256, SCRAM-SHA-1, PLAIN, MONGODB-X509, MONGODB-OIDC or GSSAPI.",
    };

    private string? CheckHost(EndPoint host) => host switch
    {
        IPEndPoint { Address: var address } => CheckAddress(address),
        DnsEndPoint named when IPAddress.TryParse(named.Host, out var address) => CheckAddress(address),
        DnsEndPoint named when Uri.CheckHostName(named.Host) != UriHostNameType.Unknown => null,
        _ => "Expected host names or IP addresses. Unix sockets are not supported.",
    };

    private string? CheckAddress(IPAddress address) =>
        guard.Check(address) is { } reason ? $"The address {address} is not allowed: {reason}." : null;

    // Host names, SRV records and the members that a server announces are known only here, before anything is sent.
    private void CheckPeer(Socket socket)
    {
        if (socket.RemoteEndPoint is IPEndPoint peer && CheckAddress(peer.Address) is { } problem)
        {
            throw new UnauthorizedAccessException(problem);
        }
    }

    private MongoStoreFile InOption(string option) =>
        new(Setting, parsed.GetOption(option) ?? "", parsed.GetOption(option + "Password") ?? "");

    private void ConfigureTls(MongoClientSettings settings)
    {
        var (trusted, identity) = (Load(TrustStore, isKeyStore: false), Load(KeyStore, isKeyStore: true));
        if (!settings.UseTls)
        {
            return;
        }

        settings.SslSettings = new()
        {
            CheckCertificateRevocation = false,
            ClientCertificates = identity.ClientCertificateContext is { } client ? [client.TargetCertificate] : null,
        };
        if (!settings.AllowInsecureTls)
        {
            var ignored = VerifiesHost ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateNameMismatch;
            settings.SslSettings.ServerCertificateValidationCallback =
                (_, certificate, chain, errors) => ServerCertificates.IsTrusted(trusted, certificate, chain, errors & ~ignored);
        }

        SslClientAuthenticationOptions Load(MongoStoreFile file, bool isKeyStore)
        {
            try
            {
                TlsSettings stores = isKeyStore
                    ? new() { KeyStore = file.Path, KeyStorePassword = file.Password, KeyPassword = file.Password }
                    : new() { TrustStore = file.Path, TrustStorePassword = file.Password };
                return file.Path.Length == 0 || settings.UseTls
                    ? stores.Load(context)
                    : throw new PluginSettingsException("", "TLS is not enabled. Add tls=true to the connection string, or remove this.");
            }
            catch (PluginSettingsException error)
            {
                throw new PluginSettingsException(file.Setting, error.Errors[0].Message);
            }
        }
    }
}
