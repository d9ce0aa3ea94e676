using System.Text.Json;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Outbox;

/// <summary>Turns a JSON object into a struct, and infers its schema by Debezium's rules.</summary>
/// <param name="keepsNulls">Whether a null member becomes a field of optional bytes, rather than being omitted.</param>
/// <param name="keepsEmptyArrays">Whether an empty array becomes an array of optional strings, rather than being omitted.</param>
internal sealed class JsonPayloadExpander(bool keepsNulls, bool keepsEmptyArrays, NameAdjustment names)
{
    private const int MaxDepth = 64;

    // Each element of an array gets the fields of all elements, so a short text could otherwise need gigabytes.
    private const int MaxValues = 1_000_000;

    private static readonly ConnectSchema EmptyArray = ConnectSchema.Array(ConnectSchema.String.Optional()).Optional();

    private int remainingValues;

    /// <param name="name">The name of the outer struct's schema.</param>
    /// <exception cref="FormatException">The text is not an object, or no schema fits it. The message does not quote values.</exception>
    public ConnectData Expand(string name, string json)
    {
        try
        {
            using var document = json.StartsWith('{')
                ? JsonDocument.Parse(json, new() { MaxDepth = MaxDepth })
                : throw new FormatException("it is not a JSON object");
            remainingValues = MaxValues;
            var schema = Infer(name, document.RootElement)!;
            return new(schema, Read(schema, document.RootElement));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException($"it is not valid JSON with at most {MaxDepth} levels");
        }
        catch (ConnectDataException)
        {
            throw new FormatException("one of its members has no name");
        }
    }

    private static ConnectSchema NumberSchema(JsonElement number) =>
        number.TryGetInt32(out _) ? ConnectSchema.Int32
        : number.TryGetInt64(out _) ? ConnectSchema.Int64
        : number.GetRawText().AsSpan().ContainsAny(".eE") ? ConnectSchema.Float64
        : throw new FormatException("one of its integers exceeds 64 bits");

    private static ConnectSchema StructOf(string? name, OrderedDictionary<string, ConnectSchema> fields) =>
        ConnectSchema.Struct(fields.Select(static field => new ConnectField(field.Key, field.Value)))
            with { Name = name, IsOptional = true };

    /// <summary>Returns the schema that fits all elements of an array. Bytes stand for null, which fits any schema.</summary>
    private static ConnectSchema Merge(IEnumerable<ConnectSchema> candidates)
    {
        var all = candidates.ToList();
        var schemas = all.FindAll(static schema => schema.Type != ConnectType.Bytes);
        if (schemas is not [var first, ..])
        {
            return all.Count > 0 ? all[0] : throw new FormatException("one of its arrays has only nulls or empty arrays");
        }

        if (schemas.Find(schema => schema.Type != first.Type) is { } other)
        {
            throw new FormatException($"one of its arrays mixes {first.Type} and {other.Type} values");
        }

        return first.Type switch
        {
            ConnectType.Struct => StructOf(first.Name, new(schemas.SelectMany(static schema => schema.Fields)
                .GroupBy(static field => field.Name, static field => field.Schema)
                .Select(static field => KeyValuePair.Create(field.Key, Merge(field))))),
            ConnectType.Array when schemas.FindAll(static schema => !ReferenceEquals(schema, EmptyArray)) is [_, ..] filled =>
                ConnectSchema.Array(Merge(filled.Select(static schema => schema.ValueSchema!))).Optional(),
            _ => first,
        };
    }

    /// <summary>Returns null for a value that is omitted.</summary>
    private ConnectSchema? Infer(string? name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => ConnectSchema.String.Optional(),
        JsonValueKind.True or JsonValueKind.False => ConnectSchema.Boolean.Optional(),
        JsonValueKind.Number => NumberSchema(value).Optional(),
        JsonValueKind.Object => InferStruct(name, value),
        JsonValueKind.Array when value.GetArrayLength() == 0 => keepsEmptyArrays ? EmptyArray : null,
        JsonValueKind.Array => ConnectSchema.Array(Merge(value.EnumerateArray()
            .Select(item => Infer(item.ValueKind == JsonValueKind.Object ? name : null, item)).OfType<ConnectSchema>())).Optional(),
        _ => keepsNulls ? ConnectSchema.Bytes.Optional() : null,
    };

    private ConnectSchema InferStruct(string? name, JsonElement value)
    {
        var fields = new OrderedDictionary<string, ConnectSchema>();
        foreach (var (field, member) in MembersOf(value))
        {
            if (Infer(string.IsNullOrWhiteSpace(name) ? field : $"{name}.{field}", member) is { } schema)
            {
                fields[field] = schema;
            }
        }

        return StructOf(name, fields);
    }

    /// <summary>Of the members with one name, the last has the value and the first the position.</summary>
    private OrderedDictionary<string, JsonElement> MembersOf(JsonElement value)
    {
        var members = new OrderedDictionary<string, JsonElement>();
        foreach (var member in value.EnumerateObject())
        {
            members[member.Name] = member.Value;
        }

        if (names == NameAdjustment.None)
        {
            return members;
        }

        var adjusted = new OrderedDictionary<string, JsonElement>();
        return members.All(member => adjusted.TryAdd(names.AdjustField(member.Key), member.Value))
            ? adjusted
            : throw new FormatException("two of its members have the same name after field.name.adjustment.mode");
    }

    private object? Read(ConnectSchema schema, JsonElement value) => (value.ValueKind, schema.Type) switch
    {
        (JsonValueKind.Null or JsonValueKind.Undefined, _) => null,
        (JsonValueKind.Array, not ConnectType.Array) => throw new FormatException("one of its arrays mixes arrays and other values"),
        (_, ConnectType.Array) => value.EnumerateArray().Select(item => Read(schema.ValueSchema!, item)).ToArray(),
        (_, ConnectType.Struct) => ReadStruct(schema, MembersOf(value)),
        (_, ConnectType.String) => value.GetString(),
        (_, ConnectType.Boolean) => value.GetBoolean(),
        (_, ConnectType.Int32) => value.GetInt32(),
        (_, ConnectType.Int64) => value.GetInt64(),
        _ => value.GetDouble(),
    };

    private ConnectStruct ReadStruct(ConnectSchema schema, OrderedDictionary<string, JsonElement> members) =>
        (remainingValues -= schema.Fields.Length) < 0
            ? throw new FormatException($"it would have more than {MaxValues} fields")
            : new(schema, [.. schema.Fields.Select(field => Read(field.Schema, members.GetValueOrDefault(field.Name)))]);
}
