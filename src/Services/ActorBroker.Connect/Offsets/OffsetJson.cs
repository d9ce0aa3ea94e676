using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ActorBroker.Connect.Offsets;

/// <summary>Kafka's format for source offsets: the key is <c>["connector",{partition}]</c>, and the value a flat JSON object.</summary>
internal static class OffsetJson
{
    private static readonly JsonWriterOptions Format = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns a text that identifies a source partition, whatever the order of its members.</summary>
    public static string IdOf(IReadOnlyDictionary<string, object?> partition) =>
        Write(json => WriteMap(json, partition.OrderBy(static member => member.Key, StringComparer.Ordinal)));

    public static string KeyOf(string connector, IReadOnlyDictionary<string, object?> partition) => Write(json =>
    {
        json.WriteStartArray();
        json.WriteStringValue(connector);
        WriteMap(json, partition);
        json.WriteEndArray();
    });

    public static string? ValueOf(IReadOnlyDictionary<string, object?>? offset) =>
        offset is null ? null : Write(json => WriteMap(json, offset));

    /// <summary>Returns the partition in a key, or null if the key is invalid or belongs to another connector.</summary>
    public static IReadOnlyDictionary<string, object?>? ReadKey(string key, string connector)
    {
        try
        {
            using var document = JsonDocument.Parse(key);
            var root = document.RootElement;
            return root.ValueKind == JsonValueKind.Array && root.GetArrayLength() == 2
                && root[0].ValueKind == JsonValueKind.String && root[0].ValueEquals(connector) ? ReadMap(root[1]) : null;
        }
        catch (Exception error) when (error is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <exception cref="InvalidDataException">The value is not an offset.</exception>
    public static IReadOnlyDictionary<string, object?>? ReadValue(OffsetRecord record)
    {
        try
        {
            using var document = JsonDocument.Parse(record.Value ?? "null");
            return document.RootElement.ValueKind == JsonValueKind.Null ? null : ReadMap(document.RootElement);
        }
        catch (Exception error) when (error is JsonException or ArgumentException or InvalidOperationException)
        {
            throw new InvalidDataException(
                $"The stored offset of {record.Key} is not a flat JSON object. Stop the connector, and alter or reset its offsets.", error);
        }
    }

    /// <exception cref="ArgumentException">The value is not a flat object.</exception>
    public static IReadOnlyDictionary<string, object?> ReadMap(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            throw new ArgumentException("A partition or offset must be a JSON object.");
        }

        var map = new Dictionary<string, object?>();
        foreach (var member in json.EnumerateObject())
        {
            map[member.Name] = PositionMember.Read(member.Name, member.Value);
        }

        return map;
    }

    public static void WriteMap(Utf8JsonWriter json, IEnumerable<KeyValuePair<string, object?>>? map)
    {
        if (map is null)
        {
            json.WriteNullValue();
            return;
        }

        json.WriteStartObject();
        foreach (var (name, value) in map)
        {
            json.WritePropertyName(name);
            if (value is null or string)
            {
                json.WriteStringValue((string?)value);
            }
            else
            {
                json.WriteRawValue(PositionMember.LiteralOf(name, value));
            }
        }

        json.WriteEndObject();
    }

    private static string Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Format))
        {
            write(json);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
