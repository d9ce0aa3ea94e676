using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.State;

/// <summary>The result of replaying the config topic. It is immutable and does no I/O.</summary>
internal sealed record ConfigState : ITopicState<ConfigState>
{
    private static readonly string[] Prefixes =
    [
        ConfigRecord.ConnectorPrefix, ConfigRecord.TaskPrefix, ConfigRecord.CommitPrefix, ConfigRecord.TargetPrefix,
        ConfigRecord.RestartPrefix, ConfigRecord.FencingPrefix, ConfigRecord.LoggerPrefix, ConfigRecord.LeasePrefix,
    ];

    public LogTerm Term { get; init; }

    /// <summary>Gets the offset of the next record.</summary>
    public long Position { get; init; }

    /// <summary>Gets the offset of the latest record of a Java worker, or -1.</summary>
    public long ForeignOffset { get; private init; } = -1;

    /// <summary>Gets the offset of the latest invalid record, or -1.</summary>
    public long SkippedOffset { get; private init; } = -1;

    public ImmutableDictionary<string, (string Level, long Offset)> Loggers { get; private init; } = [];

    /// <summary>Gets the holder of each task's lease, even if the task has been removed since.</summary>
    public ImmutableDictionary<UnitId, LeaseClaim> Leases { get; private init; } = [];

    /// <summary>Gets the records with settings that compaction keeps, by connector and key. A deleted connector can have some.</summary>
    public ImmutableDictionary<string, ImmutableDictionary<string, RecordProtection>> Protections { get; private init; } = [];

    public IEnumerable<StoredConnector> Connectors => Entries.Values.Where(static entry => entry.Version >= 0);

    /// <summary>Includes names without settings, because a connector's other records can precede them.</summary>
    private ImmutableSortedDictionary<string, StoredConnector> Entries { get; init; } =
        ImmutableSortedDictionary.Create<string, StoredConnector>(StringComparer.Ordinal);

    public StoredConnector? Find(string name) => Entries.GetValueOrDefault(name) is { Version: >= 0 } found ? found : null;

    /// <summary>Returns the target state that a new connector would inherit from a creation that a Java worker did not finish.</summary>
    public TargetState TargetOf(string name) => Entry(name).Target;

    public ConfigState Restart(LogTerm term) => new() { Term = term };

    public ConfigState Apply(ConfigRecord record, long offset)
    {
        var next = this with { Position = offset + 1, ForeignOffset = record.IsForeign ? offset : ForeignOffset };
        try
        {
            return Array.Find(Prefixes, known => record.Key.StartsWith(known, StringComparison.Ordinal)) is { } prefix
                ? next.Apply(prefix, record.Key[prefix.Length..], record, offset).Track(record)
                : next;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException or FormatException
            or ArgumentException or OverflowException)
        {
            return next with { SkippedOffset = offset };
        }
    }

    private static Dictionary<string, string> SettingsOf(JsonElement value) => value.GetProperty("properties").EnumerateObject()
        .Where(static member => member.Value.ValueKind != JsonValueKind.Null)
        .ToDictionary(static member => member.Name, static member => member.Value.GetString()!);

    private static StoredConnector Commit(StoredConnector connector, int count, long version)
    {
        var ids = Enumerable.Range(0, count);
        var isComplete = ids.All(connector.UncommittedTasks.ContainsKey);
        return connector with
        {
            Tasks = isComplete ? [.. ids.Select(id => connector.UncommittedTasks[id])] : [],
            TasksVersion = isComplete ? version : -1,
            FencingVersion = -1,
            UncommittedTasks = [],
        };
    }

    private static StoredConnector Restart(StoredConnector connector, JsonElement value, long offset) => connector with
    {
        Restarts = connector.Restarts.With(offset, IsSet(value, "only-failed")),
        TaskRestarts = IsSet(value, "include-tasks")
            ? connector.TaskRestarts.With(offset, IsSet(value, "only-failed"))
            : connector.TaskRestarts,
    };

    private static bool IsSet(JsonElement value, string name) => value.TryGetProperty(name, out var flag) && flag.GetBoolean();

    private ConfigState Apply(string prefix, string name, ConfigRecord record, long offset)
    {
        if (prefix is ConfigRecord.TaskPrefix or ConfigRecord.LeasePrefix)
        {
            var hyphen = name.LastIndexOf('-');
            var (connector, task) = (name[..hyphen], int.Parse(name.AsSpan(hyphen + 1), CultureInfo.InvariantCulture));
            return prefix == ConfigRecord.TaskPrefix
                ? ApplyTask(Entry(connector), task, record.Value)
                : ApplyLease(new(connector, task), record.Value);
        }

        var entry = Entry(name);
        if (record.Value is null)
        {
            return prefix switch
            {
                ConfigRecord.ConnectorPrefix when entry.ProducerCount == 0 => this with { Entries = Entries.Remove(name) },
                ConfigRecord.ConnectorPrefix => With(new(name) { ProducerCount = entry.ProducerCount }),
                ConfigRecord.TargetPrefix when Entries.ContainsKey(name) => With(entry with { Target = TargetState.Started }),
                _ => this,
            };
        }

        var value = JsonElement.Parse(record.Value);
        switch (prefix)
        {
            case ConfigRecord.ConnectorPrefix:
                return With(entry with
                {
                    Settings = SettingsOf(value),
                    Version = offset,
                    Owner = record.Owner,
                    DecryptionError = record.Protection.Error,
                });
            case ConfigRecord.CommitPrefix:
                return With(Commit(entry, value.GetProperty("tasks").GetInt32(), record.IsForeign ? -1 : offset));
            case ConfigRecord.TargetPrefix:
                var state = value.TryGetProperty("state.v2", out var newer) ? newer.GetString() : null;
                state ??= value.GetProperty("state").GetString();
                return With(entry with { Target = Enum.Parse<TargetState>(state!, ignoreCase: true), TargetVersion = offset });
            case ConfigRecord.RestartPrefix:
                return With(Restart(entry, value, offset));
            case ConfigRecord.FencingPrefix:
                return With(entry with { ProducerCount = value.GetProperty("task-count").GetUInt16(), FencingVersion = offset });
            default:
                return this with { Loggers = Loggers.SetItem(name, (value.GetProperty("level").ToString(), offset)) };
        }
    }

    private ConfigState ApplyLease(UnitId task, string? value) => this with
    {
        Leases = value is not null && JsonElement.Parse(value) is var claim
            ? Leases.SetItem(task, new(claim.GetProperty("node").GetInt32(), $"{claim.GetProperty("token")}", IsSet(claim, "takeover")))
            : Leases.Remove(task),
    };

    private ConfigState ApplyTask(StoredConnector entry, int id, string? value)
    {
        if (value is null)
        {
            return With(entry with { TaskRecords = entry.TaskRecords.Remove(id) });
        }

        var settings = SettingsOf(JsonElement.Parse(value));
        return With(entry with
        {
            UncommittedTasks = entry.UncommittedTasks.SetItem(id, settings),
            TaskRecords = entry.TaskRecords.SetItem(id, settings),
        });
    }

    private ConfigState Track(ConfigRecord record)
    {
        if (!record.HasSettings)
        {
            return this;
        }

        var name = record.Key.StartsWith(ConfigRecord.TaskPrefix, StringComparison.Ordinal)
            ? record.Key[ConfigRecord.TaskPrefix.Length..record.Key.LastIndexOf('-')]
            : record.Key[ConfigRecord.ConnectorPrefix.Length..];
        var records = Protections.GetValueOrDefault(name, []);
        records = record.Value is null ? records.Remove(record.Key) : records.SetItem(record.Key, record.Protection);
        return this with { Protections = records.IsEmpty ? Protections.Remove(name) : Protections.SetItem(name, records) };
    }

    private StoredConnector Entry(string name) => Entries.GetValueOrDefault(name) ?? new(name);

    private ConfigState With(StoredConnector connector) => this with { Entries = Entries.SetItem(connector.Name, connector) };
}
