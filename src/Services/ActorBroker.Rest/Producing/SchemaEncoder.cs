using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;
using ActorBroker.Schemas;

namespace ActorBroker.Rest.Producing;

/// <summary>Serializes the JSON keys and values of one produce request with schemas from the registry.</summary>
internal sealed class SchemaEncoder(RestNode node, ServiceRequest request, string topic)
{
    private const int KeySchemaMissing = 42201;
    private const int ValueSchemaMissing = 42202;
    private const int ConversionFailed = 42203;
    private const int InvalidSchema = 42205;

    private Dictionary<(string Field, V3Data Selection), Task<RegistrySchema>>? selected;
    private long encodedBytes;

    /// <summary>Starts the next round of a stream, which sees new schema versions and ACLs.</summary>
    public void Reset() => (selected, encodedBytes) = (null, 0);

    /// <summary>Replaces the JSON in v2 records with its serialized form, and returns the schema ids.</summary>
    public async Task<(int? Key, int? Value)> EncodeAsync(List<ProducerRecord> records, V3Data? key, V3Data? value)
    {
        RequireSchema(key, "key", KeySchemaMissing, records.Exists(static record => record.Key is not null));
        RequireSchema(value, "value", ValueSchemaMissing, records.Exists(static record => record.Value is not null));
        var keys = key is not null ? await SelectAsync("key", key, InvalidSchema).ConfigureAwait(false) : null;
        var values = value is not null ? await SelectAsync("value", value, InvalidSchema).ConfigureAwait(false) : null;
        for (var index = 0; index < records.Count; index++)
        {
            var record = records[index];
            records[index] = record with
            {
                Key = Encode(keys, record.Key, $"records[{index}].key"), Value = Encode(values, record.Value, $"records[{index}].value"),
            };
        }

        return (keys?.Id, values?.Id);
    }

    /// <summary>Serializes a v3 record's fields that use a schema, and parses the rest.</summary>
    public async ValueTask<V3ParsedRecord> ParseAsync(V3Record source, TopicDescription description)
    {
        var (hasKey, hasValue) = (UsesRegistry(source.Key), UsesRegistry(source.Value));
        var rest = hasKey || hasValue ? source with { Key = hasKey ? null : source.Key, Value = hasValue ? null : source.Value } : source;
        var parsed = V3ParsedRecord.From(rest, description);
        if (hasKey)
        {
            var (bytes, report) = await EncodeAsync("key", source.Key!).ConfigureAwait(false);
            parsed = parsed with { Record = parsed.Record with { Key = bytes }, Key = report };
        }

        if (hasValue)
        {
            var (bytes, report) = await EncodeAsync("value", source.Value!).ConfigureAwait(false);
            parsed = parsed with { Record = parsed.Record with { Value = bytes }, Value = report };
        }

        return parsed;
    }

    private static bool UsesRegistry(V3Data? field) =>
        field is { Data.ValueKind: not JsonValueKind.Null } && (field.Type is null || EmbeddedFormat.Resolve(field.Type, 400).UsesRegistry);

    private static void RequireSchema(V3Data? selection, string field, int errorCode, bool isUsed)
    {
        if (isUsed && selection is null)
        {
            throw RestErrors.Create(errorCode, $"The request has {field}s, so it needs {field}_schema or {field}_schema_id.");
        }
    }

    private async ValueTask<(byte[] Bytes, V3DataReport Report)> EncodeAsync(string field, V3Data data)
    {
        // Failures are cached too, so that a stream does not repeat a timeout for each record.
        var selection = data with { Data = null };
        if (!(selected ??= []).TryGetValue((field, selection), out var selecting))
        {
            selected[(field, selection)] = selecting = SelectAsync(field, selection, 400);
        }

        var schema = await selecting.ConfigureAwait(false);
        var bytes = Encode(schema, data.Data!.Value, $"{field}.data", 400);
        return (bytes, new(schema.Format.ToEmbedded().Name.ToUpperInvariant(), bytes.Length, schema.Subject, schema.Id, schema.Version));
    }

    private async Task<RegistrySchema> SelectAsync(string field, V3Data selection, int errorCode)
    {
        try
        {
            var registry = await node.RequireRegistryAsync(request.Cancellation).ConfigureAwait(false);
            var schema = await new SchemaSelector(registry, request, topic, field, selection).SelectAsync().ConfigureAwait(false);
            var parsed = schema.Parse();
            return schema with { Parse = () => parsed };
        }
        catch (HttpProblem problem) when (problem.Status >= 500)
        {
            throw RegistryFormats.Unavailable(problem);
        }
        catch (Exception error) when (error is FormatException or HttpProblem { Status: 404 or 409 or 422 })
        {
            throw RestErrors.Create(errorCode, $"Cannot use the {field} schema: {error.Message}");
        }
    }

    private ReadOnlyMemory<byte>? Encode(RegistrySchema? schema, ReadOnlyMemory<byte>? json, string path)
    {
        if (json is null)
        {
            return null;
        }

        using var document = JsonDocument.Parse(json.Value, new JsonDocumentOptions { MaxDepth = node.MaxJsonDepth });
        return Encode(schema!, document.RootElement, path, ConversionFailed);
    }

    private byte[] Encode(RegistrySchema schema, JsonElement data, string path, int errorCode)
    {
        request.Cancellation.ThrowIfCancellationRequested();
        if (encodedBytes > 2L * node.Context.Options.Http.MaxBodyBytes)
        {
            // A schema's defaults can make a record much larger than its JSON.
            throw RestErrors.Create(413, "The serialized records exceed twice http.max-body-size. Send fewer records at a time.");
        }

        try
        {
            var bytes = schema.Parse().Serialize(schema.Id, data);
            encodedBytes += bytes.Length;
            return bytes;
        }
        catch (FormatException error)
        {
            throw RestErrors.Create(errorCode, $"{path} does not match the schema with id {schema.Id}: {error.Message}.");
        }
    }
}
