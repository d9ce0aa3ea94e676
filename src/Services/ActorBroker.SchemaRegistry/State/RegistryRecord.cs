using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>A record of the schemas topic. See docs/formats/schemas-topic.md.</summary>
/// <param name="Value">Null for a tombstone.</param>
internal sealed record RegistryRecord(RawKey Key, byte[]? Value, long Offset = -1, long TimestampMs = 0)
{
    public const string SchemaKey = "SCHEMA";
    public const string ConfigKey = "CONFIG";
    public const string ModeKey = "MODE";
    public const string ContextKey = "CONTEXT";
    public const string DeleteSubjectKey = "DELETE_SUBJECT";
    public const string ClearSubjectKey = "CLEAR_SUBJECT";
    public const string NoopKey = "NOOP";

    /// <summary>The subject of the NOOP record that stores a context's highest id.</summary>
    public const string MaxIdSubject = "__actorbroker_max_id";

    /// <summary>The start of the subject of the NOOP record that stores which schema a permanently deleted id had.</summary>
    public const string DeletedIdPrefix = "__actorbroker_deleted_id_";

    private const string DefaultTenant = "default";

    private static RegistryRecordJson Json => RegistryRecordJson.Compact;

    public static RegistryRecord Of(StoredVersion version)
    {
        var content = version.Content;
        var value = new SchemaRecordValue(
            version.Subject, version.Version, version.Id,
            version.Guid == content.ComputeGuid() ? null : version.Guid.ToByteArray(bigEndian: true),
            content.Format == SchemaFormat.Avro ? null : content.TypeName, content.References is [] ? null : content.References,
            content.Metadata, content.RuleSet, content.Text, version.Deleted);
        return Create(new(SchemaKey, version.Subject, version.Version, Magic: 1), value, Json.SchemaRecordValue);
    }

    public static RegistryRecord Of(SubjectName scope, SubjectConfig config) => Create(KeyOf(ConfigKey, scope), config, Json.SubjectConfig);

    public static RegistryRecord Of(SubjectName scope, SubjectMode mode) => Create(KeyOf(ModeKey, scope), mode, Json.SubjectMode);

    public static RegistryRecord OfDeletedSubject(SubjectName subject, int version) =>
        Create(KeyOf(DeleteSubjectKey, subject), new(subject.Full, version), Json.SchemaRecordValue);

    public static RegistryRecord OfMaxId(string context, int id) =>
        Create(KeyOf(NoopKey, new(context, MaxIdSubject)), new(Id: id), Json.SchemaRecordValue);

    public static RegistryRecord Of(DeletedId deleted) => Create(
        KeyOf(NoopKey, DeletedId.SubjectOf(deleted.Context, deleted.Id)),
        new(Id: deleted.Id, Md5: deleted.Hash.ToByteArray(bigEndian: true)), Json.SchemaRecordValue);

    /// <summary>Returns the subject of the NOOP record that stores how far a mirrored registry is imported into a context.</summary>
    public static SubjectName ImportOf(string context) => new(context, "__actorbroker_import");

    public static RegistryRecord OfImport(string context, string position) =>
        Create(KeyOf(NoopKey, ImportOf(context)), new(Schema: position), Json.SchemaRecordValue);

    public static RegistryRecord OfContext(string context)
    {
        var fields = new RegistryRecordKey(Tenant: DefaultTenant, Context: context);
        return Create(fields with { Keytype = ContextKey, Magic = 0 }, fields, Json.RegistryRecordKey);
    }

    private static RegistryRecordKey KeyOf(string type, SubjectName scope) => new(type, scope.Full is "" ? null : scope.Full, Magic: 0);

    private static RegistryRecord Create<T>(RegistryRecordKey key, T value, JsonTypeInfo<T> type) => new(
        new RawKey(key is { Subject: null, Context: null }
            ? Encoding.UTF8.GetBytes($$"""{"keytype":"{{key.Keytype}}","subject":null,"magic":0}""")
            : JsonSerializer.SerializeToUtf8Bytes(key, Json.RegistryRecordKey)),
        JsonSerializer.SerializeToUtf8Bytes(value, type));
}

/// <summary>A record's key, compared by its bytes.</summary>
internal sealed record RawKey(byte[] Bytes)
{
    public bool Equals(RawKey? other) => other is not null && Bytes.AsSpan().SequenceEqual(other.Bytes);

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(Bytes);
        return hash.ToHashCode();
    }
}

/// <param name="Seq">The offset at which Redpanda expected to write the record.</param>
internal sealed record RegistryRecordKey(
    string? Keytype = null, string? Subject = null, int? Version = null, string? Tenant = null, string? Context = null, int? Magic = null,
    long? Seq = null);

internal sealed record SchemaRecordValue(
    string? Subject = null, int? Version = null, int? Id = null, byte[]? Md5 = null, string? SchemaType = null,
    VersionReference[]? References = null, SchemaMetadata? Metadata = null, SchemaRuleSet? RuleSet = null, string? Schema = null,
    bool? Deleted = null);

[JsonSerializable(typeof(RegistryRecordKey))]
[JsonSerializable(typeof(SchemaRecordValue))]
[JsonSerializable(typeof(SubjectConfig))]
[JsonSerializable(typeof(SubjectMode))]
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
internal sealed partial class RegistryRecordJson : JsonSerializerContext
{
    public static RegistryRecordJson Compact { get; } = new(CreateOptions());

    public static JsonSerializerOptions CreateOptions() => new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        NumberHandling = JsonNumberHandling.AllowReadingFromString,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
}
