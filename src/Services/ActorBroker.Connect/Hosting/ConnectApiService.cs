using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Api;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.State;
using ActorBroker.Connect.Store;
using ActorBroker.Http;
using ActorBroker.Model;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Connect.Hosting;

/// <summary>Kafka Connect's REST API for one worker. See docs/guides/connect.md.</summary>
internal abstract class ConnectApiService : IHttpService
{
    private CancellationToken lifetime;

    public virtual IEnumerable<ServiceRoute> Routes => ((ConnectRoute[])
    [
        new("GET", "", "Returns the worker's version and the cluster's id.", _ => DescribeServer()),
        .. ConnectorRoutes.All, .. LifecycleRoutes.All, .. ConnectorOffsetRoutes.All, .. PluginRoutes.All, .. LoggerRoutes.All,
        .. MonitoringRoutes.All, .. VerifyRoutes.All,
    ]).Select(route => new ServiceRoute(route.Method, route.Pattern, route.Summary, request => HandleAsync(route, request))
    {
        Query = route.Query,
        ReturnsRecords = route.ReturnsRecords,
        Body = route.HasBody ? static () => ConnectApiJson.Default.JsonElement : null,
    });

    public string? Problem => Worker.Problem;

    protected ServiceContext Context { get; private set; } = null!;

    protected ConnectWorker Worker { get; private set; } = null!;

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        (Context, lifetime) = (context, stopping);
        Worker = OpenWorker();
        return Task.CompletedTask;
    }

    public virtual Task RunAsync(CancellationToken stopping) => Task.CompletedTask;

    public Task WriteErrorAsync(HttpContext http, ServiceException problem) =>
        WriteAsync(http, new JsonObject { ["error_code"] = problem.Status, ["message"] = Describe(problem) });

    public virtual ValueTask DisposeAsync() => default;

    public static Task WriteAsync(HttpContext http, JsonNode json)
    {
        var body = Encoding.UTF8.GetBytes(ConfigRecord.Format(json));
        http.Response.ContentType = "application/json";
        http.Response.ContentLength = body.Length;
        return http.Response.Body.WriteAsync(body).AsTask();
    }

    protected abstract ConnectWorker OpenWorker();

    protected virtual string Describe(ServiceException problem) =>
        problem.Hint is null ? problem.Message : $"{problem.Message.TrimEnd('.')}. {problem.Hint}";

    private static string ResourceOf(ConnectRoute route, ServiceRequest request, JsonNode? response) => route.Pattern.Split('/') switch
    {
        [_, "connectors"] => $"connector {response?["name"]}",
        [_, "connectors", ..] => $"connector {request.Route("connector")}",
        _ => "Connect worker",
    };

    /// <summary>A route that takes a connector's name from its body, or lists connectors, checks those names itself.</summary>
    private static void Authorize(ConnectRoute route, ConnectCall call, AclOperation operation)
    {
        call.Access.Demand(operation, null);
        if (route.Pattern.StartsWith(ConnectorRoutes.Connector, StringComparison.Ordinal))
        {
            call.Access.Demand(operation, call.Name);
        }
        else if (route.Pattern.Split('/') is not ([""] or [_, "connectors" or "health" or "workers"] or [_, "connector-plugins", ..]))
        {
            call.Access.DemandWorker(operation);
        }
    }

    private JsonObject DescribeServer()
    {
        var version = typeof(ConnectApiService).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>();
        var parts = (version?.InformationalVersion ?? "unknown").Split('+');
        var commit = parts.ElementAtOrDefault(1) ?? "unknown";
        return new() { ["version"] = parts[0], ["commit"] = commit, ["kafka_cluster_id"] = Context.ClusterId };
    }

    private async Task HandleAsync(ConnectRoute route, ServiceRequest request)
    {
        var isRead = route.Method == "GET";
        var timeoutMs = Worker.Host.Options.RequestTimeoutMs;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(request.Cancellation, lifetime);
        using var deadline = Context.Time.Timeout(timeoutMs, ended.Token);
        var call = new ConnectCall(request, Worker, deadline.Token);
        Authorize(route, call, isRead ? AclOperation.DescribeConfigs : AclOperation.AlterConfigs);
        JsonNode? body;
        try
        {
            body = await route.Handle(call).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!lifetime.IsCancellationRequested)
        {
            var reason = Problem ?? "the cluster, a worker or the connector's external system is unresponsive";
            throw new ServiceException(
                500, "REQUEST_TIMED_OUT", $"Request timed out after {timeoutMs} ms (connect.request-timeout): {reason}.",
                isRead ? null : "A change may still take effect; check before you retry.");
        }

        if (!isRead && !route.Pattern.EndsWith("/validate", StringComparison.Ordinal))
        {
            var path = request.Http.Request.Path.ToUriComponent();
            HerderTrace.Changed(Worker.Logger, request.Caller.Principal, route.Method, path);
            if (!Worker.Host.IsStandalone)
            {
                request.Caller.AuditChange(ResourceOf(route, request, body), $"{route.Method} {path}");
            }
        }

        await (body is null ? Task.CompletedTask : WriteAsync(request.Http, body)).ConfigureAwait(false);
    }
}
