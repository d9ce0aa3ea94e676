using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;

namespace ActorBroker.Rest.Producing;

/// <summary>Parses a v2 produce request in one pass. The keys and values of the result point into the body, which it overwrites.</summary>
internal ref struct V2ProduceParser
{
    private readonly Memory<byte> body;
    private readonly int maxDepth;
    private Utf8JsonReader reader;

    public V2ProduceParser(Memory<byte> body, int maxDepth)
    {
        this.body = JsonBytes.Normalize(body);
        this.maxDepth = maxDepth;
        reader = JsonBytes.CreateReader(this.body.Span);
    }

    /// <summary>Gets the request's selection of a key schema, after parsing; null if it has none.</summary>
    public V3Data? KeySchema { get; private set; }

    public V3Data? ValueSchema { get; private set; }

    /// <param name="defaults">The topic, and the partition if the route has one.</param>
    public List<ProducerRecord> Parse(ProducerRecord defaults, string formatName, int maxRecords)
    {
        List<ProducerRecord> records = [];
        string? keyMessage = null, valueMessage = null;
        Require(!body.IsEmpty && Next() == JsonTokenType.StartObject, "The body must be an object with a \"records\" array.");
        while (Next() == JsonTokenType.PropertyName)
        {
            if (IsProperty("records"u8))
            {
                Require(Next() == JsonTokenType.StartArray, "\"records\" must be an array.");
                while (Next() != JsonTokenType.EndArray)
                {
                    records.Add(records.Count < maxRecords ? ReadRecord(defaults) : throw RestErrors.TooManyRecords(maxRecords));
                }
            }
            else if (IsProperty("key_schema"u8) || IsProperty("key_schema_id"u8))
            {
                KeySchema = ReadSchema(KeySchema, formatName);
            }
            else if (IsProperty("value_schema"u8) || IsProperty("value_schema_id"u8))
            {
                ValueSchema = ReadSchema(ValueSchema, formatName);
            }
            else if (IsProperty("key_message_type"u8))
            {
                keyMessage = ReadMessageType();
            }
            else if (IsProperty("value_message_type"u8))
            {
                valueMessage = ReadMessageType();
            }
            else
            {
                throw UnknownField("records");
            }
        }

        reader.Read(); // Throws if anything follows the object.
        (KeySchema, ValueSchema) = (WithMessage(KeySchema, keyMessage, "key"), WithMessage(ValueSchema, valueMessage, "value"));
        var format = EmbeddedFormat.Resolve(formatName, 415, hasSchema: (KeySchema ?? ValueSchema) is not null);
        Require(records.Count > 0, "\"records\" must have at least one record.");
        var index = 0;
        foreach (ref var record in CollectionsMarshal.AsSpan(records))
        {
            record = record with { Key = Encode(format, record.Key, "key", index), Value = Encode(format, record.Value, "value", index) };
            index++;
        }

        return records;
    }

    private static ReadOnlyMemory<byte>? Encode(EmbeddedFormat format, ReadOnlyMemory<byte>? json, string field, int index)
    {
        try
        {
            return json is { } present ? format.Encode(MemoryMarshal.AsMemory(present)) : json;
        }
        catch (FormatException error)
        {
            throw RestErrors.Create(
                RestErrors.InvalidPayload,
                $"records[{index}].{field} {error.Message} ({format.Name}). For JSON data, send Content-Type: {MediaTypes.Of("json")}.");
        }
    }

    private static V3Data? WithMessage(V3Data? schema, string? message, string field) => message is null ? schema
        : schema is not null ? schema with { MessageType = message }
        : throw RestErrors.Create(422, $"{field}_message_type needs {field}_schema or {field}_schema_id.");

    private static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw RestErrors.Create(422, message);
        }
    }

    private ProducerRecord ReadRecord(in ProducerRecord defaults)
    {
        Require(reader.TokenType == JsonTokenType.StartObject, "Each record must be an object, such as {\"value\": …}.");
        ReadOnlyMemory<byte>? key = null, value = null;
        var partition = defaults.Partition;
        while (Next() == JsonTokenType.PropertyName)
        {
            if (IsProperty("value"u8))
            {
                value = ReadValue();
            }
            else if (IsProperty("key"u8))
            {
                key = ReadValue();
            }
            else if (!IsProperty("partition"u8))
            {
                throw UnknownField("key, value or partition");
            }
            else if (Next() != JsonTokenType.Null)
            {
                Require(int.TryParse(reader.ValueSpan, CultureInfo.InvariantCulture, out var number), "\"partition\" must be an integer.");
                partition = number;
            }
        }

        return defaults with { Key = key, Value = value, Partition = partition };
    }

    /// <summary>Reads a schema or a schema id. If a request has both, the id applies.</summary>
    private V3Data? ReadSchema(V3Data? earlier, string formatName)
    {
        var isId = reader.ValueSpan.EndsWith("_id"u8);
        if (ReadValue() is not { Span: var json })
        {
            return earlier;
        }

        if (isId)
        {
            Require(int.TryParse(json.Trim((byte)'"'), CultureInfo.InvariantCulture, out var id), "A schema id must be an integer.");
            return new(formatName, SchemaId: id);
        }

        try
        {
            return earlier ?? new(formatName, Schema: json[0] == '"' ? JsonBytes.ReadString(json) : Encoding.UTF8.GetString(json));
        }
        catch (FormatException error)
        {
            throw RestErrors.Create(422, $"The schema {error.Message}.");
        }
    }

    private string? ReadMessageType()
    {
        try
        {
            return ReadValue() is { } json ? JsonBytes.ReadString(json.Span) : null;
        }
        catch (FormatException error)
        {
            throw RestErrors.Create(422, $"The message type {error.Message}.");
        }
    }

    private ReadOnlyMemory<byte>? ReadValue()
    {
        if (Next() == JsonTokenType.Null)
        {
            return null;
        }

        var (start, depth) = ((int)reader.TokenStartIndex, reader.CurrentDepth);
        while (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray || reader.CurrentDepth > depth)
        {
            Next();
        }

        return body[start..(int)reader.BytesConsumed];
    }

    private JsonTokenType Next()
    {
        reader.Read();
        JsonBytes.CheckDepth(ref reader, maxDepth);
        return reader.TokenType;
    }

    private readonly bool IsProperty(ReadOnlySpan<byte> name) => reader.ValueSpan.SequenceEqual(name);

    private readonly ServiceException UnknownField(string expected) => RestErrors.Create(
        422, $"Unrecognized field: {Encoding.UTF8.GetString(reader.ValueSpan[..Math.Min(reader.ValueSpan.Length, 80)])}. Use {expected}.");
}
