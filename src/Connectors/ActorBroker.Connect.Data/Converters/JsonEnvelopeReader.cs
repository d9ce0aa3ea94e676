using System.Text.Json;

namespace ActorBroker.Connect.Data.Converters;

/// <summary>Reads <c>{"schema":…,"payload":…}</c>. Schemas are cached by their bytes. Not thread-safe.</summary>
internal sealed class JsonEnvelopeReader(ConnectJsonReader payloads, int cacheSize)
{
    private const int MaxCachedBytes = 4 << 20;

    private readonly Dictionary<int, (byte[] Json, ConnectSchema? Schema)> schemas = [];
    private (byte[] Json, ConnectSchema? Schema) last = ("null"u8.ToArray(), null);
    private int cachedBytes;

    public ConnectData Read(ReadOnlySpan<byte> json, bool isRepaired = false)
    {
        try
        {
            return TryReadWithLastSchema(json, out var data) ? data : ReadMembers(json);
        }
        catch (JsonException error) when (!isRepaired)
        {
            return Read(JacksonInput.Repair(json, error), isRepaired: true);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new ConnectDataException("The envelope is not valid JSON in UTF-8.");
        }
    }

    public ConnectSchema? ReadSchema(ReadOnlySpan<byte> json)
    {
        var hash = default(HashCode);
        hash.AddBytes(json);
        var key = hash.ToHashCode();
        if (!schemas.TryGetValue(key, out var entry) || !json.SequenceEqual(entry.Json))
        {
            var reader = JacksonInput.Open(json);
            entry = (json.ToArray(), new ConnectJsonSchemaReader(payloads).Read(JsonElement.ParseValue(ref reader)));
            if (schemas.Count >= cacheSize || cachedBytes > MaxCachedBytes)
            {
                schemas.Clear();
                cachedBytes = 0;
            }

            schemas[key] = entry;
            cachedBytes += json.Length;
        }

        last = entry;
        return entry.Schema;
    }

    private static bool Skip(ref ReadOnlySpan<byte> json, ReadOnlySpan<byte> prefix)
    {
        var isFound = json.StartsWith(prefix);
        json = isFound ? json[prefix.Length..] : json;
        return isFound;
    }

    /// <summary>Compares the schema instead of parsing it, if the envelope is laid out as a converter writes it.</summary>
    private bool TryReadWithLastSchema(ReadOnlySpan<byte> json, out ConnectData data)
    {
        data = default;
        if (!Skip(ref json, "{\"schema\":"u8) || !Skip(ref json, last.Json) || !Skip(ref json, ",\"payload\":"u8))
        {
            return false;
        }

        var reader = JacksonInput.Open(json);
        data = new(last.Schema, payloads.Read(ref reader, last.Schema));
        return json[(int)reader.BytesConsumed..] is [(byte)'}', ..];
    }

    private ConnectData ReadMembers(ReadOnlySpan<byte> json)
    {
        var reader = JacksonInput.Open(json);
        var isEnvelope = reader.TokenType == JsonTokenType.StartObject;
        ReadOnlySpan<byte> schemaJson = default, payloadJson = default;
        while (isEnvelope && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isSchema = reader.ValueTextEquals("schema"u8);
            isEnvelope = isSchema || reader.ValueTextEquals("payload"u8);
            reader.Read();
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            (isSchema ? ref schemaJson : ref payloadJson) = json[start..(int)reader.BytesConsumed];
        }

        if (!isEnvelope || schemaJson.IsEmpty || payloadJson.IsEmpty)
        {
            throw new ConnectDataException(
                "With schemas.enable=true, JsonConverter needs an object with exactly the members \"schema\" and \"payload\". "
                + "To read plain JSON, set schemas.enable=false on the converter.");
        }

        var schema = ReadSchema(schemaJson);
        return new(schema, payloads.Payload(payloadJson, schema));
    }
}
