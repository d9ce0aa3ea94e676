using System.Text.Json;
using ActorBroker.Protocol.Generator;
using static ActorBroker.Protocol.Tests.KafkaSchemaTests;

namespace ActorBroker.Protocol.Tests;

/// <summary>Compares the fields of one of our schemas with Kafka's, as far as some versions have them.</summary>
/// <param name="versions">The versions that count.</param>
/// <param name="newest">Kafka's newest version in that schema, which open ranges end with.</param>
/// <param name="isWhole">Whether more than the bytes on the wire must be the same.</param>
internal sealed class SchemaComparison(Message ours, JsonElement theirs, VersionRange versions, int newest, bool isWhole)
{
    /// <summary>Tags from this number are ActorBroker's extensions, which Kafka skips.</summary>
    private const int FirstExtensionTag = 10_000;

    private readonly Dictionary<string, JsonElement> structs = [];

    public void Run()
    {
        if (theirs.TryGetProperty("commonStructs", out var common))
        {
            foreach (var shared in common.EnumerateArray())
            {
                structs[Text(shared, "name")!] = shared.GetProperty("fields");
            }
        }

        Compare(theirs.GetProperty("fields"), ours.Fields, ours.Name);
    }

    private void Compare(JsonElement theirFields, List<Field> ourFields, string path)
    {
        var kafkas = theirFields.EnumerateArray().Where(json => !VersionsOf(json).IsEmpty).ToList();
        var fields = ourFields.Where(field => field.Tag is not >= FirstExtensionTag && !field.Versions.And(versions).IsEmpty).ToList();
        Assert.Equal(kafkas.Select(json => ReleasedName(Capital(Text(json, "name")!))), fields.Select(field => field.Name));
        foreach (var (json, field) in kafkas.Zip(fields))
        {
            CompareField(json, field, path + "." + field.Name);
        }
    }

    /// <summary>A released property keeps its name and type when Kafka renames the field.</summary>
    private string ReleasedName(string name) => (ours.Name, name) switch
    {
        ("TxnOffsetCommitRequest", "GenerationIdOrMemberEpoch") => "GenerationId",
        ("StreamsGroupHeartbeatResponse", "AcceptableRecoveryLagLegacy") => "AcceptableRecoveryLag",
        ("StreamsGroupHeartbeatResponse", "AcceptableRecoveryLag") => "AcceptableRecoveryLag64",
        _ => name,
    };

    private void CompareField(JsonElement json, Field field, string here)
    {
        var type = Text(json, "type")!;
        var tagged = Range(json, "taggedVersions", newest).And(versions);
        var shown = field.Versions.And(versions);
        Equal(type.StartsWith("[]", StringComparison.Ordinal), field.IsArray, here, "array");
        Equal(VersionsOf(json), shown, here, "versions");
        Same(Range(json, "nullableVersions", newest).And(shown), field.Nullable.And(shown), here, "nullable");
        Same(tagged, field.Tagged.And(versions), here, "tagged");
        Equal(tagged.IsEmpty ? -1 : int.Parse(Text(json, "tag")!), field.Tagged.And(versions).IsEmpty ? -1 : field.Tag, here, "tag");
        Equal(Text(json, "flexibleVersions") == "none", field.Inflexible, here, "inflexible");
        Equal(Default(Text(json, "default")), Default(field.Default?.Trim('"')), here, "default");
        if (isWhole)
        {
            Equal(Text(json, "ignorable") == "true", field.Ignorable, here, "ignorable");
            Equal(Text(json, "mapKey") == "true", field.IsKey, here, "key");
            Equal(Text(json, "entityType"), field.Entity, here, "entity");
        }

        var element = type.Replace("[]", "", StringComparison.Ordinal);
        if (field.IsStruct)
        {
            var fields = json.TryGetProperty("fields", out var inline) ? inline : structs[element];
            structs[element] = fields;
            Compare(fields, ours.StructNamed(field.Type).Fields, here);
        }
        else
        {
            Equal(element, field.Type == "error" ? "int16" : field.Type, here, "type");
        }
    }

    private VersionRange VersionsOf(JsonElement json) =>
        Range(json, json.TryGetProperty("versions", out _) ? "versions" : "taggedVersions", newest).And(versions);

    /// <summary>Empty ranges are the same, whatever their ends.</summary>
    private static void Same(VersionRange theirs, VersionRange ours, string path, string what) =>
        Equal(theirs.IsEmpty ? VersionRange.Empty : theirs, ours.IsEmpty ? VersionRange.Empty : ours, path, what);

    private static void Equal<T>(T theirs, T ours, string path, string what) =>
        Assert.True(EqualityComparer<T>.Default.Equals(theirs, ours), $"{path}: {what} is {ours}, Kafka has {theirs}");

    private static string Default(string? text) => text is null or "" or "0" or "false" ? "" : text;

    private static string Capital(string name) => char.ToUpperInvariant(name[0]) + name[1..];
}
