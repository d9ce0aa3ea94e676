using System.Text.Json.Nodes;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Plugins;
using ActorBroker.Connect.State;
using ActorBroker.Model;

namespace ActorBroker.Connect.Api;

/// <summary>The routes for health, throughput, lag and errors. Kafka has only the first.</summary>
internal static class MonitoringRoutes
{
    private const string Connector = ConnectorRoutes.Connector;
    private const int MaxConcurrentLagReads = 8;
    private const int LagTimeoutMs = 10_000;

    public static ConnectRoute[] All =>
    [
        new("GET", "/health", "Reports whether the worker can serve requests.", CheckHealthAsync),
        new("GET", "/workers", "Lists the live workers.", ListWorkersAsync),
        new("GET", $"{Connector}/metrics", "Returns a connector's throughput, error counts and lag.",
            static async call => (await MeasureAsync(call, [await call.FindAsync().ConfigureAwait(false)]).ConfigureAwait(false))[0]),
        new("GET", $"{Connector}/errors", "Returns the latest errors of a connector's tasks.", ListErrorsAsync) { ReturnsRecords = true },
        new("GET", $"{Connector}/warnings", "Returns the warnings about a connector's settings.", static async call =>
            PluginRoutes.Describe(await call.Editor.FindWarningsAsync(await call.FindAsync().ConfigureAwait(false)).ConfigureAwait(false))),
    ];

    public static async Task<JsonObject[]> MeasureAsync(ConnectCall call, List<StoredConnector> connectors)
    {
        var tasks = connectors is [] ? [] : await GatherAsync(call, WorkerCommand.Describe, null).ConfigureAwait(false);
        var byConnector = tasks.ToLookup(static task => (string?)task["connector"]);
        using var timeout = call.Worker.Host.Time.Timeout(LagTimeoutMs, call.Cancellation);
        var results = new JsonObject[connectors.Count];
        var limits = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentLagReads };
        await Parallel.ForAsync(0, connectors.Count, limits, async (index, _) =>
        {
            var connector = connectors[index];
            var partitions = call.Worker.FindPlugin(connector)?.Kind == PluginKind.Sink
                ? await SinkLag.TryReadAsync(call.Worker, connector, timeout.Token).ConfigureAwait(false)
                : [];
            results[index] = Describe(connector, byConnector[connector.Name], partitions);
        }).ConfigureAwait(false);
        return results;
    }

    private static JsonObject Describe(StoredConnector connector, IEnumerable<JsonNode> tasks, List<SinkLag> partitions)
    {
        foreach (var task in partitions is [] ? [] : tasks)
        {
            task["lag"] = partitions.Where(one => connector.Tasks.Count == 1 || one.Task == (int)task["id"]!).Sum(static one => one.Lag);
        }

        var lags = partitions.Select(static one => new JsonObject
        {
            ["topic"] = one.Partition.Topic,
            ["partition"] = one.Partition.Partition,
            ["offset"] = one.Committed,
            ["end_offset"] = one.End,
            ["lag"] = one.Lag,
            ["lag_ms"] = (long?)one.Measured?.Age?.TotalMilliseconds,
        }.WithoutNulls());
        return new JsonObject
        {
            ["principal"] = connector.Owner?.Principal, ["tasks"] = tasks.ToJsonArray(), ["partitions"] = lags.ToJsonArray(),
        }.WithoutNulls();
    }

    private static async Task<List<JsonNode>> GatherAsync(ConnectCall call, WorkerCommand command, UnitId? target) =>
    [
        .. (await call.Worker.BroadcastAsync(command, target, call.Cancellation).ConfigureAwait(false))
            .SelectMany(static reply => reply.Tasks ?? []).Select(static task => task!.DeepClone())
            .OrderBy(static task => (int)task["id"]!),
    ];

    private static async Task<JsonNode?> CheckHealthAsync(ConnectCall call)
    {
        Task read = call.ReadAsync();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (call.Worker.Problem ?? (read.IsCompletedSuccessfully ? null : "it cannot read its config topic")) is { } problem
            ? call.Respond(500, new JsonObject { ["status"] = "unhealthy", ["message"] = $"The worker is unhealthy: {problem}." })
            : new JsonObject { ["status"] = "healthy", ["message"] = "Worker has completed startup and is ready to handle requests." };
    }

    private static async Task<JsonNode?> ListWorkersAsync(ConnectCall call) =>
        (await call.Worker.BroadcastAsync(WorkerCommand.Describe, null, call.Cancellation).ConfigureAwait(false))
        .Select(static reply => new JsonObject
        {
            ["worker_id"] = reply.Worker, ["tasks"] = reply.Tasks?.Count ?? 0, ["reachable"] = reply.Tasks is not null,
        }).ToJsonArray();

    private static async Task<JsonNode?> ListErrorsAsync(ConnectCall call)
    {
        await call.FindAsync().ConfigureAwait(false);
        return (await GatherAsync(call, WorkerCommand.DescribeErrors, new(call.Name)).ConfigureAwait(false))
            .SelectMany(static task => task["errors"]!.AsArray().Reverse()).Select(static error => error!.DeepClone())
            .OrderByDescending(static error => (long)error["time_ms"]!).ToJsonArray();
    }
}
