using ActorBroker.Http;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;
using ActorBroker.Schemas;

namespace ActorBroker.Rest.Producing;

/// <summary>Finds or registers the schema that a produce request selects, as the caller.</summary>
/// <param name="field">"key" or "value".</param>
internal sealed class SchemaSelector(ISchemaRegistry registry, ServiceRequest request, string topic, string field, V3Data selection)
{
    private const int Latest = -1;

    /// <exception cref="FormatException">The selection is contradictory, or matches no schema.</exception>
    public async Task<RegistrySchema> SelectAsync()
    {
        var format = selection.Type is { } type ? EmbeddedFormat.Resolve(type, 400, hasSchema: true) : null;
        var schema = await (selection switch
        {
            { Subject: not null, SubjectNameStrategy: not null } =>
                throw new FormatException("Set either subject or subject_name_strategy."),
            { Schema: { } text, SchemaId: null, SchemaVersion: null } => RegisterAsync(format, text),
            { Schema: null, SchemaId: { } id, SchemaVersion: null } => FindByIdAsync(id),
            { Schema: null, SchemaId: null } => FindVersionAsync(selection.SchemaVersion ?? Latest),
            _ => throw new FormatException("Set only one of schema, schema_id and schema_version."),
        }).ConfigureAwait(false);
        return format is null || format == schema.Format.ToEmbedded()
            ? schema
            : throw new FormatException($"The schema with id {schema.Id} is {schema.Format.ToEmbedded().Name}, not {format.Name}.");
    }

    private Task<RegistrySchema> RegisterAsync(EmbeddedFormat? embedded, string text)
    {
        var format = embedded?.ToSchemaFormat() ?? throw new FormatException("A schema needs a type: AVRO, PROTOBUF or JSONSCHEMA.");
        var subject = SubjectOf(() => ParsedSchema.Parse(format, new SchemaSource(text)));
        return registry.RegisterAsync(request.Caller, subject, format, text, request.Cancellation);
    }

    private async Task<RegistrySchema> FindByIdAsync(int id)
    {
        var schema = await registry.FindByIdAsync(request.Caller, id, selection.Subject ?? $"{topic}-{field}", request.Cancellation)
            .ConfigureAwait(false) ?? throw new FormatException($"The registry has no schema with id {id}.");
        if (selection is { Subject: null, SubjectNameStrategy: null })
        {
            return schema;
        }

        var subject = SubjectOf(schema.Parse);
        if (registry.FindLoaded(subject, id) is null)
        {
            await registry.CatchUpAsync(request.Cancellation).ConfigureAwait(false);
        }

        return registry.FindLoaded(subject, id) ?? throw new FormatException($"Subject {subject} has no schema with id {id}.");
    }

    private async Task<RegistrySchema> FindVersionAsync(int version)
    {
        var subject = SubjectOf(static () => throw new FormatException("A record name strategy needs schema or schema_id."));
        return await registry.FindVersionAsync(request.Caller, subject, version, request.Cancellation).ConfigureAwait(false)
            ?? throw new FormatException(version == Latest
                ? $"Subject {subject} has no schema. Register one, or set {field}.type to BINARY, JSON or STRING."
                : $"Subject {subject} has no version {version}.");
    }

    private string SubjectOf(Func<ParsedSchema> parse)
    {
        return selection.Subject ?? selection.SubjectNameStrategy?.ToUpperInvariant() switch
        {
            null or "TOPIC_NAME" => $"{topic}-{field}",
            "RECORD_NAME" => RecordName(),
            "TOPIC_RECORD_NAME" => $"{topic}-{RecordName()}",
            _ => throw new FormatException("subject_name_strategy must be TOPIC_NAME, RECORD_NAME or TOPIC_RECORD_NAME."),
        };

        string RecordName() => parse().RecordName()
            ?? throw new FormatException("A record name strategy needs an Avro record, a Protobuf message or a JSON Schema title.");
    }
}
