using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Options;
using ActorBroker.Cli.Queues;
using ActorBroker.Cli.Registry;
using ActorBroker.Cli.Services;
using ActorBroker.Cli.Sql;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Declarations;

/// <summary>The cluster of one <c>apply</c> or <c>export</c>. A service is contacted only when it is first needed.</summary>
internal sealed class DeclarationTarget : IAsyncDisposable
{
    private const string UrlName = "--http-url";

    private readonly CommandContext context;
    private readonly ClientSettings settings;
    private readonly string? url;
    private readonly CancellationToken cancellation;
    private string? clusterId;
    private SchemaRegistryClient? registry;
    private ConnectRestClient? connect;
    private ManagementClient? management;
    private SqlRestClient? sql;

    private DeclarationTarget(CommandContext context, ClientSettings settings, string? url, CancellationToken cancellation)
    {
        (this.context, this.settings, this.url, this.cancellation) = (context, settings, url?.TrimEnd('/'), cancellation);
        Options = settings.Admin();
        Admin = new KafkaAdmin(Options);
    }

    public ClientOptions Options { get; }

    public KafkaAdmin Admin { get; }

    /// <summary>Gets the services and their topics; null if the caller lacks DescribeConfigs on the cluster.</summary>
    public Inventory? Services { get; private set; }

    /// <summary>Gets the caller's user name; null unless it authenticates with a name and a password.</summary>
    public string? Caller => Options.Security?.Sasl is { IsDelegationToken: false } sasl ? sasl.UserName : null;

    public static Option<string?> UrlOption() => CommonOptions.Text(
        UrlName, "url", "The console's port, for schemas, connectors, queues and SQL. Default: http://HOST:8080 on the bootstrap servers.");

    public static async Task<DeclarationTarget> OpenAsync(
        CommandContext context, ClientSettings settings, string? url, CancellationToken cancellation)
    {
        if (url is not null && !(Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", Query: "" }))
        {
            throw CommandException.Usage($"{UrlName}: expected a URL such as http://localhost:8080.");
        }

        var target = new DeclarationTarget(context, settings, url, cancellation);
        try
        {
            target.clusterId = (await target.Admin.DescribeClusterAsync(cancellation)).ClusterId;
            target.Services = await InventoryReader.TryReadAsync(target.Admin, cancellation);
            return target;
        }
        catch
        {
            await target.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns false only if a service is known to have stored nothing.</summary>
    public async Task<bool> MayHaveStateAsync(string service) =>
        Services?.Objects.FirstOrDefault(one => one.Name == service)?.StateTopics().FirstOrDefault() is not { } topic
        || (await Admin.DescribeTopicsAsync([topic], cancellation))[0].Error != ErrorCode.UnknownTopicOrPartition;

    /// <summary>Returns all ACLs, or null if the cluster has no authorizer.</summary>
    public async Task<IReadOnlyList<AclBinding>?> ListAclsAsync()
    {
        try
        {
            return await Admin.Acls.DescribeAsync(new AclFilter(), cancellation);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.SecurityDisabled)
        {
            return null;
        }
    }

    public Task<SchemaRegistryClient> OpenRegistryAsync() => NameOptionAsync(async () =>
    {
        registry ??= await RegistryConnection.OpenAsync(context, settings, url is null ? null : $"{url}/registry", [], cancellation);
        var identity = await registry.Http.GetAsync<JsonObject>("v1/metadata/id", cancellation);
        RequireSameCluster(identity["scope"]?["clusters"]?["kafka-cluster"], "the schema registry");
        return registry;
    });

    public Task<ConnectRestClient> OpenConnectAsync() => NameOptionAsync(async () =>
    {
        connect ??= url is null
            ? await ConnectRestClient.OpenAsync(null, Options, cancellation)
            : new ConnectRestClient(new Uri($"{url}/connect"), RegistryConnection.AccessTo(url, settings));
        RequireSameCluster((await connect.GetAsync<JsonObject>("", cancellation))["kafka_cluster_id"], "Connect");
        return connect;
    });

    public Task<ManagementClient> OpenQueuesAsync() => NameOptionAsync(async () =>
    {
        management ??= url is null
            ? await ManagementClient.OpenAsync(null, Options, cancellation)
            : new ManagementClient(new Uri($"{url}/rabbitmq"), Options, RegistryConnection.AccessTo(url, settings));
        RequireSameCluster((await management.GetAsync<JsonObject>("cluster-name", cancellation))["name"], "the console");
        return management;
    });

    public Task<SqlRestClient> OpenSqlAsync() => NameOptionAsync(async () =>
    {
        sql?.Dispose();
        if (url is null)
        {
            (sql, var reason) = await SqlRestClient.DiscoverAsync(Options, clusterId, cancellation);
            return sql ?? throw new CommandException($"{reason} Use {UrlName} to specify the console's URL.");
        }

        sql = new SqlRestClient(new Uri($"{url}/sql"), Options, access: RegistryConnection.AccessTo(url, settings));
        return await sql.CheckAsync(clusterId, cancellation) is { } problem ? throw new CommandException(problem) : sql;
    });

    /// <summary>Returns the whole inventory, which includes connectors and queries.</summary>
    public async Task<Inventory> ReadInventoryAsync()
    {
        var reason = "";
        foreach (var candidate in url is null ? await ConsoleLocator.FindAsync(Options, cancellation) : [url])
        {
            var address = new Uri($"{candidate}/api/v1");
            using var http = new ServiceHttpClient(
                address, url is null ? ServiceAccess.Inherit(address, Options) : RegistryConnection.AccessTo(url, settings));
            try
            {
                RequireSameCluster(JsonNode.Parse(await GetAsync("session"))?["clusterId"], "the console");
                return InventoryEntry.Parse(await GetAsync("inventory"));
            }
            catch (Exception error) when (error is HttpRequestException or JsonException or InvalidOperationException or CommandException
                or OperationCanceledException { InnerException: TimeoutException })
            {
                reason = $"{http.Url}: {error.GetBaseException().Message.TrimEnd('.')}";
            }

            async Task<string> GetAsync(string path)
            {
                using var response =
                    await http.SendAsync(HttpMethod.Get, path, null, HttpCompletionOption.ResponseContentRead, cancellation);
                return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellation);
            }
        }

        throw new CommandException($"failed to find out which topics connectors and queries use, from {reason}. Check {UrlName}.");
    }

    public ValueTask DisposeAsync()
    {
        registry?.Dispose();
        connect?.Dispose();
        management?.Dispose();
        sql?.Dispose();
        return Admin.DisposeAsync();
    }

    /// <summary>The services' clients name the URL options of other commands in their errors.</summary>
    private static async Task<T> NameOptionAsync<T>(Func<Task<T>> open)
    {
        try
        {
            return await RegistryConnection.ReportErrorsAsync(open);
        }
        catch (CommandException error)
        {
            throw new CommandException(error.Message.Replace("--schema-registry", UrlName).Replace("--connect-url", UrlName)
                .Replace(ManagementClient.UrlOption, UrlName).Replace("--sql-url", UrlName).Replace("the API's URL", "the console's URL")
                .Replace("On a console port, the URL ends with /rabbitmq.", $"Check that {UrlName} has no path.")
                .Replace("On a console port, the URL ends with /sql.", $"Check that SQL is enabled, and that {UrlName} has no path.")
                .Replace("the registry's URL", "the console's URL").Replace("the worker's URL", "the console's URL")
                .Replace("On a console port, the URL ends with /connect.",
                    $"Check that Connect is enabled, and that {UrlName} has no path.")
                .Replace("Check the URL; on an ActorBroker console port, it ends with /registry.",
                    $"Check that the registry is enabled, and that {UrlName} has no path."));
        }
    }

    private void RequireSameCluster(JsonNode? id, string service)
    {
        if ($"{id}" != clusterId)
        {
            throw new CommandException($"{service} belongs to another cluster than {Options.BootstrapServers}. Check {UrlName}.");
        }
    }
}
