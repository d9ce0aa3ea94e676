using ActorBroker.Records;
using ActorBroker.Schemas;

namespace ActorBroker.Client.Serdes;

/// <summary>A stored key or value, and the header that names its schema. Without that header, the data starts with the id.</summary>
internal readonly record struct RecordFrame(ReadOnlyMemory<byte> Data, ReadOnlyMemory<byte>? Header = null)
{
    /// <summary>Gets the schema that the data names, for a reader that expects one.</summary>
    public SchemaPointer? Pointer => SchemaPointer.Read((Header ?? Data).Span);

    /// <summary>Gets the same for data of any format. Ids start at 1, and most 64-bit numbers start with five zeros.</summary>
    public SchemaPointer? LikelyPointer => Pointer is var pointer && (Header is not null || pointer?.Id > 0) ? pointer : null;

    public static string HeaderName(bool isKey) => isKey ? "__key_schema_id" : "__value_schema_id";

    /// <summary>Returns null for a null key or value.</summary>
    public static RecordFrame? Of(ConsumeResult record, bool isKey) =>
        (isKey ? record.Key : record.Value) is { } data ? Of(data, record.Headers, isKey) : null;

    /// <summary>Uses the last schema header unless it is empty, as Confluent's deserializers do.</summary>
    public static RecordFrame Of(ReadOnlyMemory<byte> data, IReadOnlyList<RecordHeader> headers, bool isKey)
    {
        for (var i = headers.Count - 1; i >= 0; i--)
        {
            if (headers[i].Key == HeaderName(isKey))
            {
                return headers[i].Value is { IsEmpty: false } header ? new(data, header) : new(data);
            }
        }

        return new(data);
    }

    /// <summary>Returns the headers for a record whose key or value is replaced, and which the schema header no longer describes.</summary>
    public static RecordHeader[] WithoutHeaders(RecordHeader[] headers, bool key, bool value) => headers is [] ? headers
        : Array.FindAll(headers, header => !(key && header.Key == HeaderName(true)) && !(value && header.Key == HeaderName(false)));

    public SchemaPointer RequirePointer() =>
        Pointer ?? throw new FormatException("it has no schema id, so it was not written by a schema registry serializer");

    /// <summary>Returns the data without its framing, and the path to its message if it is Protobuf.</summary>
    /// <exception cref="FormatException">The framing is damaged.</exception>
    public (ReadOnlyMemory<byte> Payload, int[]? Indexes) Open(SchemaFormat format)
    {
        var (indexes, rest) = ((int[]?)null, (Header ?? Data)[RequirePointer().Length..]);
        if (format == SchemaFormat.Protobuf)
        {
            (indexes, rest) = ConfluentFraming.ReadMessageIndexes(rest);
        }

        return (Header is null ? rest : Data, indexes);
    }

    /// <summary>Decodes the data to the format's standard JSON, with Protobuf's unknown fields by number.</summary>
    public ReadOnlyMemory<byte> ToJson(RegistrySchema schema)
    {
        var (payload, indexes) = Open(schema.Format);
        return schema.Parsed.Deserialize(payload, indexes);
    }
}
