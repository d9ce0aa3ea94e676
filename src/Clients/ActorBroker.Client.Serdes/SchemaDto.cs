using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace ActorBroker.Client.Serdes;

/// <summary>A schema as it appears in the registry's requests and responses.</summary>
internal sealed record SchemaDto
{
    public static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseUpper) },
    };

    public string? Subject { get; init; }

    public int? Version { get; init; }

    public int? Id { get; init; }

    public string? Guid { get; init; }

    public int? MaxId { get; init; }

    public SchemaType SchemaType { get; init; }

    public string Schema { get; init; } = "";

    public IReadOnlyList<SchemaReference>? References { get; init; }

    public JsonObject? Metadata { get; init; }

    public JsonObject? RuleSet { get; init; }

    /// <summary>Gets the rules of a subject's configuration that a schema's own rules replace by name.</summary>
    public JsonObject? DefaultRuleSet { get; init; }

    /// <summary>Gets the rules of a subject's configuration that replace a schema's own rules by name.</summary>
    public JsonObject? OverrideRuleSet { get; init; }

    /// <summary>Returns whether rule sets have a rule that writers must run. A later rule replaces an earlier one with its name.</summary>
    public static bool HasWriteRules(params JsonObject?[] layers) => layers
        .SelectMany(static layer => layer ?? []).SelectMany(static list => list.Value as JsonArray ?? [])
        .Reverse().DistinctBy(static rule => $"{rule?["name"]}")
        .Any(static rule => $"{rule?["mode"]}" is "WRITE" or "WRITEREAD" or "" && $"{rule?["disabled"]}" != "true");

    public static SchemaDto From(SchemaDefinition schema) =>
        new() { SchemaType = schema.Type, Schema = schema.Text, References = schema.References };

    /// <summary>Returns the prefix of a subject in a named context, such as <c>:.eu:</c>, and otherwise an empty string.</summary>
    public static string ContextOf(string? subject) =>
        subject is [':', '.', ..] && subject.IndexOf(':', 1) is > 2 and var end ? subject[..(end + 1)] : "";

    /// <summary>Returns the subject of a reference, which is in its referrer's context unless it names another.</summary>
    public static string Qualify(SchemaReference reference, string? referrer) => reference.Subject switch
    {
        [':', '.', ':', .. var name] => name,
        [':', '.', ..] => reference.Subject,
        _ => ContextOf(referrer) + reference.Subject,
    };

    public SchemaDefinition ToDefinition() => new(SchemaType, Schema)
    {
        References = References ?? [],
        HasWriteRules = HasWriteRules(RuleSet),
    };

    public RegisteredSchema ToRegistered(string subject) => this is { Version: { } version, Id: { } id }
        ? new RegisteredSchema(Subject ?? subject, version, id, ToDefinition())
        : throw new SchemaRegistryException($"The registry's response for subject '{subject}' has no id or version. Check the URL.");
}
