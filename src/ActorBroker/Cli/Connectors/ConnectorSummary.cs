using System.Text.Json.Nodes;

namespace ActorBroker.Cli.Connectors;

/// <summary>A task's status and metrics. Java workers report no metrics.</summary>
internal sealed record ConnectorTaskSummary(
    int Id, string State, string? Worker, string? Trace, double? RecordsPerSecond, long? Lag, long? Errors, long? Skipped,
    long? DeadLetters, long? Restarts);

/// <summary>A connector as commands show it.</summary>
/// <param name="State">Unlike in the REST API, FAILED or DEGRADED if all or some of its tasks have failed.</param>
internal sealed record ConnectorSummary(
    string Name, string Type, string State, string? Trace, string? Principal, long? Lag, List<ConnectorTaskSummary> Tasks, JsonNode? Config)
{
    public static async Task<List<ConnectorSummary>> ListAsync(ConnectRestClient client, CancellationToken cancellation) =>
    [
        .. (await client.GetAsync<JsonObject>("connectors?expand=status&expand=info&expand=metrics", cancellation))
            .OrderBy(static entry => entry.Key, StringComparer.Ordinal).Select(static entry => Of(entry.Key, entry.Value as JsonObject)),
    ];

    public static IEnumerable<JsonObject> Items(JsonNode? list) => (list as JsonArray)?.OfType<JsonObject>() ?? [];

    private static ConnectorSummary Of(string name, JsonObject? expanded)
    {
        var (status, metrics) = (expanded?["status"], expanded?["metrics"]);
        List<ConnectorTaskSummary> tasks =
        [
            .. from task in Items(status?["tasks"])
               let counts = Items(metrics?["tasks"]).FirstOrDefault(one => (int?)one["id"] == (int?)task["id"]) ?? []
               select new ConnectorTaskSummary(
                   (int)task["id"]!, $"{task["state"]}", (string?)task["worker_id"], (string?)task["trace"],
                   (double?)counts["records_per_second"], (long?)counts["lag"], (long?)counts["errors_total"],
                   (long?)counts["skipped_total"], (long?)counts["dead_letters_total"], (long?)counts["restarts"]),
        ];
        var (type, state) = ($"{expanded?["info"]?["type"]}", (string?)status?["connector"]?["state"] ?? "UNASSIGNED");
        var failed = tasks.Count(static task => task.State == "FAILED");
        var hasProblems = tasks.Any(static task => task.Trace is not null);

        // Without partitions the lag is unknown, for example because the connector may not describe its topics.
        var lag = type != "sink" || metrics?["partitions"] is not JsonArray { Count: > 0 } ? null
            : Items(metrics["partitions"]).Sum(static partition => (long?)partition["lag"]);
        return new(
            name, type, state != "RUNNING" || (failed == 0 && !hasProblems) ? state : failed == tasks.Count ? "FAILED" : "DEGRADED",
            (string?)status?["connector"]?["trace"], (string?)metrics?["principal"], lag, tasks, expanded?["info"]?["config"]);
    }
}
