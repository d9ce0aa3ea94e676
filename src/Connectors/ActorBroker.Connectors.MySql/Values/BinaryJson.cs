using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Converts MySQL's binary JSON to the text that Debezium streams.</summary>
internal sealed class BinaryJson
{
    private const int MaxDepth = 128;

    // A double of 8 bytes can have over 1,000 digits.
    private const int MaxExpansion = 128;

    private readonly StringBuilder text = new();
    private readonly long maxLength;

    private BinaryJson(int size) => maxLength = Math.Min(PacketChannel.MaxPacketBytes / 2, ((long)MaxExpansion * size) + 1024);

    private enum Tag : byte
    {
        SmallObject,
        LargeObject,
        SmallArray,
        LargeArray,
        Literal,
        Int16,
        UInt16,
        Int32,
        UInt32,
        Int64,
        UInt64,
        Double,
        String,
        Opaque = 15,
    }

    public static string ToText(ReadOnlySpan<byte> stored)
    {
        if (stored.IsEmpty)
        {
            return "null";
        }

        var json = new BinaryJson(stored.Length);
        json.Write((Tag)stored[0], stored[1..], 0);
        return json.text.ToString();
    }

    public static StringBuilder AppendQuoted(StringBuilder text, string value)
    {
        text.Append('"');
        foreach (var letter in value)
        {
            _ = letter >= ' ' && letter is not ('"' or '\\') ? text.Append(letter)
                : "\"\\\n\t\b\f\r".IndexOf(letter) is >= 0 and var index ? text.Append('\\').Append("\"\\ntbfr"[index])
                : text.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:X4}");
        }

        return text.Append('"');
    }

    private static ReadOnlySpan<byte> From(ReadOnlySpan<byte> bytes, long offset)
    {
        var cursor = new PacketCursor(bytes);
        cursor.Take(offset);
        return cursor.Rest;
    }

    private static ReadOnlySpan<byte> Sized(ref PacketCursor cursor)
    {
        var length = 0L;
        for (var shift = 0; shift < 35; shift += 7)
        {
            var part = cursor.Byte();
            length |= (part & 0x7FL) << shift;
            if (part < 0x80)
            {
                break;
            }
        }

        return cursor.Take(length);
    }

    // Where Java would write an exponent, Debezium writes the exact value of the binary fraction.
    private static string Format(double value)
    {
        if (JavaNumbers.IsPlain(value) || !double.IsFinite(value))
        {
            return JavaNumbers.Format(value);
        }

        var exponent = Math.Max(Math.ILogB(value) - 52, -1074);
        var mantissa = (long)Math.ScaleB(value, -exponent);
        var zeros = BitOperations.TrailingZeroCount(mantissa);
        (mantissa, exponent) = (mantissa >> zeros, exponent + zeros);
        return new ConnectDecimal(mantissa * BigInteger.Pow(exponent < 0 ? 5 : 2, Math.Abs(exponent)), Math.Max(0, -exponent))
            .ToPlainString();
    }

    private static string FormatMoment(StoredType type, long packed)
    {
        var (whole, micros) = Math.DivRem(packed < 0 ? -packed : packed, 1L << 24);
        var isTime = type == StoredType.OldTime;
        var date = $"{(whole >> 22) / 13:0000}-{(whole >> 22) % 13:00}-{(whole >> 17) & 31:00}";
        var fraction = micros == 0 ? "" : $".{micros:000000}".TrimEnd('0');
        var clock = $"{(whole >> 12) & (isTime ? 1023 : 31):00}:{(whole >> 6) & 63:00}:{whole & 63:00}{fraction}";
        return isTime ? (packed < 0 ? "-" : "") + clock : type == StoredType.Date ? date : $"{date} {clock}";
    }

    private void Write(Tag tag, ReadOnlySpan<byte> value, int depth)
    {
        // Offsets that point to the same value could otherwise multiply it.
        if (depth > MaxDepth || text.Length > maxLength)
        {
            throw new InvalidDataException("A JSON value is nested too deeply, or is too large.");
        }

        var cursor = new PacketCursor(value);
        var culture = CultureInfo.InvariantCulture;
        _ = tag switch
        {
            <= Tag.LargeArray => WriteContainer(value, tag <= Tag.LargeObject, tag is Tag.LargeObject or Tag.LargeArray ? 4 : 2, depth),
            Tag.Literal => text.Append(cursor.Byte() switch { 0 => "null", 1 => "true", _ => "false" }),
            Tag.Int16 => text.Append(culture, $"{(short)cursor.UInt16()}"),
            Tag.UInt16 => text.Append(culture, $"{cursor.UInt16()}"),
            Tag.Int32 => text.Append(culture, $"{(int)cursor.UInt32()}"),
            Tag.UInt32 => text.Append(culture, $"{cursor.UInt32()}"),
            Tag.Int64 => text.Append(culture, $"{cursor.Integer(8)}"),
            Tag.UInt64 => text.Append(culture, $"{(ulong)cursor.Integer(8)}"),
            Tag.Double => text.Append(Format(BinaryPrimitives.ReadDoubleLittleEndian(cursor.Take(8)))),
            Tag.String => AppendQuoted(text, Encoding.UTF8.GetString(Sized(ref cursor))),
            Tag.Opaque => WriteOpaque((StoredType)cursor.Byte(), new(Sized(ref cursor))),
            _ => throw new InvalidDataException($"A JSON value has the unknown type {(int)tag}."),
        };
    }

    private StringBuilder WriteContainer(ReadOnlySpan<byte> container, bool isObject, int width, int depth)
    {
        var entries = new PacketCursor(container);
        var (count, _) = (entries.Integer(width), entries.Integer(width));
        var keys = new PacketCursor(entries.Take(isObject ? count * (width + 2) : 0));
        text.Append(isObject ? '{' : '[');
        for (var index = 0L; index < count; index++)
        {
            text.Append(index > 0 ? "," : "");
            if (isObject)
            {
                var key = new PacketCursor(From(container, keys.Integer(width)));
                AppendQuoted(text, Encoding.UTF8.GetString(key.Take(keys.UInt16()))).Append(':');
            }

            var tag = (Tag)entries.Byte();
            var isInline = tag is Tag.Literal or Tag.Int16 or Tag.UInt16 || (width == 4 && tag is Tag.Int32 or Tag.UInt32);
            Write(tag, isInline ? entries.Take(width) : From(container, entries.Integer(width)), depth + 1);
        }

        return text.Append(isObject ? '}' : ']');
    }

    private StringBuilder WriteOpaque(StoredType type, PacketCursor value)
    {
        if (type == StoredType.Decimal)
        {
            var (precision, scale) = (value.Byte(), value.Byte());
            return text.Append(PackedDecimal.Read(value.Rest, precision, scale).ToPlainString());
        }

        return AppendQuoted(text, type is StoredType.Date or StoredType.OldTime or StoredType.OldDateTime or StoredType.OldTimestamp
            ? FormatMoment(type, value.Integer(8))
            : Convert.ToBase64String(value.Rest));
    }
}
