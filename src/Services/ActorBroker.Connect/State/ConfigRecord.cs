using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Model.Access;
using ActorBroker.Records;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.State;

/// <summary>The user for whom a connector runs, and the address for which that user's ACLs are evaluated.</summary>
internal sealed record ConnectorOwner(string Principal, string Address)
{
    /// <summary>Gets the groups that the user had when saving the connector.</summary>
    public PrincipalGroups Groups { get; init; } = PrincipalGroups.None;
}

internal enum TargetState
{
    Started,
    Paused,
    Stopped,
}

/// <summary>A record of the config topic, in Kafka's format. See docs/formats/connect-topics.md.</summary>
/// <param name="Value">JSON, or null for a tombstone.</param>
internal sealed record ConfigRecord(string Key, string? Value)
{
    public const string ConnectorPrefix = "connector-";
    public const string TaskPrefix = "task-";
    public const string CommitPrefix = "commit-";
    public const string TargetPrefix = "target-state-";
    public const string RestartPrefix = "restart-connector-";
    public const string FencingPrefix = "tasks-fencing-";
    public const string LoggerPrefix = "logger-cluster-";
    public const string LeasePrefix = "lease-";

    private const string WriteHeader = "actorbroker.write";
    private const string PrincipalHeader = "actorbroker.principal";
    private const string AddressHeader = "actorbroker.address";
    private const string GroupsHeader = "actorbroker.groups";

    private static readonly JsonSerializerOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public ConnectorOwner? Owner { get; init; }

    /// <summary>Gets whether another implementation of Connect wrote the record.</summary>
    public bool IsForeign { get; init; }

    public RecordProtection Protection { get; init; }

    public bool HasSettings =>
        Key.StartsWith(ConnectorPrefix, StringComparison.Ordinal) || Key.StartsWith(TaskPrefix, StringComparison.Ordinal);

    public static string Format(JsonNode json) => json.ToJsonString(Unescaped);

    public static JsonObject ToJson(IEnumerable<KeyValuePair<string, string>> settings) =>
        new(settings.Select(static setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value)));

    public static ConfigRecord Connector(string name, IReadOnlyDictionary<string, string> settings, ConnectorOwner? owner) =>
        Create(ConnectorPrefix + name, new() { ["properties"] = ToJson(settings) }) with { Owner = owner };

    public static ConfigRecord[] Deletion(string name) => [new(ConnectorPrefix + name, null), new(TargetPrefix + name, null)];

    public static ConfigRecord[] Tasks(string name, IReadOnlyList<IReadOnlyDictionary<string, string>> tasks) =>
    [
        .. tasks.Select((task, id) => Create($"{TaskPrefix}{name}-{id}", new() { ["properties"] = ToJson(task) })),
        Create(CommitPrefix + name, new() { ["tasks"] = tasks.Count }),
    ];

    public static ConfigRecord Target(string name, TargetState state) => Create(TargetPrefix + name, new()
    {
        ["state"] = state == TargetState.Started ? "STARTED" : "PAUSED",
        ["state.v2"] = state.ToString().ToUpperInvariant(),
    });

    public static ConfigRecord Restart(string name, bool includeTasks, bool onlyFailed) =>
        Create(RestartPrefix + name, new() { ["include-tasks"] = includeTasks, ["only-failed"] = onlyFailed });

    public static ConfigRecord Fencing(string name, int tasks) => Create(FencingPrefix + name, new() { ["task-count"] = tasks });

    public static ConfigRecord Logger(string name, string level) => Create(LoggerPrefix + name, new() { ["level"] = level });

    /// <param name="claim">Null to release the lease.</param>
    public static ConfigRecord Lease(UnitId task, LeaseClaim? claim) => new(
        $"{LeasePrefix}{task.Connector}-{task.Task}",
        claim is null ? null : Format(new JsonObject { ["node"] = claim.Node, ["token"] = claim.Token, ["takeover"] = claim.IsTakeover }));

    public static ConfigRecord Decode(StateRecord record)
    {
        var owner = Header(PrincipalHeader) is { } principal
            ? new ConnectorOwner(principal, Header(AddressHeader) ?? "") { Groups = PrincipalGroups.Parse(Header(GroupsHeader)) }
            : null;
        return new(Text(record.Key) ?? "", Text(record.Value)) { Owner = owner, IsForeign = Header(WriteHeader) is null };

        string? Header(string name) => Text(Array.Find(record.Headers, header => header.Key == name).Value?.ToArray());
        static string? Text(byte[]? bytes) => bytes is null ? null : Encoding.UTF8.GetString(bytes);
    }

    public StateRecord Encode(Guid writeId, long timestampMs)
    {
        (string Key, string Value)[] owner = Owner is null ? [] : [(PrincipalHeader, Owner.Principal), (AddressHeader, Owner.Address)];
        (string Key, string Value)[] groups = Owner is { Groups.IsEmpty: false } ? [(GroupsHeader, Owner.Groups.Text)] : [];
        var headers = owner.Concat(groups).Prepend((Key: WriteHeader, Value: writeId.ToString("N")))
            .Select(static header => new RecordHeader(header.Key, Encoding.UTF8.GetBytes(header.Value)));
        return new(Encoding.UTF8.GetBytes(Key), Value is null ? null : Encoding.UTF8.GetBytes(Value), timestampMs, [.. headers]);
    }

    private static ConfigRecord Create(string key, JsonObject value) => new(key, Format(value));
}
