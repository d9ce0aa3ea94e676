using System.Globalization;
using System.Numerics;
using System.Text;
using Avro;
using Avro.IO;

namespace ActorBroker.Schemas;

/// <summary>Streams Avro to JSON. The library's datum readers allocate whatever length a payload declares, so they are not used.</summary>
internal sealed class AvroDecoder(ArraySegment<byte> payload, MemoryStream stream, JsonSink output)
{
    /// <summary>Formatting a decimal takes quadratic time, so longer ones are shown as bytes.</summary>
    private const int MaxDecimalBytes = 64;

    private readonly BinaryDecoder input = new(stream);

    public static void Decode(Schema schema, ArraySegment<byte> payload, JsonSink output)
    {
        using var stream = new MemoryStream(payload.Array!, payload.Offset, payload.Count, writable: false);
        new AvroDecoder(payload, stream, output).Write(schema);
        if (output.HasRoom() && stream.Position < stream.Length)
        {
            throw new FormatException($"unexpected data after the value, at byte {stream.Position}");
        }
    }

    private void Write(Schema schema)
    {
        switch (schema)
        {
            case RecordSchema record:
                WriteRecord(record);
                break;
            case UnionSchema union:
                WriteBranch(Choose(union.Schemas));
                break;
            case EnumSchema symbols:
                output.Json.WriteStringValue(Choose(symbols.Symbols));
                break;
            case ArraySchema array:
                output.Json.WriteStartArray();
                WriteBlocks(array.ItemSchema, hasKeys: false);
                output.Json.WriteEndArray();
                break;
            case MapSchema map:
                output.Json.WriteStartObject();
                WriteBlocks(map.ValueSchema, hasKeys: true);
                output.Json.WriteEndObject();
                break;
            case FixedSchema sized:
                WriteBytes(Take(sized.Size), schema);
                break;
            default:
                WritePrimitive(schema);
                break;
        }
    }

    private void WritePrimitive(Schema schema)
    {
        switch (schema.Tag)
        {
            case Schema.Type.Boolean:
                output.Json.WriteBooleanValue(output.IsPreview ? Take(1)[0] != 0 : input.ReadBoolean());
                break;
            case Schema.Type.Int or Schema.Type.Long:
                WriteInteger(ReadLong(), schema);
                break;
            case Schema.Type.Float:
                output.Real(input.ReadFloat());
                break;
            case Schema.Type.Double:
                output.Real(input.ReadDouble());
                break;
            case Schema.Type.Bytes:
                WriteBytes(Take(ReadLong()), schema);
                break;
            case Schema.Type.String:
                output.Json.WriteStringValue(output.TextOf(Take(ReadLong())));
                break;
            default:
                output.Json.WriteNullValue();
                break;
        }
    }

    private long ReadLong()
    {
        var start = stream.Position;
        var number = input.ReadLong();
        return stream.Position - start <= 10 ? number : throw new FormatException($"the varint at byte {start} is too long");
    }

    private ReadOnlySpan<byte> Take(long length)
    {
        var start = (int)stream.Position;
        if (length < 0 || length > payload.Count - start)
        {
            throw new FormatException($"expected {length} bytes at byte {start}, but {payload.Count - start} remain");
        }

        stream.Position += length;
        return payload.AsSpan(start, (int)length);
    }

    private T Choose<T>(IList<T> choices) => ReadLong() is var index && index >= 0 && index < choices.Count
        ? choices[(int)index]
        : throw new FormatException($"the union or enum index {index} before byte {stream.Position} is out of range");

    private void WriteRecord(RecordSchema record)
    {
        output.Json.WriteStartObject();
        for (var i = 0; output.HasRoom() && i < record.Count; i++)
        {
            output.Json.WritePropertyName(record.Fields[i].Name);
            Write(record.Fields[i].Schema);
        }

        output.Json.WriteEndObject();
    }

    private void WriteBranch(Schema branch)
    {
        if (output.IsPreview || branch.Tag == Schema.Type.Null)
        {
            Write(branch);
            return;
        }

        output.Json.WriteStartObject();
        output.Json.WritePropertyName(AvroSchemaLoader.FullNameOf(branch));
        Write(branch);
        output.Json.WriteEndObject();
    }

    private void WriteBlocks(Schema item, bool hasKeys)
    {
        while (output.HasRoom() && input.ReadArrayNext() is var count and not 0)
        {
            for (; count != 0 && output.HasRoom(); count--)
            {
                if (hasKeys)
                {
                    output.Json.WritePropertyName(output.TextOf(Take(ReadLong())));
                }

                Write(item);
            }
        }
    }

    private void WriteInteger(long number, Schema schema)
    {
        if (!output.IsPreview && schema.Tag == Schema.Type.Int && number != (int)number)
        {
            throw new FormatException($"{number} before byte {stream.Position} does not fit an int");
        }

        var (unit, format) = (output.IsPreview ? AvroSchemaLoader.LogicalTypeOf(schema) : "") switch
        {
            "date" => (TimeSpan.TicksPerDay, "yyyy-MM-dd"),
            "timestamp-millis" => (TimeSpan.TicksPerMillisecond, "O"),
            "timestamp-micros" => (TimeSpan.TicksPerMicrosecond, "O"),
            _ => (0, ""),
        };
        var ticks = ((Int128)number * unit) + DateTime.UnixEpoch.Ticks;
        if (unit == 0 || ticks < 0 || ticks > DateTime.MaxValue.Ticks)
        {
            output.Json.WriteNumberValue(number);
        }
        else
        {
            output.Json.WriteStringValue(new DateTime((long)ticks, DateTimeKind.Utc).ToString(format, CultureInfo.InvariantCulture));
        }
    }

    private void WriteBytes(ReadOnlySpan<byte> bytes, Schema schema) => output.Json.WriteStringValue(
        !output.IsPreview ? Encoding.Latin1.GetString(output.Clip(bytes))
        : AvroSchemaLoader.LogicalTypeOf(schema) is "decimal" && bytes.Length is > 0 and <= MaxDecimalBytes ? FormatDecimal(bytes, schema)
        : output.HexOf(bytes));

    private static string FormatDecimal(ReadOnlySpan<byte> bytes, Schema schema)
    {
        var scale = int.TryParse(schema.GetProperty("scale"), CultureInfo.InvariantCulture, out var given)
            ? Math.Clamp(given, 0, 1_000)
            : 0;
        var number = new BigInteger(bytes, isUnsigned: false, isBigEndian: true);
        var digits = BigInteger.Abs(number).ToString(CultureInfo.InvariantCulture).PadLeft(scale + 1, '0');
        return (number.Sign < 0 ? "-" : "") + (scale == 0 ? digits : $"{digits[..^scale]}.{digits[^scale..]}");
    }
}
