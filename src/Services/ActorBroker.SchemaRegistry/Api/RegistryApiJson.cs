using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Api;

internal sealed record RegistryEntry(
    string? Subject, int Version, int? Id, Guid Guid, string SchemaType, VersionReference[]? References, SchemaMetadata? Metadata,
    SchemaRuleSet? RuleSet, string Schema, long Ts, bool Deleted, EntityTags[]? SchemaTags = null, string[]? Aliases = null,
    int? MaxId = null)
{
    public static RegistryEntry Of(StoredVersion version) => new(
        version.Subject, version.Version, version.Id, version.Guid, version.Content.TypeName,
        version.Content.References is [] ? null : version.Content.References, version.Content.Metadata, version.Content.RuleSet,
        version.Content.Text, version.TimestampMs, version.Deleted);
}

internal sealed record SubjectAndVersion(string Subject, int Version);

internal sealed record ContextAndId(string Context, int Id);

internal sealed record CompatibilityVerdict([property: JsonPropertyName("is_compatible")] bool IsCompatible, List<string>? Messages);

internal sealed record RegistryErrorBody([property: JsonPropertyName("error_code")] int ErrorCode, string Message);

internal sealed record RegistryIdentity(RegistryScope Scope);

internal sealed record RegistryScope(string[] Path, Dictionary<string, string> Clusters);

internal sealed record RegistryRelease(string Version, string CommitId);

[JsonSerializable(typeof(SchemaSubmission))]
[JsonSerializable(typeof(SubjectConfig))]
[JsonSerializable(typeof(SubjectMode))]
[JsonSerializable(typeof(RegistryEntry[]))]
[JsonSerializable(typeof(SubjectAndVersion[]))]
[JsonSerializable(typeof(ContextAndId[]))]
[JsonSerializable(typeof(CompatibilityVerdict))]
[JsonSerializable(typeof(RegistryErrorBody))]
[JsonSerializable(typeof(RegistryIdentity))]
[JsonSerializable(typeof(RegistryRelease))]
[JsonSerializable(typeof(Dictionary<string, int>))]
[JsonSerializable(typeof(int[]))]
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
internal sealed partial class RegistryApiJson : JsonSerializerContext
{
    public static RegistryApiJson Compact { get; } = new(RegistryRecordJson.CreateOptions());

    public static JsonTypeInfo<T> TypeOf<T>() =>
        (JsonTypeInfo<T>)Compact.GetTypeInfo(typeof(T))!;

    public static byte[] Serialize<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, TypeOf<T>());
}
