using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Queues.Messages;

/// <summary>Writes field values as plain JSON, and their types as a second document of the same shape.</summary>
internal static class FieldJson
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static byte[] Write<T>(T value, Action<Utf8JsonWriter, T> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, Options))
        {
            write(json, value);
        }

        return bytes.WrittenSpan.ToArray();
    }

    public static void WriteValue(Utf8JsonWriter json, object? value) => WriteTree(json, value, WriteScalar);

    public static void WriteType(Utf8JsonWriter json, object? value) =>
        WriteTree(json, value, static (json, scalar) => json.WriteStringValue(TypeOf(scalar)));

    /// <summary>Reads a value. Without a matching type, numbers become longs or doubles.</summary>
    /// <exception cref="FormatException">A number or a Base64 string does not fit its type.</exception>
    /// <exception cref="InvalidOperationException">A string is not valid Unicode.</exception>
    public static object? Read(JsonElement value, JsonElement type = default) => value.ValueKind switch
    {
        JsonValueKind.Object => ReadTable(value, type),
        JsonValueKind.Array => value.EnumerateArray()
            .Zip(type.ValueKind == JsonValueKind.Array ? type.EnumerateArray().Concat(Untyped) : Untyped, Read).ToArray(),
        JsonValueKind.String => ReadString(value, NameOf(type)),
        JsonValueKind.Number => ReadNumber(value, NameOf(type)),
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        _ => null,
    };

    /// <summary>Returns the types of a table's fields by name.</summary>
    public static Dictionary<string, JsonElement> Index(JsonElement types)
    {
        Dictionary<string, JsonElement> index = [];
        foreach (var field in types.ValueKind == JsonValueKind.Object ? types.EnumerateObject() : Enumerable.Empty<JsonProperty>())
        {
            index.TryAdd(field.Name, field.Value);
        }

        return index;
    }

    public static string? NameOf(JsonElement type) => type.ValueKind == JsonValueKind.String ? type.GetString() : null;

    private static IEnumerable<JsonElement> Untyped => Enumerable.Repeat(default(JsonElement), int.MaxValue);

    private static FieldTable ReadTable(JsonElement table, JsonElement types)
    {
        // A table can repeat a name with another type, so the position takes precedence.
        var ordered = types.ValueKind == JsonValueKind.Object ? types.EnumerateObject().ToList() : [];
        var fields = table.EnumerateObject().Select((field, index) => KeyValuePair.Create(
            field.Name,
            Read(field.Value, index < ordered.Count && ordered[index].NameEquals(field.Name) ? ordered[index].Value : default)));
        return new([.. fields]);
    }

    private static object ReadString(JsonElement value, string? type) => type switch
    {
        "bytes" => value.GetBytesFromBase64(),
        "raw-string" => RawText.Decode(value.GetBytesFromBase64()),
        "float" => (object)float.Parse(value.GetString()!, CultureInfo.InvariantCulture),
        "double" => double.Parse(value.GetString()!, CultureInfo.InvariantCulture),
        not null when TypedText.Types.Contains(type) => new TypedText(type, value.GetString()!),
        _ => value.GetString()!,
    };

    private static object ReadNumber(JsonElement value, string? type) => type switch
    {
        "int8" => (object)value.GetSByte(),
        "uint8" => value.GetByte(),
        "int16" => value.GetInt16(),
        "uint16" => value.GetUInt16(),
        "int32" => value.GetInt32(),
        "uint32" => value.GetUInt32(),
        "float" => value.GetSingle(),
        "timestamp" => new FieldTimestamp(value.GetInt64()),
        "decimal" => value.GetRawText().Split("e-") is [var digits, var scale]
            && int.TryParse(digits, CultureInfo.InvariantCulture, out var unscaled) && byte.TryParse(scale, out var places)
                ? new FieldDecimal(places, unscaled)
                : throw new FormatException("A decimal must have the form 12345e-2."),
        not "double" when value.TryGetInt64(out var number) => number,
        _ => value.GetDouble(),
    };

    private static void WriteTree(Utf8JsonWriter json, object? value, Action<Utf8JsonWriter, object?> writeScalar)
    {
        switch (value)
        {
            case FieldTable table:
                json.WriteStartObject();
                foreach (var (name, field) in table.Fields)
                {
                    json.WritePropertyName(name);
                    WriteTree(json, field, writeScalar);
                }

                json.WriteEndObject();
                break;
            case object?[] items:
                json.WriteStartArray();
                Array.ForEach(items, item => WriteTree(json, item, writeScalar));
                json.WriteEndArray();
                break;
            default:
                writeScalar(json, value);
                break;
        }
    }

    private static void WriteScalar(Utf8JsonWriter json, object? value)
    {
        switch (value)
        {
            case null:
                json.WriteNullValue();
                break;
            case string text when RawText.IsValid(text):
                json.WriteStringValue(text);
                break;
            case string or byte[]:
                json.WriteBase64StringValue(value as byte[] ?? RawText.Encode((string)value));
                break;
            case TypedText typed:
                json.WriteStringValue(typed.Text);
                break;
            case bool flag:
                json.WriteBooleanValue(flag);
                break;
            case float or double:
                var number = ((IFormattable)value).ToString("R", CultureInfo.InvariantCulture);
                json.WriteRawValue(char.IsAsciiDigit(number[^1]) ? number : $"\"{number}\"");
                break;
            case FieldDecimal(var scale, var unscaled):
                json.WriteRawValue(string.Create(CultureInfo.InvariantCulture, $"{unscaled}e-{scale}"));
                break;
            default:
                json.WriteNumberValue(FieldTable.AsInteger(value) ?? ((FieldTimestamp)value).Seconds);
                break;
        }
    }

    private static string TypeOf(object? scalar) => scalar switch
    {
        null => "void",
        string text => RawText.IsValid(text) ? "string" : "raw-string",
        byte[] => "bytes",
        bool => "boolean",
        sbyte => "int8",
        byte => "uint8",
        short => "int16",
        ushort => "uint16",
        int => "int32",
        uint => "uint32",
        long => "int64",
        float => "float",
        double => "double",
        FieldDecimal => "decimal",
        TypedText typed => typed.Type,
        _ => "timestamp",
    };
}

/// <summary>Stores a table as an array of its values and its types.</summary>
internal sealed class FieldTableConverter : JsonConverter<FieldTable>
{
    public override FieldTable Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonElement.ParseValue(ref reader) is { ValueKind: JsonValueKind.Array } pair && pair.GetArrayLength() == 2
        && FieldJson.Read(pair[0], pair[1]) is FieldTable table
            ? table.Count == 0 ? FieldTable.Empty : table
            : throw new JsonException("Expected a table's values and types.");

    public override void Write(Utf8JsonWriter writer, FieldTable value, JsonSerializerOptions options)
    {
        writer.WriteStartArray();
        FieldJson.WriteValue(writer, value);
        FieldJson.WriteType(writer, value);
        writer.WriteEndArray();
    }
}
