using System.Text.Json.Nodes;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Security;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Api;

/// <summary>Builds Kafka's JSON for connectors, tasks and statuses.</summary>
internal static class ConnectorViews
{
    public static JsonObject Settings(ConnectWorker worker, IReadOnlyDictionary<string, string> settings) =>
        ConfigRecord.ToJson(new SecretSettings(worker.Catalog, settings).Masked);

    /// <summary>A connector may copy a secret into a task's assignment, under any name.</summary>
    public static JsonObject TaskSettings(ConnectWorker worker, IReadOnlyDictionary<string, string> settings)
    {
        var redactor = new SecretRedactor(new SecretSettings(worker.Catalog, settings).Secrets, new Dictionary<string, string>());
        return Settings(worker, settings.ToDictionary(
            static setting => setting.Key,
            setting => setting.Key.StartsWith(PreparedConnector.AssignmentPrefix, StringComparison.Ordinal)
                ? redactor.Redact(setting.Value)
                : setting.Value));
    }

    public static JsonObject TaskId(StoredConnector connector, int task) => new() { ["connector"] = connector.Name, ["task"] = task };

    public static JsonObject Info(ConnectWorker worker, StoredConnector connector) => new()
    {
        ["name"] = connector.Name,
        ["config"] = Settings(worker, connector.Settings),
        ["tasks"] = connector.Tasks.Select((_, task) => TaskId(connector, task)).ToJsonArray(),
        ["type"] = TypeOf(worker, connector),
    };

    public static JsonObject Status(ConnectWorker worker, StoredConnector connector, Func<UnitId, UnitStatus, bool>? isRestarting = null)
    {
        var units = worker.StatusesOf(connector).ConvertAll(one => Status(
            one.Unit, isRestarting?.Invoke(one.Unit, one.Status) == true ? one.Status with { State = UnitStatus.Restarting } : one.Status));
        return new()
        {
            ["name"] = connector.Name, ["connector"] = units[0], ["tasks"] = units[1..].ToJsonArray(), ["type"] = TypeOf(worker, connector),
        };
    }

    public static JsonObject Status(UnitId unit, UnitStatus status) => new JsonObject
    {
        ["id"] = unit.Task,
        ["state"] = status.State,
        ["worker_id"] = status.WorkerId,
        ["version"] = status.Version,
        ["trace"] = status.Trace,
    }.WithoutNulls();

    private static string TypeOf(ConnectWorker worker, StoredConnector connector) =>
        worker.FindPlugin(connector)?.Kind.ToString().ToLowerInvariant() ?? "unknown";
}
