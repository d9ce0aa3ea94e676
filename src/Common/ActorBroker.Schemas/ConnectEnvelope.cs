using System.Text.Json;

namespace ActorBroker.Schemas;

/// <summary>The framing <c>{"schema":…,"payload":…}</c>, which Connect's JsonConverter writes by default.</summary>
internal static class ConnectEnvelope
{
    public static ReadOnlySpan<byte> PayloadName => "payload"u8;

    /// <summary>Returns the payload as it is stored, or nothing unless the text is an object with exactly these two members.</summary>
    public static ReadOnlySpan<byte> PayloadOf(ReadOnlySpan<byte> json)
    {
        var (payload, hasSchema) = (default(Range), false);
        var reader = new Utf8JsonReader(json);
        try
        {
            if (json.IndexOf("\"schema\""u8) < 0 || !reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            {
                return [];
            }

            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var (isSchema, isPayload) = (reader.ValueTextEquals("schema"u8), reader.ValueTextEquals(PayloadName));
                reader.Read();
                hasSchema |= isSchema;
                if (!isPayload && !(isSchema && reader.TokenType is JsonTokenType.StartObject or JsonTokenType.Null))
                {
                    return [];
                }

                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                payload = isPayload ? start..(int)reader.BytesConsumed : payload;
            }

            return hasSchema ? json[payload] : [];
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return [];
        }
    }
}
