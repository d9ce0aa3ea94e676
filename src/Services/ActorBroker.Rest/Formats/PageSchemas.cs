using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Http;
using ActorBroker.Rest.Common;
using ActorBroker.Schemas;

namespace ActorBroker.Rest.Formats;

/// <summary>Looks up the schemas of one response's records as the caller, and then decodes the records.</summary>
internal sealed class PageSchemas(RestNode node, ServiceRequest request)
{
    /// <summary>A page is limited by its stored size, and a few stored bytes can decode to megabytes.</summary>
    private const long MaxGrowthBytes = 128 * 1024 * 1024;

    private readonly RecordCodec codec = node.CreateCodec(request);
    private readonly Dictionary<(TopicField, SchemaPointer), (RegistrySchema? Schema, string? Error)> schemas = [];
    private long growthBytes;
    private bool hasCaughtUp;

    public async Task LoadAsync(IEnumerable<ConsumeResult> records, bool isKey)
    {
        foreach (var record in records)
        {
            var field = new TopicField(record.Partition.Topic, isKey);
            if (RecordFrame.Of(record, isKey)?.Pointer is { } pointer && !schemas.ContainsKey((field, pointer)))
            {
                schemas[(field, pointer)] = await FindAsync(field, pointer).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Writes a loaded record's key or value as JSON, or writes nothing and returns the reason.</summary>
    public string? TryWrite(Utf8JsonWriter json, ConsumeResult record, bool isKey, EmbeddedFormat format)
    {
        request.Cancellation.ThrowIfCancellationRequested();
        if (RecordFrame.Of(record, isKey) is not { Pointer: { } pointer } frame)
        {
            return "No schema id. The data was not written by a schema registry serializer.";
        }

        var (schema, error) = schemas[(new(record.Partition.Topic, isKey), pointer)];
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
            var decoded = frame.ToJson(schema!);
            growthBytes += decoded.Length - frame.Data.Length;
            return format.TryWrite(json, decoded.Span);
        }
        catch (FormatException problem)
        {
            return $"The data does not match the schema with {pointer}: {problem.Message}.";
        }
    }

    /// <summary>Returns the Protobuf message of a key or value that has been written, or null if it is its schema's first.</summary>
    public string? MessageTypeOf(ConsumeResult record, bool isKey)
    {
        var frame = RecordFrame.Of(record, isKey)!.Value;
        var schema = schemas[(new(record.Partition.Topic, isKey), frame.RequirePointer())].Schema!;
        return frame.Open(schema.Format).Indexes is not (null or [0]) and var indexes ? schema.Parsed.RecordName(indexes) : null;
    }

    /// <summary>Only a failure that a retry can fix fails the response. Any other would block the consumer at this record.</summary>
    private async Task<(RegistrySchema? Schema, string? Error)> FindAsync(TopicField field, SchemaPointer pointer)
    {
        try
        {
            // The first miss makes the registry catch up.
            var found = await codec.FindAsync(field, pointer, loadedOnly: hasCaughtUp, request.Cancellation).ConfigureAwait(false);
            hasCaughtUp |= found is null;
            return (found, found is null ? $"The registry has no schema with {pointer}." : null);
        }
        catch (SchemaRegistryException error) when (error.IsRetriable)
        {
            throw RegistryFormats.Unavailable(error);
        }
        catch (SchemaRegistryException error)
        {
            return (null, $"Failed to read the schema with {pointer}: {error.Message}");
        }
    }
}
