using System.Text;
using System.Text.Json;
using Avro;
using Avro.IO;

namespace ActorBroker.Schemas;

/// <summary>Encodes Avro's JSON encoding. It also fills in defaults, and accepts union values without their wrappers.</summary>
internal sealed class AvroEncoder(MemoryStream stream, WorkBudget budget)
{
    private readonly BinaryEncoder output = new(stream);

    public static byte[] Encode(Schema schema, JsonDatum value, WorkBudget budget)
    {
        using var stream = new MemoryStream();
        new AvroEncoder(stream, budget).Write(schema, value, isDefault: false);
        budget.Check(outputBytes: stream.Length);
        return stream.ToArray();
    }

    private void Write(Schema schema, JsonDatum value, bool isDefault)
    {
        budget.Check(value.Depth, stream.Length);
        switch (schema)
        {
            case RecordSchema record:
                WriteRecord(record, value, isDefault);
                break;
            case UnionSchema union:
                WriteUnion(union, value, isDefault);
                break;
            case ArraySchema array:
                WriteBlock(array.ItemSchema, value.Items(), hasKeys: false, isDefault);
                break;
            case MapSchema map:
                WriteBlock(map.ValueSchema, value.Properties(), hasKeys: true, isDefault);
                break;
            case EnumSchema symbols:
                output.WriteEnum(symbols.Contains(value.Text())
                    ? symbols.Ordinal(value.Text())
                    : throw value.Error($"expected one of {string.Join(", ", symbols.Symbols)}"));
                break;
            case FixedSchema sized:
                output.WriteFixed(value.Text().Length == sized.Size ? Bytes(value) : throw value.Error($"expected {sized.Size} bytes"));
                break;
            default:
                WritePrimitive(schema.Tag, value);
                break;
        }
    }

    private void WritePrimitive(Schema.Type type, JsonDatum value)
    {
        switch (type)
        {
            case Schema.Type.Boolean:
                output.WriteBoolean(value.Boolean());
                break;
            case Schema.Type.Int:
                output.WriteInt(value.Integer<int>());
                break;
            case Schema.Type.Long:
                output.WriteLong(value.Integer<long>());
                break;
            case Schema.Type.Float:
                output.WriteFloat(value.Real<float>());
                break;
            case Schema.Type.Double:
                output.WriteDouble(value.Real<double>());
                break;
            case Schema.Type.Bytes:
                output.WriteBytes(Bytes(value));
                break;
            case Schema.Type.String:
                output.WriteString(value.Text());
                break;
            case Schema.Type.Null when value.Kind != JsonValueKind.Null:
                throw value.Error("expected null");
        }
    }

    private static byte[] Bytes(JsonDatum value) => value.Text() is var text && text.AsSpan().ContainsAnyExceptInRange('\0', '\u00ff')
        ? throw value.Error("expected one character from U+0000 to U+00FF for each byte")
        : Encoding.Latin1.GetBytes(text);

    private void WriteRecord(RecordSchema record, JsonDatum value, bool isDefault)
    {
        var given = new Dictionary<string, JsonDatum>();
        foreach (var property in value.Properties())
        {
            if (!record.Contains(property.Name))
            {
                throw property.Error($"{record.Name} has no such field");
            }

            if (!given.TryAdd(property.Name, property))
            {
                throw property.Error("the field is set twice");
            }
        }

        foreach (var field in record.Fields)
        {
            if (given.TryGetValue(field.Name, out var property))
            {
                Write(field.Schema, property, isDefault);
            }
            else
            {
                var fallback = AvroSchemaLoader.DefaultOf(field) ?? throw value.Error($"'{field.Name}' is missing and has no default");
                Write(field.Schema, new JsonDatum(fallback, value, field.Name), isDefault: true);
            }
        }
    }

    private void WriteBlock(Schema schema, IEnumerable<JsonDatum> items, bool hasKeys, bool isDefault)
    {
        output.SetItemCount(items.Count());
        foreach (var item in items)
        {
            if (hasKeys)
            {
                output.WriteString(item.Name);
            }

            Write(schema, item, isDefault);
        }

        output.WriteArrayEnd();
    }

    private void WriteUnion(UnionSchema union, JsonDatum value, bool isDefault)
    {
        var branches = Enumerable.Range(0, union.Count);
        var wrapped = !isDefault && value.Kind == JsonValueKind.Object && value.Value.GetPropertyCount() == 1
            ? value.Properties().First()
            : null;
        var named = wrapped is null ? -1 : branches.FirstOrDefault(i => AvroSchemaLoader.FullNameOf(union[i]) == wrapped.Name, -1);
        var index = named >= 0 ? named : branches.FirstOrDefault(i => Fits(union[i], value), -1);
        if (index < 0)
        {
            throw value.Error($"expected one of {string.Join(", ", union.Schemas.Select(AvroSchemaLoader.FullNameOf))}");
        }

        output.WriteUnionIndex(index);
        Write(union[index], named >= 0 ? wrapped! : value, isDefault);
    }

    /// <summary>Looks at one level only: trying each branch in full would take exponential time on nested unions.</summary>
    private bool Fits(Schema schema, JsonDatum value)
    {
        budget.Check();
        return (value.Kind, schema) switch
        {
            (JsonValueKind.Object, RecordSchema record) => value.Properties().All(property => record.Contains(property.Name)),
            (JsonValueKind.Object, MapSchema) or (JsonValueKind.Array, ArraySchema) => true,
            (JsonValueKind.String, EnumSchema symbols) => symbols.Contains(value.Text()),
            (JsonValueKind.String, FixedSchema sized) => value.Text().Length == sized.Size,
            (JsonValueKind.String, _) => schema.Tag is Schema.Type.String or Schema.Type.Bytes,
            (JsonValueKind.Number, { Tag: Schema.Type.Int }) => value.Value.TryGetInt32(out _),
            (JsonValueKind.Number, { Tag: Schema.Type.Long }) => value.Value.TryGetInt64(out _),
            (JsonValueKind.Number, _) => schema.Tag is Schema.Type.Float or Schema.Type.Double,
            (JsonValueKind.True or JsonValueKind.False, _) => schema.Tag == Schema.Type.Boolean,
            _ => value.Kind == JsonValueKind.Null && schema.Tag == Schema.Type.Null,
        };
    }
}
