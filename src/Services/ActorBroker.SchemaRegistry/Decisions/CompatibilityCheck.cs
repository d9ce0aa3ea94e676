using System.Text.Json;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Applies a subject's compatibility level, and formats the violations as Confluent does.</summary>
internal static class CompatibilityCheck
{
    private const string ReservedProperty = "confluent:reserved";
    private const int MaxComparedCharacters = 32 * 1024 * 1024;

    /// <param name="only">The version to compare with; null for those that the level selects.</param>
    /// <returns>The messages for the newest incompatible version; empty if there is none.</returns>
    public static List<string> Run(SchemaCandidate candidate, StoredVersion? only = null)
    {
        var (config, level) = (candidate.Config, candidate.Config.CompatibilityLevel!);
        var earlier = (only is null ? Enumerable.Reverse(candidate.Versions) : [only])
            .Where(version => !version.Deleted && (config.CompatibilityGroup is not { Length: > 0 } group
                || version.Content.Metadata?.Find(group) == candidate.Merged.Metadata?.Find(group)))
            .Take(level == "NONE" ? 0 : level.EndsWith("_TRANSITIVE", StringComparison.Ordinal) ? int.MaxValue : 1).ToList();
        RequireAffordable(candidate.State, earlier);
        var settings = $"{{validateFields: '{(config.ValidateFields == true ? "true" : "false")}', compatibility: '{level}'}}";
        List<string> messages = config.ValidateFields == true
            ? [.. CheckReserved(candidate, earlier.FirstOrDefault()).Select(Describe)]
            : [];
        foreach (var version in earlier)
        {
            if (Compare(candidate, version, level) is [_, ..] violations)
            {
                messages.AddRange(violations.Select(Describe));
                messages.AddRange($"{{oldSchemaVersion: {version.Version}}}", $"{{oldSchema: '{version.Content.Text}'}}");
                break;
            }
        }

        return messages is [] ? messages : [.. messages, settings];
    }

    /// <summary>Stored schemas are parsed outside the request's budget, so that a verdict does not depend on what is cached.</summary>
    private static void RequireAffordable(RegistryState state, List<StoredVersion> versions)
    {
        var characters = 0L;
        if (versions.Exists(version => (characters += SizeOf(version)) > MaxComparedCharacters))
        {
            throw RegistryRejection.Invalid(
                $"the {versions.Count} versions to compare it with exceed {MaxComparedCharacters} characters, counting their references. "
                + "Delete old versions, or use a level that is not transitive");
        }

        long SizeOf(StoredVersion version)
        {
            try
            {
                var source = StoredSchemaParser.SourceOf(state, version.Name.Context, version.Content);
                return source.Text.Length + source.References.Sum(static reference => (long)reference.Text.Length);
            }
            catch (FormatException)
            {
                // The comparison reports it.
                return 0;
            }
        }
    }

    private static List<SchemaViolation> Compare(SchemaCandidate candidate, StoredVersion version, string level)
    {
        ParsedSchema old;
        try
        {
            old = candidate.Parser.Parse(candidate.State, version);
        }
        catch (FormatException problem)
        {
            return [new("INVALID_OLD_SCHEMA", "/", $"The old schema is unreadable: {problem.Message}.", "Delete it, or use force=true.")];
        }

        bool[] directions = level.Split('_')[0] switch { "BACKWARD" => [true], "FORWARD" => [false], _ => [true, false] };
        var lenient = candidate.Config.CompatibilityPolicy == "LENIENT";
        return candidate.Run(() => directions.SelectMany(readerIsNew =>
            (readerIsNew ? candidate.Parsed.CheckCanRead(old, lenient) : old.CheckCanRead(candidate.Parsed, lenient))
                .Select(violation => violation.ForDirection(readerIsNew))).ToList());
    }

    private static string Describe(SchemaViolation violation) =>
        $"{{errorType:'{violation.Type}', description:'At path '{violation.Path}': {violation.Description}', "
        + $"additionalInfo:'{violation.Remedy}'}}";

    private static IEnumerable<SchemaViolation> CheckReserved(SchemaCandidate candidate, StoredVersion? previous)
    {
        var reserved = ReservedIn(candidate.Merged);
        var removed = ReservedIn(previous?.Content).Except(reserved).Select(static name => new SchemaViolation(
            "RESERVED_FIELD_REMOVED", $"/{name}", $"The new schema no longer reserves '{name}'.", $"Keep it in {ReservedProperty}."));
        var used = FieldsOf(candidate).Intersect(reserved).Select(static name => new SchemaViolation(
            "FIELD_CONFLICTS_WITH_RESERVED_FIELD", $"/{name}", $"The name '{name}' is listed in {ReservedProperty}.", "Rename the field."));
        return removed.Concat(used).Take(SchemaViolation.MaxReported);
    }

    private static string[] ReservedIn(SchemaContent? content) =>
        content?.Metadata?.Find(ReservedProperty)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static IEnumerable<string> FieldsOf(SchemaCandidate candidate)
    {
        if (candidate.Parsed is ProtobufSchema protobuf)
        {
            return protobuf.Descriptor.MessageType.SelectMany(static message => message.Field).Select(static field => field.Name);
        }

        var root = SchemaTags.ReadJson(candidate.Merged.Text);
        var members = SchemaTags.Member(root, candidate.Merged.Format == SchemaFormat.Avro ? "fields" : "properties");
        return members.ValueKind switch
        {
            JsonValueKind.Array => members.EnumerateArray().Select(static field => SchemaTags.Member(field, "name").ToString()),
            JsonValueKind.Object => members.EnumerateObject().Select(static property => property.Name),
            _ => [],
        };
    }
}
