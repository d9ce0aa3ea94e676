using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Iceberg;
using ActorBroker.Connect.Store;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Services.Runtime.State;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Connect.Hosting;

/// <summary>Stores the Iceberg sink's table pointers, and serves the read routes of Iceberg's REST catalog API.</summary>
/// <remarks>A reader needs Read on the catalog's topic, and a connector Write too. See docs/connectors/iceberg.md.</remarks>
internal sealed class IcebergCatalogService : IHttpService
{
    public const string Name = Inventory.Iceberg;

    private const string Namespace = "/v1/namespaces/{namespace}";
    private const string Table = Namespace + "/tables/{table}";
    private const char Separator = '\u001f';
    private const int MaxRecordBytes = 8 << 20;

    private ServiceContext context = null!;
    private StateTopic<TablePointerState> topic = null!;

    public IEnumerable<ServiceRoute> Routes =>
    [
        new("GET", "/v1/config", "Returns the routes that the catalog supports.", DescribeAsync) { Query = ["warehouse"] },
        new("GET", "/v1/namespaces", "Lists the namespaces.", ListNamespacesAsync) { Query = ["parent", "pageToken", "pageSize"] },
        new("GET", Namespace, "Returns a namespace.", LoadNamespaceAsync),
        new("GET", Namespace + "/tables", "Lists the tables of a namespace.", ListTablesAsync) { Query = ["pageToken", "pageSize"] },
        new("GET", Table, "Returns a table's metadata.", LoadTableAsync) { Query = ["snapshots"] },
        ConnectService.Internal(WorkerPeers.AppendPath, body => WorkerPeers.ServeAppendAsync(topic, body)),
    ];

    public string? Problem => topic.Locate() is { Leader: < 0 } ? $"{topic.Name} has no leader" : null;

    public bool ServesWhileDormant => true;

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        this.context = context;
        var options = new StateTopicOptions(context.Options.Connect.IcebergTopic, "actorbroker-iceberg")
        {
            Replicas = context.Options.Connect.ReplicationFactor,
            ReadsMirror = true,
            MaxBatchBytes = MaxRecordBytes,
            SizeHint = "Expire the table's snapshots sooner, or use another catalog.",
            ForwardAsync = (node, batch, cancellation) => WorkerPeers.AppendAsync(context, node, batch, cancellation, Name),
        };
        topic = new(context, options, new(), TablePointerState.Edit);
        return Task.CompletedTask;
    }

    public Task RunAsync(CancellationToken stopping) => topic.RunAsync(stopping);

    public async Task<string?> FindAsync(Caller caller, string table, CancellationToken cancellation) =>
        (await ReadAsync(caller, cancellation).ConfigureAwait(false)).Tables.GetValueOrDefault(table)?.Location;

    /// <inheritdoc cref="ITablePointers.TrySwapAsync"/>
    public async Task<bool> TrySwapAsync(
        Caller caller, string table, string? expected, TablePointer pointer, CancellationToken cancellation)
    {
        caller.Demand(AclOperation.Write, AclResourceType.Topic, topic.Name);
        if (context.Dormancy.Error is { } dormant)
        {
            throw dormant;
        }

        if (topic.Locate() is null)
        {
            await topic.CreateAsync(cancellation).ConfigureAwait(false);
        }

        if (expected is null && await topic.VerifyAsync(cancellation).ConfigureAwait(false) is { } problem)
        {
            throw new ServiceException(503, "SERVICE_UNAVAILABLE", problem);
        }

        var record = TablePointerState.Encode(table, pointer, context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        while (await ReadAsync(caller, cancellation).ConfigureAwait(false) is var state
            && state.Tables.GetValueOrDefault(table)?.Location == expected)
        {
            if (await topic.TryAppendAsync(state, [record], cancellation).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }

    public Task WriteErrorAsync(HttpContext http, ServiceException problem)
    {
        var message = problem.Status == 405 ? "The catalog is read-only. Only the Iceberg sink changes its tables."
            : $"{problem.Message} {problem.Hint}";
        var error = new JsonObject { ["message"] = message.TrimEnd(), ["type"] = problem.Error, ["code"] = problem.Status };
        return ConnectApiService.WriteAsync(http, new JsonObject { ["error"] = error });
    }

    public ValueTask DisposeAsync()
    {
        topic?.Dispose();
        return default;
    }

    private static JsonArray Levels(string dotted) => [.. dotted.Split('.').Select(static level => (JsonNode)level)];

    private static Task WriteAsync(ServiceRequest request, string name, IEnumerable<JsonNode> items) =>
        ConnectApiService.WriteAsync(request.Http, new JsonObject { [name] = new JsonArray([.. items]) });

    private async Task<TablePointerState> ReadAsync(Caller caller, CancellationToken cancellation)
    {
        caller.Demand(AclOperation.Read, AclResourceType.Topic, topic.Name);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, context.Stopping);
        using var timeout = context.Time.Timeout(context.Options.Connect.RequestTimeoutMs, ended.Token);
        try
        {
            return await topic.ReadAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ServiceException(503, "SERVICE_UNAVAILABLE", $"Failed to read {topic.Name} in time.", "Check that it has a leader.");
        }
    }

    /// <summary>Returns the names below a namespace, relative to it. A namespace exists while it has a table.</summary>
    private async Task<List<string>> ListAsync(ServiceRequest request, string parent)
    {
        var prefix = parent == "" ? "" : parent.Replace(Separator, '.') + ".";
        var state = await ReadAsync(request.Caller, request.Cancellation).ConfigureAwait(false);
        List<string> names =
            [.. from name in state.Tables.Keys where name.StartsWith(prefix, StringComparison.Ordinal) select name[prefix.Length..]];
        return names.Count > 0 || prefix == ""
            ? names
            : throw new ServiceException(404, "NoSuchNamespaceException", $"Namespace does not exist: {prefix[..^1]}");
    }

    private Task DescribeAsync(ServiceRequest request)
    {
        request.Caller.Demand(AclOperation.Read, AclResourceType.Topic, topic.Name);

        // Without HEAD among these, clients check for a table by loading it.
        var endpoints = Routes.Where(static route => route.Pattern.StartsWith("/v1/namespaces", StringComparison.Ordinal))
            .Select(static route => (JsonNode)$"{route.Method} /v1/{{prefix}}{route.Pattern[3..]}");
        return ConnectApiService.WriteAsync(request.Http, new JsonObject
        {
            ["defaults"] = new JsonObject(), ["overrides"] = new JsonObject(), ["endpoints"] = new JsonArray([.. endpoints]),
        });
    }

    private async Task ListNamespacesAsync(ServiceRequest request)
    {
        var parent = request.Http.Request.Query["parent"].ToString().Replace(Separator, '.');
        var children = (await ListAsync(request, parent).ConfigureAwait(false)).Select(static name => name.Split('.'))
            .Where(static levels => levels.Length > 1).Select(levels => $"{parent}.{levels[0]}".TrimStart('.')).Distinct();
        await WriteAsync(request, "namespaces", children.Select(Levels)).ConfigureAwait(false);
    }

    private async Task LoadNamespaceAsync(ServiceRequest request)
    {
        var name = request.Route("namespace").Replace(Separator, '.');
        await ListAsync(request, name).ConfigureAwait(false);
        await ConnectApiService.WriteAsync(request.Http, new JsonObject { ["namespace"] = Levels(name), ["properties"] = new JsonObject() })
            .ConfigureAwait(false);
    }

    private async Task ListTablesAsync(ServiceRequest request)
    {
        var name = request.Route("namespace").Replace(Separator, '.');
        var tables =
            (await ListAsync(request, name).ConfigureAwait(false)).Where(static table => !table.Contains('.', StringComparison.Ordinal));
        await WriteAsync(request, "identifiers", tables.Select(table => new JsonObject { ["namespace"] = Levels(name), ["name"] = table }))
            .ConfigureAwait(false);
    }

    private async Task LoadTableAsync(ServiceRequest request)
    {
        var name = $"{request.Route("namespace").Replace(Separator, '.')}.{request.Route("table")}";
        var pointer = (await ReadAsync(request.Caller, request.Cancellation).ConfigureAwait(false)).Tables.GetValueOrDefault(name)
            ?? throw new ServiceException(404, "NoSuchTableException", $"Table does not exist: {name}");
        var (body, cancellation) = (request.Http.Response.Body, request.Cancellation);
        var start = $$"""{"metadata-location":{{JsonValue.Create(pointer.Location).ToJsonString()}},"config":{},"metadata":""";
        request.Http.Response.ContentType = "application/json";
        await body.WriteAsync(Encoding.UTF8.GetBytes(start), cancellation).ConfigureAwait(false);
        using var metadata = pointer.OpenMetadata();
        await metadata.CopyToAsync(body, cancellation).ConfigureAwait(false);
        await body.WriteAsync("}"u8.ToArray(), cancellation).ConfigureAwait(false);
    }
}
