using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Options;
using ActorBroker.Cli.Services;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;

namespace ActorBroker.Cli.Registry;

/// <summary>Connects a command to a schema registry, with the property names of Confluent's clients.</summary>
internal static class RegistryConnection
{
    private const string Prefix = "schema.registry.";

    public static Option<string?> UrlOption() => new("--schema-registry", "--schema-registry-url")
    {
        Description = "The schema registry. Default: schema.registry.url in the client settings, or http://HOST:8080/registry "
            + "on the bootstrap servers.",
        HelpName = "url",
    };

    /// <summary>Runs an action, and reports the registry's errors as the command's.</summary>
    public static async Task<T> ReportErrorsAsync<T>(Func<Task<T>> action)
    {
        try
        {
            return await action();
        }
        catch (SchemaRegistryException error)
        {
            throw new CommandException(Describe(error));
        }
    }

    public static string Describe(SchemaRegistryException error) => error.StatusCode == HttpStatusCode.Unauthorized
        ? $"{error.Message} Set basic.auth.user.info=USER:PASSWORD in the client settings."
        : ViolationText.Expand(error.Message);

    /// <summary>Connects to the given registry, or else to that of the cluster.</summary>
    /// <param name="given">Registry settings that take precedence over the client settings.</param>
    public static async Task<SchemaRegistryClient> OpenAsync(
        CommandContext context, ClientSettings client, string? url, IEnumerable<KeyValuePair<string, string>> given,
        CancellationToken cancellation)
    {
        var (settings, cluster) = (Normalize(client.RegistrySettings().Concat(given)), client.Admin());
        if ((url ?? settings.GetValueOrDefault("url")) is { } chosen)
        {
            return Create(context, chosen, settings, cluster);
        }

        var guess = string.Join(',', (await ConsoleLocator.FindAsync(cluster, cancellation)).Select(static one => $"{one}/registry"));
        await using var admin = new KafkaAdmin(cluster);
        var clusterId = (await admin.DescribeClusterAsync(cancellation)).ClusterId;
        var registry = Create(context, guess, settings, cluster);
        try
        {
            // Ids from another cluster's registry would make the records unreadable.
            var identity = await registry.Http.GetAsync<JsonObject>("v1/metadata/id", cancellation);
            return $"{identity["scope"]?["clusters"]?["kafka-cluster"]}" == clusterId
                ? registry
                : throw new SchemaRegistryException($"{guess} belongs to another cluster than {cluster.BootstrapServers}.");
        }
        catch (SchemaRegistryException error)
        {
            registry.Dispose();
            throw new CommandException($"{Describe(error)} Use --schema-registry to specify the registry's URL.");
        }
    }

    /// <summary>Connects to a registry that shares no credentials with the cluster.</summary>
    public static SchemaRegistryClient OpenOther(CommandContext context, string url, string? propertiesFile)
    {
        var file = ClientPropertiesFile.Read(propertiesFile, [], new HashSet<string>());
        file.Warnings.ForEach(context.Warn);
        return Create(context, url, Normalize(file.RegistrySettings()), null);
    }

    /// <summary>Returns the access that the registry settings give to a URL, for the other services on the registry's port.</summary>
    public static ServiceAccess AccessTo(string url, ClientSettings client) =>
        TakeAccess(url, Normalize(client.RegistrySettings()), client.Admin());

    private static Dictionary<string, string> Normalize(IEnumerable<KeyValuePair<string, string>> settings) => settings
        .GroupBy(static setting => setting.Key.StartsWith(Prefix, StringComparison.Ordinal) ? setting.Key[Prefix.Length..] : setting.Key)
        .ToDictionary(static group => group.Key, static group => group.Last().Value.Trim());

    private static SchemaRegistryClient Create(
        CommandContext context, string url, Dictionary<string, string> settings, ClientOptions? cluster)
    {
        var access = TakeAccess(url, settings, cluster);
        foreach (var unknown in settings.Keys.Where(static name => name != "url" && !IsTlsSetting(name)))
        {
            context.Warn($"{unknown} is not a known schema registry setting, and is ignored.");
        }

        return new SchemaRegistryClient(new SchemaRegistryClientOptions
        {
            Url = url,
            UserName = access.UserName,
            Password = access.Password,
            Token = access.Token,
            Tls = access.Tls,
        });
    }

    private static bool IsTlsSetting(string name) => name.StartsWith("ssl.", StringComparison.Ordinal);

    /// <summary>Removes the credentials from the settings, and returns the access that they and the TLS settings give.</summary>
    private static ServiceAccess TakeAccess(string url, Dictionary<string, string> settings, ClientOptions? cluster)
    {
        var urls = RegistryHttpClient.ParseUrls(url);
        var isOnBroker = cluster is not null && urls.All(one => ServiceAccess.HostsOf(cluster).Contains(one.Host));
        var (login, token) = (Take("basic.auth.user.info")?.Split(':', 2), Take("bearer.auth.token"));
        if (login is [_])
        {
            throw CommandException.Usage("basic.auth.user.info must be USER:PASSWORD.");
        }

        // Unless the user asks, the Kafka password goes to no other host, and never crosses a network unencrypted.
        var inherits = (Take("basic.auth.credentials.source") ?? Take("bearer.auth.credentials.source"))?.ToUpperInvariant() switch
        {
            null => isOnBroker && urls.All(static one => one.UserInfo.Length == 0 && (one.IsLoopback || one.Scheme == "https")),
            "SASL_INHERIT" or "SASL_OAUTHBEARER_INHERIT" => true,
            "USER_INFO" or "URL" or "STATIC_TOKEN" => false,
            var other => throw CommandException.Usage($"the credentials source {other} is not supported. "
                + "Use USER_INFO, URL, SASL_INHERIT, STATIC_TOKEN or SASL_OAUTHBEARER_INHERIT."),
        };
        var sasl = inherits && login is null && token is null ? cluster?.Security?.Sasl : null;
        var tls = settings.Where(static setting => IsTlsSetting(setting.Key)).ToDictionary();
        return new ServiceAccess
        {
            UserName = login?[0] ?? sasl?.UserName,
            Password = login?[1] ?? sasl?.Password,
            Token = token is null ? sasl?.Token : _ => ValueTask.FromResult(token),
            Tls = tls.Count > 0 ? BindTls(tls) : isOnBroker ? cluster!.Security?.Tls : null,
        };

        string? Take(string name) => settings.Remove(name, out var value) && value.Length > 0 ? value : null;
    }

    private static ClientTls? BindTls(Dictionary<string, string> settings)
    {
        try
        {
            return ClientOptions.FromProperties([.. settings, new("security.protocol", "SSL"), new("bootstrap.servers", "unused:1")])
                .Security?.Tls;
        }
        catch (ClientPropertyException error)
        {
            throw CommandException.Usage(Prefix + error.Message);
        }
    }
}
