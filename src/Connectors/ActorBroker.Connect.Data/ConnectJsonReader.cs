using System.Text;
using System.Text.Json;

namespace ActorBroker.Connect.Data;

/// <summary>
/// Reads payloads as Kafka's JsonConverter does: numbers wrap, and a primitive of the wrong JSON type is zero, false or
/// null. Not thread-safe.
/// </summary>
internal sealed class ConnectJsonReader
{
    private const int MaxCachedNameBytes = 64;

    /// <summary>Bounds the cost of learning shapes from objects that never repeat one.</summary>
    private const int MissesPerShape = 61;

    private readonly string?[] names = new string?[256];

    /// <summary>The shapes of earlier objects, by their first name.</summary>
    private readonly JsonObjectShape?[] shapes = new JsonObjectShape?[256];
    private uint misses;

    public bool? ReplaceNullWithDefault { get; init; }

    /// <summary>Gets whether a schemaless integer of more than 64 bits becomes a decimal, instead of wrapping.</summary>
    public bool KeepsLargeIntegers { get; init; }

    /// <summary>Gets the budget, which the caller resets for each record.</summary>
    public ImpliedValueBudget? Budget { get; init; }

    /// <exception cref="ConnectDataException">The JSON is invalid or does not match the schema.</exception>
    public object? Payload(ReadOnlySpan<byte> json, ConnectSchema? schema = null)
    {
        try
        {
            var reader = JacksonInput.Open(json);
            if (reader.TokenType >= JsonTokenType.Number && json[(int)reader.BytesConsumed..] is [> (byte)' ' and var next, ..]
                && (reader.TokenType == JsonTokenType.Number || next == '_' || char.IsLetterOrDigit((char)next)))
            {
                throw new ConnectDataException($"The data is not valid JSON at byte {reader.BytesConsumed + 1}.");
            }

            return Read(ref reader, schema);
        }
        catch (JsonException error)
        {
            return Payload(JacksonInput.Repair(json, error), schema);
        }
    }

    /// <summary>Reads the value that starts at the current token, and leaves the reader on its last token.</summary>
    public object? Read(ref Utf8JsonReader reader, ConnectSchema? schema)
    {
        if (schema is null)
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.String:
                    return JacksonInput.ReadString(ref reader);
                case JsonTokenType.Number when reader.TryGetInt64(out var integer):
                    return integer;
            }
        }

        return ReadAny(ref reader, schema);
    }

    private static byte SlotOf(ReadOnlySpan<byte> name) =>
        name.IsEmpty ? default : (byte)((name[0] * 31) + (name[name.Length / 2] * 7) + name[^1] + (name.Length * 61));

    private object? ReadAny(ref Utf8JsonReader reader, ConnectSchema? schema)
    {
        var token = reader.TokenType;
        if (token == JsonTokenType.Null)
        {
            Budget?.Charge(schema?.Default);
            return ConnectValues.ResolveNull(schema, ReplaceNullWithDefault != false, null);
        }

        if (schema is { LogicalType: not ConnectLogicalType.None })
        {
            return ReadLogical(ref reader, schema);
        }

        var type = schema?.Type ?? Infer(ref reader);
        return (type, token) switch
        {
            (ConnectType.String, JsonTokenType.String) => JacksonInput.ReadString(ref reader),
            (ConnectType.Bytes, JsonTokenType.String) => JacksonInput.ReadBytes(ref reader),

            // Kafka parses through a decimal, which has no negative zero.
            (ConnectType.Float64, JsonTokenType.Number) => reader.GetDouble() is not 0 and var number ? number : 0d,
            (ConnectType.Float32, JsonTokenType.Number) => reader.GetSingle() is not 0 and var number ? number : 0f,
            (ConnectType.Int64, JsonTokenType.Number) when KeepsLargeIntegers && schema is null => JacksonInput.ReadDecimal(ref reader),
            ( <= ConnectType.Int64, JsonTokenType.Number) => JavaNumbers.FromInteger(ReadInteger(ref reader), type),

            // Kafka writes these as text, and reads them as 0.
            (ConnectType.Float32 or ConnectType.Float64, JsonTokenType.String)
                when JacksonInput.ReadString(ref reader) is ("NaN" or "Infinity" or "-Infinity") and var special =>
                JavaNumbers.TryParse(special, type),
            ( <= ConnectType.Float64, _) => Skip(ref reader, JavaNumbers.FromInteger(0, type)),
            (ConnectType.Boolean, _) => Skip(ref reader, ConnectValues.Box(token == JsonTokenType.True)),
            (ConnectType.Array, _) => ReadArray(ref reader, schema?.ValueSchema),
            (ConnectType.Map, _) when schema?.KeySchema is { Type: not ConnectType.String } => ReadPairs(ref reader, schema),
            (ConnectType.Map, JsonTokenType.StartObject) => ReadMap(ref reader, schema?.ValueSchema),
            (ConnectType.Struct, JsonTokenType.StartObject) => ReadStruct(ref reader, schema!),
            (ConnectType.Map or ConnectType.Struct, _) => throw new ConnectDataException($"The schema ({schema}) needs a JSON object."),
            _ => Skip(ref reader, null),
        };
    }

    private static ConnectType Infer(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.StartObject => ConnectType.Map,
        JsonTokenType.StartArray => ConnectType.Array,
        JsonTokenType.Number => reader.ValueSpan.ContainsAny(".eE"u8) ? ConnectType.Float64 : ConnectType.Int64,
        JsonTokenType.True or JsonTokenType.False => ConnectType.Boolean,
        _ => ConnectType.String,
    };

    private static object? Skip(ref Utf8JsonReader reader, object? result)
    {
        reader.Skip();
        return result;
    }

    private static bool Next(ref Utf8JsonReader reader) =>
        reader.Read() ? reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject) : throw Truncated();

    private static ConnectDataException Truncated() => new("The JSON ends in the middle of a value.");

    private static long ReadInteger(ref Utf8JsonReader reader) =>
        reader.TryGetInt64(out var number) ? number : JavaNumbers.Truncate(JacksonInput.ReadDecimal(ref reader));

    private static object ReadLogical(ref Utf8JsonReader reader, ConnectSchema schema) => (schema.LogicalType, reader.TokenType) switch
    {
        (ConnectLogicalType.Decimal, JsonTokenType.Number) => JacksonInput.ReadDecimal(ref reader),
        (ConnectLogicalType.Decimal, JsonTokenType.String) => ConnectDecimal.FromBytes(JacksonInput.ReadBytes(ref reader), schema.Scale),
        (ConnectLogicalType.Decimal, _) => throw new ConnectDataException("A Decimal must be a JSON number or base64."),
        _ when Infer(ref reader) == ConnectType.Int64 => ConnectValues.Decode(schema, ReadInteger(ref reader)),
        _ => throw new ConnectDataException($"A {schema.LogicalType} must be a JSON integer."),
    };

    private List<object?> ReadArray(ref Utf8JsonReader reader, ConnectSchema? items)
    {
        var list = new List<object?>();
        var isContainer = reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject;
        while (isContainer && Next(ref reader))
        {
            if (reader.TokenType != JsonTokenType.PropertyName)
            {
                list.Add(Read(ref reader, items));
            }
        }

        return list;
    }

    private ConnectMap ReadMap(ref Utf8JsonReader reader, ConnectSchema? values)
    {
        var hasMore = Next(ref reader);
        var slot = (byte)(SlotOf(reader.ValueSpan) + reader.CurrentDepth);
        var (expected, places) = (hasMore ? shapes[slot] : null) ?? JsonObjectShape.Empty;
        var (map, count) = (new ConnectMap(expected.Length), 0);
        var entries = map.Fill();
        for (; hasMore && count < expected.Length && !reader.ValueIsEscaped && Ascii.Equals(reader.ValueSpan, expected[count]); count++)
        {
            Next(ref reader);
            entries[places[count]] = new(expected[count], Read(ref reader, values));
            hasMore = Next(ref reader);
        }

        if (!hasMore && count == expected.Length)
        {
            return map;
        }

        map = new(Math.Max(count, 8));
        for (var i = 0; i < count; i++)
        {
            map[expected[i]] = entries[places[i]].Value;
        }

        for (; hasMore; hasMore = Next(ref reader))
        {
            var name = ReadName(ref reader);
            Next(ref reader);
            map[name] = Read(ref reader, values);
        }

        if (misses++ % MissesPerShape == 0)
        {
            shapes[slot] = JsonObjectShape.Of(map);
        }

        return JavaHashOrder.Apply(map);
    }

    private ConnectMap ReadPairs(ref Utf8JsonReader reader, ConnectSchema schema)
    {
        var map = new ConnectMap();
        Expect(reader.TokenType == JsonTokenType.StartArray);
        while (Next(ref reader))
        {
            Expect(reader.TokenType == JsonTokenType.StartArray && Next(ref reader));
            var key = Read(ref reader, schema.KeySchema);
            Expect(Next(ref reader));
            map[key] = Read(ref reader, schema.ValueSchema);
            Expect(!Next(ref reader));
        }

        return JavaHashOrder.Apply(map);

        static void Expect(bool condition)
        {
            if (!condition)
            {
                throw new ConnectDataException("A map whose keys are not strings must be a JSON array of [key, value] pairs.");
            }
        }
    }

    private ConnectStruct ReadStruct(ref Utf8JsonReader reader, ConnectSchema schema)
    {
        var fields = schema.Fields;
        var values = new object?[fields.Length];
        var isSet = fields.Length <= 128 ? stackalloc bool[fields.Length] : new bool[fields.Length];
        for (var index = 0; Next(ref reader); index++)
        {
            // Members are usually in the order of the fields.
            if (index >= fields.Length || reader.ValueIsEscaped || !Ascii.Equals(reader.ValueSpan, fields[index].Name))
            {
                index = schema.IndexOf(ReadName(ref reader));
            }

            Next(ref reader);
            if (index < 0)
            {
                reader.Skip();
                continue;
            }

            isSet[index] = reader.TokenType != JsonTokenType.Null;
            values[index] = isSet[index] ? Read(ref reader, fields[index].Schema) : null;
        }

        for (var i = 0; i < values.Length; i++)
        {
            var (name, field) = fields[i];
            if (values[i] is null)
            {
                Budget?.Charge(field.Default, name);
            }

            values[i] ??= ConnectValues.ResolveNull(field, schema.ReplacesNull(i, ReplaceNullWithDefault) && !isSet[i], name);
            if (field.Type is ConnectType.Array or ConnectType.Map)
            {
                ConnectValidation.Check(field, values[i], name);
            }
        }

        return new ConnectStruct(schema, values);
    }

    /// <summary>Reuses the strings of member names, which repeat in every record.</summary>
    private string ReadName(ref Utf8JsonReader reader)
    {
        var bytes = reader.ValueSpan;
        if (reader.ValueIsEscaped || bytes.Length is 0 or > MaxCachedNameBytes)
        {
            return JacksonInput.ReadString(ref reader);
        }

        ref var slot = ref names[SlotOf(bytes)];
        return Ascii.Equals(bytes, slot) ? slot! : slot = JacksonInput.ReadString(ref reader);
    }
}
