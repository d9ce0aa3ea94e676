using System.Text;
using System.Text.Json;
using Avro.IO;

namespace ActorBroker.Schemas;

/// <summary>Encodes Avro's JSON encoding. It also fills in defaults, and accepts union values without their wrappers.</summary>
internal sealed class AvroEncoder(MemoryStream stream, WorkBudget budget)
{
    private readonly BinaryEncoder output = new(stream);

    public static byte[] Encode(AvroType schema, JsonDatum value, WorkBudget budget)
    {
        using var stream = new MemoryStream();
        new AvroEncoder(stream, budget).Write(schema, value, isDefault: false);
        budget.Check(outputBytes: stream.Length);
        return stream.ToArray();
    }

    private void Write(AvroType schema, JsonDatum value, bool isDefault)
    {
        budget.Check(value.Depth, stream.Length);
        switch (schema.Kind)
        {
            case AvroKind.Record:
                WriteRecord(schema, value, isDefault);
                break;
            case AvroKind.Union:
                WriteUnion(schema, value, isDefault);
                break;
            case AvroKind.Array:
                WriteBlock(schema.Element, value.Items(), hasKeys: false, isDefault);
                break;
            case AvroKind.Map:
                WriteBlock(schema.Element, value.Properties(), hasKeys: true, isDefault);
                break;
            case AvroKind.Enum:
                output.WriteEnum(schema.Symbols.ContainsKey(value.Text())
                    ? schema.Symbols[value.Text()]
                    : throw value.Error($"expected one of {string.Join(", ", schema.Symbols.Keys)}"));
                break;
            case AvroKind.Fixed:
                output.WriteFixed(value.Text().Length == schema.Size ? Bytes(value) : throw value.Error($"expected {schema.Size} bytes"));
                break;
            default:
                WritePrimitive(schema.Kind, value);
                break;
        }
    }

    private void WritePrimitive(AvroKind type, JsonDatum value)
    {
        switch (type)
        {
            case AvroKind.Boolean:
                output.WriteBoolean(value.Boolean());
                break;
            case AvroKind.Int:
                output.WriteInt(value.Integer<int>());
                break;
            case AvroKind.Long:
                output.WriteLong(value.Integer<long>());
                break;
            case AvroKind.Float:
                output.WriteFloat(value.Real<float>());
                break;
            case AvroKind.Double:
                output.WriteDouble(value.Real<double>());
                break;
            case AvroKind.Bytes:
                output.WriteBytes(Bytes(value));
                break;
            case AvroKind.String:
                output.WriteString(value.Text());
                break;
            case AvroKind.Null when value.Kind != JsonValueKind.Null:
                throw value.Error("expected null");
        }
    }

    private static byte[] Bytes(JsonDatum value) => value.Text() is var text && text.AsSpan().ContainsAnyExceptInRange('\0', '\u00ff')
        ? throw value.Error("expected one character from U+0000 to U+00FF for each byte")
        : Encoding.Latin1.GetBytes(text);

    private void WriteRecord(AvroType record, JsonDatum value, bool isDefault)
    {
        var given = new Dictionary<string, JsonDatum>();
        foreach (var property in value.Properties())
        {
            if (!record.Fields.ContainsKey(property.Name))
            {
                throw property.Error($"{record.Name} has no such field");
            }

            if (!given.TryAdd(property.Name, property))
            {
                throw property.Error("the field is set twice");
            }
        }

        foreach (var field in record.Fields.Values)
        {
            if (given.TryGetValue(field.Name, out var property))
            {
                Write(field.Type, property, isDefault);
            }
            else
            {
                var fallback = field.Default ?? throw value.Error($"'{field.Name}' is missing and has no default");
                Write(field.Type, new JsonDatum(fallback, value, field.Name), isDefault: true);
            }
        }
    }

    private void WriteBlock(AvroType schema, IEnumerable<JsonDatum> items, bool hasKeys, bool isDefault)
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

    private void WriteUnion(AvroType union, JsonDatum value, bool isDefault)
    {
        var branches = Enumerable.Range(0, union.Children.Length);
        var wrapped = !isDefault && value.Kind == JsonValueKind.Object && value.Value.GetPropertyCount() == 1
            ? value.Properties().First()
            : null;
        var named = wrapped is null ? -1 : branches.FirstOrDefault(i => union.Children[i].FullName == wrapped.Name, -1);
        var index = named >= 0 ? named : branches.FirstOrDefault(i => Fits(union.Children[i], value), -1);
        if (index < 0)
        {
            throw value.Error($"expected one of {string.Join(", ", union.Children.Select(static branch => branch.FullName))}");
        }

        output.WriteUnionIndex(index);
        Write(union.Children[index], named >= 0 ? wrapped! : value, isDefault);
    }

    /// <summary>Looks at one level only: trying each branch in full would take exponential time on nested unions.</summary>
    private bool Fits(AvroType schema, JsonDatum value)
    {
        budget.Check();
        return (value.Kind, schema.Kind) switch
        {
            (JsonValueKind.Object, AvroKind.Record) => value.Properties().All(property => schema.Fields.ContainsKey(property.Name)),
            (JsonValueKind.Object, AvroKind.Map) or (JsonValueKind.Array, AvroKind.Array) => true,
            (JsonValueKind.String, AvroKind.Enum) => schema.Symbols.ContainsKey(value.Text()),
            (JsonValueKind.String, AvroKind.Fixed) => value.Text().Length == schema.Size,
            (JsonValueKind.String, _) => schema.Kind is AvroKind.String or AvroKind.Bytes,
            (JsonValueKind.Number, AvroKind.Int) => value.Value.TryGetInt32(out _),
            (JsonValueKind.Number, AvroKind.Long) => value.Value.TryGetInt64(out _),
            (JsonValueKind.Number, _) => schema.Kind is AvroKind.Float or AvroKind.Double,
            (JsonValueKind.True or JsonValueKind.False, _) => schema.Kind == AvroKind.Boolean,
            _ => value.Kind == JsonValueKind.Null && schema.Kind == AvroKind.Null,
        };
    }
}
