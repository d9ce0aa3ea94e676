using System.Text;
using System.Text.Json;
using Avro.IO;

namespace ActorBroker.Schemas;

/// <summary>Encodes Avro's JSON encoding. It also fills in defaults, and accepts union values without their wrappers.</summary>
internal sealed class AvroEncoder(MemoryStream stream, WorkBudget budget)
{
    private readonly BinaryEncoder output = new(stream);

    public static byte[] Encode(AvroType schema, JsonDatum value, WorkBudget budget, bool isDefault = false)
    {
        using var stream = new MemoryStream();
        new AvroEncoder(stream, budget).Write(schema, value, isDefault);
        budget.Check(outputBytes: stream.Length);
        return stream.ToArray();
    }

    /// <summary>Returns the bytes of a <c>bytes</c> or <c>fixed</c> value, or null if it is not valid.</summary>
    public static byte[]? FindBytes(AvroType schema, JsonDatum value) => AvroLogicalText.ParseDecimal(schema, value)
        ?? (value.Kind != JsonValueKind.String ? null : value.Hex() ?? value.Text() switch
        {
            // A mistyped number must not be stored as its characters.
            var text when value.IsPreview && schema.LogicalType == "decimal" && !text.Any(char.IsControl)
                && (text.Any(char.IsAsciiDigit) || Ascii.IsValid(text)) => null,
            var text => text.AsSpan().ContainsAnyExceptInRange('\0', '\u00ff') ? null : Encoding.Latin1.GetBytes(text),
        });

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
                output.WriteFixed(Bytes(schema, value, isDefault));
                break;
            case AvroKind.Bytes:
                output.WriteBytes(Bytes(schema, value, isDefault));
                break;
            case AvroKind.Int or AvroKind.Long when AvroLogicalText.ParseTime(schema, value) is { } time:
                output.WriteLong(time);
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
            case AvroKind.String:
                output.WriteString(value.Text());
                break;
            case AvroKind.Null when value.Kind != JsonValueKind.Null:
                throw value.Error("expected null");
        }
    }

    private static byte[] Bytes(AvroType schema, JsonDatum value, bool isDefault) => FindBytes(schema, value) switch
    {
        null when value.IsPreview && schema.LogicalType == "decimal" =>
            throw value.Error($"expected a decimal that fits the type, with at most {schema.DecimalScale} digits after the point"),
        null => throw value.Error("expected a string with one character from U+0000 to U+00FF for each byte"),
        var bytes when schema.Kind == AvroKind.Fixed && bytes.Length != schema.Size => throw value.Error($"expected {schema.Size} bytes"),
        var bytes when !isDefault && AvroLogicalText.ExceedsPrecision(schema, bytes) => throw value.Error(
            "the decimal exceeds its precision" + (value.IsPreview ? "" : ". Avro's JSON has one character for each of its bytes")),
        var bytes => bytes,
    };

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
                Write(field.Type, new JsonDatum(fallback, value, field.Name) { IsPreview = false }, isDefault: true);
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
        var (index, wrapped) = AvroBranches.Select(union, value, budget, isDefault);
        if (index < 0)
        {
            throw value.Error($"expected one of {string.Join(", ", union.Children.Select(static branch => branch.FullName))}");
        }

        output.WriteUnionIndex(index);
        Write(union.Children[index], wrapped ?? value, isDefault);
    }
}
