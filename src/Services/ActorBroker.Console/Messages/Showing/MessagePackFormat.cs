using System.Globalization;
using System.Text;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Reads MessagePack (https://github.com/msgpack/msgpack/blob/master/spec.md).</summary>
internal static class MessagePackFormat
{
    /// <summary>The type of extensions that are times.</summary>
    private const sbyte TimestampType = -1;

    /// <summary>Whether the first byte begins a map or an array: single numbers and texts are no sign of the format.</summary>
    public static bool MayBegin(ReadOnlySpan<byte> bytes) => bytes.Length > 1 && IsStructure(bytes[0]);

    private static bool IsStructure(byte kind) => kind is (>= 0x80 and <= 0x9f) or (>= 0xdc and <= 0xdf);

    /// <exception cref="FormatException">These bytes are something else.</exception>
    public static void Write(ref ByteReader reader, StructureWriter writer)
    {
        var kind = reader.Byte();
        switch (kind)
        {
            case <= 0x7f:
                writer.Number((long)kind);
                break;
            case <= 0x8f:
                WriteMap(ref reader, kind & 0x0f, writer);
                break;
            case <= 0x9f:
                WriteArray(ref reader, kind & 0x0f, writer);
                break;
            case <= 0xbf:
                writer.Text(reader.Take(kind & 0x1f));
                break;
            case >= 0xe0:
                writer.Number((long)(sbyte)kind);
                break;
            default:
                WriteLong(ref reader, kind, writer);
                break;
        }
    }

    private static void WriteLong(ref ByteReader reader, byte kind, StructureWriter writer)
    {
        switch (kind)
        {
            case 0xc0:
                writer.Null();
                break;
            case 0xc2 or 0xc3:
                writer.Truth(kind == 0xc3);
                break;
            case 0xc4 or 0xc5 or 0xc6:
                writer.Bytes(reader.Take((long)reader.Unsigned(1 << (kind - 0xc4))));
                break;
            case 0xc7 or 0xc8 or 0xc9:
                WriteExtension(ref reader, (long)reader.Unsigned(1 << (kind - 0xc7)), writer);
                break;
            case 0xca:
                writer.Number(reader.Single(smallestFirst: false));
                break;
            case 0xcb:
                writer.Number(reader.Double(smallestFirst: false));
                break;
            case >= 0xcc and <= 0xcf:
                writer.Number(reader.Unsigned(1 << (kind - 0xcc)));
                break;
            case >= 0xd0 and <= 0xd3:
                writer.Number(reader.Signed(1 << (kind - 0xd0)));
                break;
            case >= 0xd4 and <= 0xd8:
                WriteExtension(ref reader, 1 << (kind - 0xd4), writer);
                break;
            case 0xd9 or 0xda or 0xdb:
                writer.Text(reader.Take((long)reader.Unsigned(1 << (kind - 0xd9))));
                break;
            case 0xdc or 0xdd:
                WriteArray(ref reader, (long)reader.Unsigned(2 << (kind - 0xdc)), writer);
                break;
            case 0xde or 0xdf:
                WriteMap(ref reader, (long)reader.Unsigned(2 << (kind - 0xde)), writer);
                break;
            default:
                throw new FormatException("0xc1 has no meaning in MessagePack");
        }
    }

    private static void WriteArray(ref ByteReader reader, long count, StructureWriter writer)
    {
        writer.BeginArray();
        for (var i = 0L; i < count && !writer.IsFull; i++)
        {
            Write(ref reader, writer);
        }

        writer.EndArray();
    }

    private static void WriteMap(ref ByteReader reader, long count, StructureWriter writer)
    {
        writer.BeginObject();
        for (var i = 0L; i < count && !writer.IsFull; i++)
        {
            writer.Name(Key(ref reader));
            Write(ref reader, writer);
        }

        writer.EndObject();
    }

    /// <summary>Keys are texts nearly always; others are written as they would be shown.</summary>
    private static string Key(ref ByteReader reader)
    {
        if (IsStructure(reader.Next))
        {
            throw new FormatException("maps and arrays are no keys");
        }

        using var key = new StructureWriter();
        Write(ref reader, key);
        var text = key.ToString();
        return text.StartsWith('"') ? System.Text.Json.JsonSerializer.Deserialize<string>(text)! : text;
    }

    private static void WriteExtension(ref ByteReader reader, long length, StructureWriter writer)
    {
        var type = (sbyte)reader.Byte();
        var bytes = reader.Take(length);
        if (type == TimestampType && Time(bytes) is { } time)
        {
            writer.Text(time.ToString("O", CultureInfo.InvariantCulture));
        }
        else
        {
            writer.Text(new StringBuilder("extension ").Append(type).Append(": 0x").Append(Convert.ToHexStringLower(bytes[..Math.Min(bytes.Length, ValueText.MaxBytes / 2)])).ToString());
        }
    }

    private static DateTimeOffset? Time(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var (seconds, nanoseconds) = bytes.Length switch
        {
            4 => ((long)reader.Unsigned(4), 0L),
            8 when reader.Unsigned(8) is var both => ((long)(both & 0x3_ffff_ffff), (long)(both >> 34)),
            12 when (long)reader.Unsigned(4) is var fraction => (reader.Signed(8), fraction),
            _ => (long.MaxValue, 0L),
        };
        return seconds >= DateTimeOffset.MinValue.ToUnixTimeSeconds() && seconds < DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(nanoseconds / 100)
            : null;
    }
}
