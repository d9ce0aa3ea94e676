using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Catalog;

/// <summary>A topic's layout. A replication factor of -1 is the broker's default.</summary>
internal sealed record SqlTopicSpec(string Name, int Partitions, short Replicas, IReadOnlyDictionary<string, string> Config);

internal sealed record SqlPersistentQuery(string Id, string Text, SqlQueryPlan Plan)
{
    [JsonIgnore]
    public bool IsPaused { get; init; }

    /// <summary>Gets a value indicating whether it comes from INSERT INTO, and so does not belong to its target.</summary>
    public bool IsInsert { get; init; }
}

/// <summary>A validated change to the catalogue. Replaying it involves no planning.</summary>
internal sealed record SqlCommand(string Id, string Message)
{
    private const int CurrentVersion = 1;

    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        IgnoreReadOnlyProperties = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter(allowIntegerValues: false), new SqlStoredTypeConverter() },
    };

    public int Version { get; init; } = CurrentVersion;

    /// <summary>Gets the stream or table to create or replace.</summary>
    public SqlSource? Source { get; init; }

    public string? DroppedSource { get; init; }

    /// <summary>Gets the query to start. It replaces a query with the same id.</summary>
    public SqlPersistentQuery? Query { get; init; }

    public IReadOnlyList<string> Terminated { get; init; } = [];

    public IReadOnlyList<string> Paused { get; init; } = [];

    public IReadOnlyList<string> Resumed { get; init; } = [];

    /// <summary>Gets the type to create, or to drop if <see cref="Type"/> is null.</summary>
    public string? TypeName { get; init; }

    public SqlType? Type { get; init; }

    public SqlTopicSpec? TopicToCreate { get; init; }

    public string? TopicToDelete { get; init; }

    /// <summary>Gets the schemas to register before the command is written.</summary>
    [JsonIgnore]
    public IReadOnlyList<SqlRecordPart> SchemasToRegister { get; init; } = [];

    [JsonIgnore]
    public bool IsEmpty =>
        this is { Source: null, DroppedSource: null, Query: null, TypeName: null, Terminated: [], Paused: [], Resumed: [] };

    /// <exception cref="FormatException">The command is damaged or was written by a newer release.</exception>
    public static SqlCommand FromJson(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var version = document.RootElement.GetProperty("version").GetInt32();
            return version == CurrentVersion
                ? document.Deserialize<SqlCommand>(Json)!
                : throw new FormatException($"The command has version {version}, but this node reads {CurrentVersion}. Upgrade the node.");
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new FormatException($"The command is damaged: {error.Message}", error);
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, Json);
}
