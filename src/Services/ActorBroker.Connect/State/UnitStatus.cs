using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.State;

/// <summary>Identifies a task, or the connector itself if <paramref name="Task"/> is null.</summary>
internal readonly record struct UnitId(string Connector, int? Task = null)
{
    private const string ConnectorPrefix = "status-connector-";
    private const string TaskPrefix = "status-task-";

    public string StatusKey => Task is null ? ConnectorPrefix + Connector : $"{TaskPrefix}{Connector}-{Task}";

    /// <summary>Gets the name under which the unit is placed on a worker.</summary>
    public string PlacementName => Task is null ? $"connector/{Connector}" : $"task/{Connector}/{Task}";

    public static UnitId FromPlacementName(string name) =>
        Parse(name, "connector/", "task/", '/') ?? throw new FormatException($"{name} is not a connector or task.");

    public static UnitId? FromStatusKey(string key) => Parse(key, ConnectorPrefix, TaskPrefix, '-');

    public override string ToString() => Task is null ? $"Connector {Connector}" : $"Task {Connector}-{Task}";

    private static UnitId? Parse(string text, string connectorPrefix, string taskPrefix, char separator)
    {
        if (text.StartsWith(connectorPrefix, StringComparison.Ordinal))
        {
            return new(text[connectorPrefix.Length..]);
        }

        var end = text.LastIndexOf(separator);
        return text.StartsWith(taskPrefix, StringComparison.Ordinal) && end >= taskPrefix.Length
            && int.TryParse(text.AsSpan(end + 1), CultureInfo.InvariantCulture, out var task)
                ? new(text[taskPrefix.Length..end], task)
                : null;
    }
}

/// <summary>The state of a connector or task, as the status topic stores it.</summary>
internal sealed record UnitStatus(string State, string WorkerId, string? Version = null, string? Trace = null)
{
    public const string Unassigned = "UNASSIGNED";
    public const string Running = "RUNNING";
    public const string Paused = "PAUSED";
    public const string Failed = "FAILED";
    public const string Restarting = "RESTARTING";
    public const string Stopped = "STOPPED";

    /// <summary>Gets the <see cref="StoredConnector.StartVersion"/> at which a task has failed permanently, or null.</summary>
    public long? HaltedAt { get; init; }

    /// <returns>Null for a tombstone or an invalid value.</returns>
    public static UnitStatus? Parse(string? value)
    {
        try
        {
            return JsonNode.Parse(value ?? "null") is { } json && (string?)json["state"] is { } state
                ? new(state, (string?)json["worker_id"] ?? "", (string?)json["version"], (string?)json["trace"])
                {
                    HaltedAt = (long?)json["halted_at"],
                }
                : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException or FormatException)
        {
            return null;
        }
    }

    /// <summary>There is no group, so the generation is 0. A Java worker that takes over then always has a newer one.</summary>
    public string Format()
    {
        var json =
            new JsonObject { ["state"] = State, ["trace"] = Trace, ["worker_id"] = WorkerId, ["generation"] = 0, ["version"] = Version };
        if (HaltedAt is { } start)
        {
            json["halted_at"] = start;
        }

        return ConfigRecord.Format(json);
    }
}
