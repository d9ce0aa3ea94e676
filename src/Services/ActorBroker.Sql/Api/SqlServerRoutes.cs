using System.Reflection;
using ActorBroker.Client;
using ActorBroker.Sql.Commands;

namespace ActorBroker.Sql.Api;

/// <summary>The routes that report on the server and its commands, or end queries. Each returns its response body.</summary>
internal static class SqlServerRoutes
{
    /// <summary>Clients choose features by this version, so it is that of the ksqlDB API, not ActorBroker's.</summary>
    private const string ApiVersion = "0.29.0";

    private static readonly string? ProductVersion =
        typeof(SqlServerRoutes).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0];

    public static object Info(SqlApiSession session) => new
    {
        KsqlServerInfo = new
        {
            version = ApiVersion,
            kafkaClusterId = session.Server.Context.ClusterId,
            ksqlServiceId = session.Server.Options.ServiceId,
            serverStatus = session.Server.Problem is null ? "RUNNING" : "DEGRADED",
        },
    };

    public static object Metadata(SqlApiSession session) =>
        new { version = ApiVersion, clusterId = ClusterId(session), actorBrokerVersion = ProductVersion };

    public static object ClusterId(SqlApiSession session)
    {
        var clusters = new Dictionary<string, string>
        {
            ["kafka-cluster"] = session.Server.Context.ClusterId, ["ksql-cluster"] = session.Server.Options.ServiceId,
        };
        return new { id = "", scope = new { path = Array.Empty<string>(), clusters } };
    }

    public static object ClusterStatus(SqlApiSession session)
    {
        session.Caller.Demand(AclOperation.Describe, AclResourceType.Cluster);
        var node = session.Server.Context.Node;
        var nowMs = session.Server.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return new
        {
            clusterStatus = node.LiveWorkers.ToDictionary(
                static id => $"node-{id}", id => new { hostAlive = node.IsLive(id), lastStatusUpdateMs = nowMs }),
        };
    }

    public static object IsValidProperty(SqlApiSession session) => session.Request.Route("name") is var name && SqlProperties.IsKnown(name)
        ? true
        : throw SqlApiErrors.BadRequest($"A query cannot set the property '{name}'.");

    public static async Task<object> HealthAsync(SqlApiSession session)
    {
        var server = session.Server;
        var checks = await Task.WhenAll(
            SucceedsAsync(server.CatchUpAsync(null, session.Cancellation)),
            SucceedsAsync(session.Caller.Admin.DescribeClusterAsync(session.Cancellation)));
        var (metastore, kafka) = (new { isHealthy = checks[0] }, new { isHealthy = checks[1] });

        var queries = new { isHealthy = server.FailingQueries == 0, failing = server.FailingQueries };
        var findings = server.Context.Health.Read(server.Context.Name);
        var commandRunner = new { isHealthy = findings.All(static finding => finding.Check != HealthBoard.StateCheck) };
        var canServe = metastore.isHealthy && kafka.isHealthy && commandRunner.isHealthy;

        // A query can fail on every node, so it must not change the status, which takes a node out of a load balancer.
        session.Request.Http.Response.StatusCode = canServe ? 200 : 503;
        return new { isHealthy = canServe && queries.isHealthy, details = new { metastore, kafka, commandRunner, queries } };
    }

    public static async Task<object> ListCommandsAsync(SqlApiSession session)
    {
        await session.Server.CatchUpAsync(null, session.Cancellation);
        var ids = session.Server.ListCommands(session.Caller).Select(static command => command.CommandId).Distinct();
        return new { commandStatuses = ids.ToDictionary(static id => id, static _ => SqlEntity.Success) };
    }

    public static async Task<object> CommandStatusAsync(SqlApiSession session)
    {
        var request = session.Request;
        var (type, action) = (request.Route("type").ToLowerInvariant(), request.Route("action").ToLowerInvariant());
        var id = $"{type}/{request.Route("name").Trim('`')}/{action}";
        await session.Server.CatchUpAsync(null, session.Cancellation);
        return SqlEntity.StatusOf(session.Server.ListCommands(session.Caller).LastOrDefault(command => command.CommandId == id)
            ?? throw new ServiceException(404, "NOT_FOUND", $"The command {id} does not exist. GET /status lists the commands."));
    }

    public static async Task<object> CompletionsAsync(SqlApiSession session)
    {
        await session.Server.CatchUpAsync(null, session.Cancellation);
        return await new SqlListings(session).CompletionsAsync();
    }

    public static async Task<object> CloseQueryAsync(SqlApiSession session)
    {
        var id = (await session.Request.ReadJsonAsync(SqlRequestJson.Default.SqlCloseQueryBody)).QueryId
            ?? throw SqlApiErrors.BadRequest("The body has no queryId.");
        return await session.Server.CloseQueryAsync(session.Caller, id, session.Cancellation)
            ? new { }
            : throw SqlApiErrors.BadRequest($"No open query has the id {id}. SHOW QUERIES lists the queries.");
    }

    public static async Task<object> TerminateAsync(SqlApiSession session)
    {
        var body = await session.Request.ReadJsonAsync(SqlRequestJson.Default.SqlTerminateBody);
        await session.Server.TerminateClusterAsync(session.Caller, [.. body.DeleteTopicList?.OfType<string>() ?? []], session.Cancellation);
        var result = new SqlCommandResult("terminate/CLUSTER/execute", "All queries were terminated.", -1, null);
        return new[] { SqlEntity.Of(result).ToJson("TERMINATE CLUSTER;") };
    }

    private static async Task<bool> SucceedsAsync(Task check)
    {
        await check.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return check.IsCompletedSuccessfully;
    }
}
