using System.Globalization;
using MessagePack;

namespace ActorBroker.Schemas;

/// <summary>Streams MessagePack to JSON for display. Unlike the library's converter, it stops when the output is full.</summary>
internal static class MessagePackDecoder
{
    private const string Subject = "MessagePack value";

    /// <summary>Whether the bytes start with a map or array. A lone scalar is no evidence of the format.</summary>
    public static bool StartsWithContainer(ReadOnlySpan<byte> bytes) => bytes is
        [(>= MessagePackCode.MinFixMap and <= MessagePackCode.MaxFixArray)
            or (>= MessagePackCode.Array16 and <= MessagePackCode.Map32), _, ..];

    /// <exception cref="FormatException">The bytes are not a single MessagePack value.</exception>
    public static JsonPreview Preview(ReadOnlyMemory<byte> payload, int maxBytes) => JsonSink.Preview(Subject, maxBytes, output =>
    {
        var reader = new MessagePackReader(payload);
        Write(ref reader, output);
        if (output.HasRoom() && !reader.End)
        {
            throw new FormatException($"unexpected data after the value, at byte {reader.Consumed}");
        }
    });

    private static void Write(ref MessagePackReader reader, JsonSink output)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Array:
                output.Json.WriteStartArray();
                for (var left = reader.ReadArrayHeader(); output.HasRoom() && left > 0; left--)
                {
                    Write(ref reader, output);
                }

                output.Json.WriteEndArray();
                break;
            case MessagePackType.Map:
                output.Json.WriteStartObject();
                for (var left = reader.ReadMapHeader(); output.HasRoom() && left > 0; left--)
                {
                    output.Json.WritePropertyName(ReadText(ref reader, output));
                    Write(ref reader, output);
                }

                output.Json.WriteEndObject();
                break;
            case MessagePackType.Integer:
                output.Json.WriteNumberValue(ReadInteger(ref reader));
                break;
            case MessagePackType.Float:
                output.Real(reader.ReadDouble());
                break;
            case MessagePackType.Boolean:
                output.Json.WriteBooleanValue(reader.ReadBoolean());
                break;
            case MessagePackType.Nil when reader.TryReadNil():
                output.Json.WriteNullValue();
                break;
            default:
                output.Json.WriteStringValue(ReadText(ref reader, output));
                break;
        }
    }

    private static decimal ReadInteger(ref MessagePackReader reader) =>
        reader.NextCode == MessagePackCode.UInt64 ? reader.ReadUInt64() : reader.ReadInt64();

    private static string ReadText(ref MessagePackReader reader, JsonSink output) => reader.NextMessagePackType switch
    {
        MessagePackType.String => output.TextOf(reader.ReadStringSequence()!.Value.FirstSpan),
        MessagePackType.Binary => output.HexOf(reader.ReadBytes()!.Value.FirstSpan),
        MessagePackType.Extension => ReadExtension(ref reader, output),
        MessagePackType.Integer => ReadInteger(ref reader).ToString(CultureInfo.InvariantCulture),
        MessagePackType.Float => reader.ReadDouble().ToString(CultureInfo.InvariantCulture),
        MessagePackType.Boolean => reader.ReadBoolean() ? "true" : "false",
        MessagePackType.Nil when reader.TryReadNil() => "null",
        _ => throw new FormatException($"expected a scalar at byte {reader.Consumed}"),
    };

    private static string ReadExtension(ref MessagePackReader reader, JsonSink output)
    {
        var start = reader.CreatePeekReader();
        var extension = reader.ReadExtensionFormat();
        if (extension is { TypeCode: ReservedMessagePackExtensionTypeCode.DateTime, Data.Length: 4 or 8 or 12 })
        {
            try
            {
                return new DateTimeOffset(start.ReadDateTime()).ToString("O", CultureInfo.InvariantCulture);
            }
            catch (ArgumentOutOfRangeException)
            {
                // A time outside the years 1 to 9999 is shown as bytes.
            }
        }

        return $"extension {extension.TypeCode}: {output.HexOf(extension.Data.FirstSpan)}";
    }
}
