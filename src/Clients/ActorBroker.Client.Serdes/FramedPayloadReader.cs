using ActorBroker.Records;
using ActorBroker.Schemas;

namespace ActorBroker.Client.Serdes;

/// <summary>A key or value without its framing, and the schema with which it was written.</summary>
internal readonly record struct FramedPayload(LinkedSchema Schema, ReadOnlyMemory<byte> Bytes, int[]? MessageIndexes);

/// <summary>Finds the schema of a key or value, by the GUID in a header or the id before the payload.</summary>
internal sealed class FramedPayloadReader(SchemaRegistryClient registry, bool isKey)
{
    private readonly LookupCache<SchemaKey, LinkedSchema> schemas = new(key => LoadAsync(registry, key, isKey));

    /// <summary>Guesses whether data has a schema. Ids start at 1, and most 64-bit numbers start with five zeros.</summary>
    public bool IsFramed(ReadOnlyMemory<byte> data, IReadOnlyList<RecordHeader> headers) =>
        FindHeader(headers) is not null || ConfluentFraming.ReadId(data.Span) > 0;

    /// <exception cref="FormatException">The data is not in the wire format, or the registry does not have its schema.</exception>
    public async ValueTask<FramedPayload> ReadAsync(
        string topic, ReadOnlyMemory<byte> data, IReadOnlyList<RecordHeader> headers, CancellationToken cancellation)
    {
        var header = FindHeader(headers);
        var prefix = header ?? data;
        var key = new SchemaKey(topic, ConfluentFraming.ReadId(prefix.Span), ConfluentFraming.ReadGuid(prefix.Span));
        if (key.Id is null && key.Guid is null)
        {
            throw new FormatException("it has no schema id, so it was not written by a schema registry serializer");
        }

        var schema = await schemas.GetAsync(key, cancellation).ConfigureAwait(false);
        var rest = prefix[(key.Id is null ? ConfluentFraming.GuidPrefixBytes : ConfluentFraming.IdPrefixBytes)..];
        int[]? indexes = null;
        if (schema.Type == SchemaType.Protobuf)
        {
            (indexes, rest) = ConfluentFraming.ReadMessageIndexes(rest);
        }

        return new FramedPayload(schema, header is null ? rest : data, indexes);
    }

    private static async Task<LinkedSchema> LoadAsync(SchemaRegistryClient registry, SchemaKey key, bool isKey)
    {
        // Ids are unique only within a context, which the registry finds from the subject. Other naming strategies lack this subject.
        var path = key.Id is null ? $"schemas/guids/{key.Guid}" : FormattableString.Invariant($"schemas/ids/{key.Id}");
        var subject = Uri.EscapeDataString($"{key.Topic}-{(isKey ? "key" : "value")}");
        var found = await registry.Http.FindAsync<SchemaDto>($"{path}?subject={subject}", CancellationToken.None).ConfigureAwait(false)
            ?? await registry.Http.FindAsync<SchemaDto>(path, CancellationToken.None).ConfigureAwait(false)
            ?? throw new FormatException($"the registry has no schema with the id {key.Id}{key.Guid}");
        return await LinkedSchema.LoadAsync(registry, found.ToDefinition(), found.Subject, CancellationToken.None).ConfigureAwait(false);
    }

    private ReadOnlyMemory<byte>? FindHeader(IReadOnlyList<RecordHeader> headers)
    {
        var name = isKey ? "__key_schema_id" : "__value_schema_id";
        var value = headers.Count == 0 ? null : headers.LastOrDefault(header => header.Key == name).Value;
        return value is { IsEmpty: false } ? value : default;
    }

    private readonly record struct SchemaKey(string Topic, int? Id, Guid? Guid);
}
