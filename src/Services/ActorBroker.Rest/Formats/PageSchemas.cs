using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;
using ActorBroker.Schemas;

namespace ActorBroker.Rest.Formats;

/// <summary>Looks up the schemas of one response's records as the caller, and then decodes the records.</summary>
internal sealed class PageSchemas(RestNode node, ServiceRequest request)
{
    /// <summary>A page is limited by its stored size, and a few stored bytes can decode to megabytes.</summary>
    private const long MaxGrowthBytes = 128 * 1024 * 1024;

    private readonly Dictionary<(string Topic, bool IsKey, SchemaPointer Pointer), (ParsedSchema? Schema, string? Error)> schemas = [];
    private long growthBytes;
    private bool hasCaughtUp;

    public async Task LoadAsync(IEnumerable<ConsumeResult> records, bool isKey)
    {
        var registry = await node.RequireRegistryAsync(request.Cancellation).ConfigureAwait(false);
        foreach (var record in records)
        {
            var topic = record.Partition.Topic;
            if ((isKey ? record.Key : record.Value) is { } field
                && SchemaPointer.Read((HeaderOf(record, isKey) ?? field).Span) is { } pointer
                && !schemas.ContainsKey((topic, isKey, pointer)))
            {
                var subject = topic + (isKey ? "-key" : "-value");
                schemas[(topic, isKey, pointer)] = await FindAsync(registry, pointer, subject).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Writes a loaded record's key or value as JSON, or writes nothing and returns the reason.</summary>
    public string? TryWrite(Utf8JsonWriter json, ConsumeResult record, bool isKey, EmbeddedFormat format)
    {
        request.Cancellation.ThrowIfCancellationRequested();
        var (field, header) = ((isKey ? record.Key : record.Value)!.Value, HeaderOf(record, isKey));
        if (SchemaPointer.Read((header ?? field).Span) is not { } pointer)
        {
            return "No schema id. The data was not written by a schema registry serializer.";
        }

        var (schema, error) = schemas[(record.Partition.Topic, isKey, pointer)];
        if (schema?.Format.ToEmbedded() != format)
        {
            return error ?? $"The schema with {pointer} is {schema!.Format.ToEmbedded().Name}, not {format.Name}.";
        }

        if (growthBytes > MaxGrowthBytes)
        {
            return $"Decoding has enlarged the response by more than {MaxGrowthBytes >> 20} MiB. Lower max_bytes.";
        }

        try
        {
            var (indexes, rest) = ((int[]?)null, (header ?? field)[pointer.Length..]);
            if (schema!.Format == SchemaFormat.Protobuf)
            {
                (indexes, rest) = ConfluentFraming.ReadMessageIndexes(rest);
            }

            var decoded = schema.Decode(schema.ToPayload(header is null ? rest : field), indexes);
            growthBytes += decoded.Length - field.Length;
            return format.TryWrite(json, decoded.Span);
        }
        catch (FormatException problem)
        {
            return $"The data does not match the schema with {pointer}: {problem.Message}.";
        }
    }

    private static ReadOnlyMemory<byte>? HeaderOf(ConsumeResult record, bool isKey)
    {
        var name = isKey ? "__key_schema_id" : "__value_schema_id";
        var value = record.Headers.LastOrDefault(header => header.Key == name).Value;
        return value is { IsEmpty: false } ? value : default;
    }

    /// <summary>Only a failure that a retry can fix fails the response. Any other would block the consumer at this record.</summary>
    private async Task<(ParsedSchema? Schema, string? Error)> FindAsync(ISchemaRegistry registry, SchemaPointer pointer, string subject)
    {
        try
        {
            // The first miss makes the registry catch up. Binary data can look like thousands of ids.
            var found = pointer.Guid is { } guid
                ? await registry.FindByGuidAsync(request.Caller, guid, request.Cancellation).ConfigureAwait(false)
                : hasCaughtUp && !registry.HasLoaded(pointer.Id) ? null
                : await registry.FindByIdAsync(request.Caller, pointer.Id, subject, request.Cancellation).ConfigureAwait(false);
            hasCaughtUp |= found is null;
            return found is null ? (null, $"The registry has no schema with {pointer}.") : (found.Parse(), null);
        }
        catch (HttpProblem problem) when (problem.Status >= 500)
        {
            throw RegistryFormats.Unavailable(problem);
        }
        catch (Exception error) when (error is HttpProblem or FormatException)
        {
            return (null, $"Failed to read the schema with {pointer}: {error.Message}");
        }
    }
}
