using System.Text.Json;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Sql.Commands;

/// <summary>Calls between the SQL services of a cluster's nodes.</summary>
internal static class SqlPeers
{
    public const string ServiceName = "sql";
    public const string ClientId = "actorbroker-sql";
    public const int TimeoutMs = 5000;

    /// <summary>Creates a route that only another node, acting as itself, may call.</summary>
    public static ServiceRoute Route(string path, Func<ServiceRequest, Task> handle) =>
        new("POST", path, "Only for other nodes of the cluster.", request =>
            request.IsForwarded && request.Caller.Principal == CallerIdentity.Node.Principal
                ? handle(request)
                : throw new ServiceException(403, "CLUSTER_AUTHORIZATION_FAILED", "Only other nodes of the cluster may call this route."));

    /// <summary>Creates the route that serves <see cref="TryCallAsync"/>.</summary>
    public static ServiceRoute JsonRoute<TRequest, TResponse>(string path, Func<TRequest, Task<TResponse>> handle) =>
        Route(path, async request =>
        {
            var body = JsonSerializer.Deserialize<TRequest>(await request.ReadBodyAsync(), JsonSerializerOptions.Web)!;
            await request.Http.Response.WriteAsJsonAsync(await handle(body), JsonSerializerOptions.Web, request.Cancellation);
        });

    /// <summary>Returns the default value if the node is unavailable, or does not run the service.</summary>
    public static async Task<TResponse?> TryCallAsync<TResponse>(
        ServiceContext context, int node, string path, object body, CancellationToken cancellation)
    {
        using var timeout = context.Time.Timeout(TimeoutMs, cancellation);
        try
        {
            var call = new ServiceCall(context.Self, "POST", path, JsonSerializer.SerializeToUtf8Bytes(body, JsonSerializerOptions.Web));
            var (status, response) = await context.Services.CallAsync(ServiceName, node, call, timeout.Token);
            return status == StatusCodes.Status200OK ? JsonSerializer.Deserialize<TResponse>(response, JsonSerializerOptions.Web) : default;
        }
        catch (Exception error) when (error is ServiceException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return default;
        }
    }
}
