using System.Globalization;
using System.Numerics;
using System.Text;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Reads values in Avro's binary encoding with the schema that they were written with.</summary>
internal static class AvroFormat
{
    /// <exception cref="FormatException">The bytes do not fit the schema.</exception>
    public static void Write(ref ByteReader reader, AvroSchema schema, StructureWriter writer)
    {
        switch (schema.Kind)
        {
            case AvroKind.Null:
                writer.Null();
                break;
            case AvroKind.Boolean:
                writer.Truth(reader.Byte() != 0);
                break;
            case AvroKind.Int or AvroKind.Long:
                WriteNumber(reader.ZigZag(), schema, writer);
                break;
            case AvroKind.Float:
                writer.Number(reader.Single(smallestFirst: true));
                break;
            case AvroKind.Double:
                writer.Number(reader.Double(smallestFirst: true));
                break;
            case AvroKind.Bytes:
                WriteBytes(reader.Take(reader.ZigZag()), schema, writer);
                break;
            case AvroKind.Fixed:
                WriteBytes(reader.Take(schema.Size), schema, writer);
                break;
            case AvroKind.String:
                writer.Text(reader.Take(reader.ZigZag()));
                break;
            case AvroKind.Enum:
                writer.Text(Choose(schema.Symbols, reader.ZigZag()));
                break;
            case AvroKind.Union:
                Write(ref reader, Choose(schema.Types, reader.ZigZag()), writer);
                break;
            case AvroKind.Record:
                WriteRecord(ref reader, schema, writer);
                break;
            default:
                WriteBlocks(ref reader, schema, writer);
                break;
        }
    }

    private static T Choose<T>(List<T> choices, long index) => index >= 0 && index < choices.Count ? choices[(int)index] : throw new FormatException($"the schema has no choice {index}");

    private static void WriteRecord(ref ByteReader reader, AvroSchema schema, StructureWriter writer)
    {
        writer.BeginObject();
        foreach (var (name, type) in schema.Fields)
        {
            if (writer.IsFull)
            {
                break;
            }

            writer.Name(name);
            Write(ref reader, type, writer);
        }

        writer.EndObject();
    }

    /// <summary>Arrays and maps come in blocks, each with its count; a negative one is followed by the block's length in bytes.</summary>
    private static void WriteBlocks(ref ByteReader reader, AvroSchema schema, StructureWriter writer)
    {
        var isMap = schema.Kind == AvroKind.Map;
        (isMap ? (Action)writer.BeginObject : writer.BeginArray)();
        while (!writer.IsFull && reader.ZigZag() is var count and not 0)
        {
            if (count < 0)
            {
                _ = reader.ZigZag();
                count = count == long.MinValue ? long.MaxValue : -count;
            }

            for (; count > 0 && !writer.IsFull; count--)
            {
                if (isMap)
                {
                    writer.Name(Encoding.UTF8.GetString(reader.Take(reader.ZigZag())));
                }

                Write(ref reader, schema.Types[0], writer);
            }
        }

        (isMap ? (Action)writer.EndObject : writer.EndArray)();
    }

    private static void WriteNumber(long number, AvroSchema schema, StructureWriter writer)
    {
        var ticks = schema.LogicalType switch
        {
            "date" => (Int128)number * TimeSpan.TicksPerDay,
            "timestamp-millis" => (Int128)number * TimeSpan.TicksPerMillisecond,
            "timestamp-micros" => (Int128)number * TimeSpan.TicksPerMicrosecond,
            _ => Int128.MaxValue,
        };
        if (ticks < -DateTime.UnixEpoch.Ticks || ticks > DateTime.MaxValue.Ticks - DateTime.UnixEpoch.Ticks)
        {
            writer.Number(number);
        }
        else
        {
            writer.Text(DateTime.UnixEpoch.AddTicks((long)ticks).ToString(schema.LogicalType == "date" ? "yyyy-MM-dd" : "O", CultureInfo.InvariantCulture));
        }
    }

    private static void WriteBytes(ReadOnlySpan<byte> bytes, AvroSchema schema, StructureWriter writer)
    {
        // Longer ones than any sum of money would take long to write as decimals.
        if (schema.LogicalType != "decimal" || bytes.Length is 0 or > 64)
        {
            writer.Bytes(bytes);
            return;
        }

        var number = new BigInteger(bytes, isUnsigned: false, isBigEndian: true);
        var digits = BigInteger.Abs(number).ToString(CultureInfo.InvariantCulture).PadLeft(schema.Scale + 1, '0');
        writer.Text((number.Sign < 0 ? "-" : "") + (schema.Scale == 0 ? digits : $"{digits[..^schema.Scale]}.{digits[^schema.Scale..]}"));
    }
}
