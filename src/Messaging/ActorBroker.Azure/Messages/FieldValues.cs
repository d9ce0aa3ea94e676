using System.Buffers.Binary;
using System.Text.Unicode;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using Amqp;
using Amqp.Types;
using static ActorBroker.Azure.Wire.TypeCodes;

namespace ActorBroker.Azure.Messages;

/// <summary>Converts between application properties and the fields that all protocols share, without changing a type.</summary>
internal static class FieldValues
{
    private const long MinTimeMs = FieldConversions.MinTimeMs;
    private const long MaxTimeMs = FieldConversions.MaxTimeMs;
    private const int DecimalBias = 6176;
    private const int DecimalExponentShift = 113;

    private static ReadOnlySpan<byte> TimeSpanName => "com.microsoft:timespan"u8;

    private static ReadOnlySpan<byte> DateTimeOffsetName => "com.microsoft:datetime-offset"u8;

    private static ReadOnlySpan<byte> UriName => "com.microsoft:uri"u8;

    /// <summary>Returns the entries of an encoded map; null if it has none.</summary>
    /// <exception cref="ConditionException">A key is not text.</exception>
    public static FieldTable? ReadTable(EncodedValue map)
    {
        List<KeyValuePair<string, object?>>? fields = null;
        for (var items = map.Items; !items.IsEnd;)
        {
            var name = items.Next().Text ?? throw ConditionException.Malformed("The name of an application property must be a string.");
            (fields ??= []).Add(new(name, Read(items.Next())));
        }

        return fields is null ? null : new([.. fields]);
    }

    /// <summary>Returns the entries of a decoded map; null if it has none.</summary>
    /// <inheritdoc cref="ReadTable(EncodedValue)"/>
    public static FieldTable? ReadTable(Map? map)
    {
        if (map is not { Count: > 0 })
        {
            return null;
        }

        var buffer = new ByteBuffer(256, autoGrow: true);
        try
        {
            buffer.PutValue(map);
        }
        catch (Exception error) when (error is not ConditionException)
        {
            throw ConditionException.Malformed($"A property has a type that is not supported: {error.Message}");
        }

        return buffer.Length <= SectionDecoder.MaxMetadataBytes
            ? ReadTable(EncodingGuard.Take(buffer.Written()))
            : throw SectionDecoder.MetadataTooLarge(buffer.Length);
    }

    /// <summary>Writes the entries of a map, and returns the number of items. Of fields with the same name, it writes the first.</summary>
    public static int PutEntries(ByteBuffer buffer, FieldTable table, bool hasSymbolKeys = false)
    {
        // A record can repeat a header, and clients reject a map that repeats a key.
        var (names, count) = (table.Count > 1 ? new HashSet<string>(table.Count) : null, 0);
        for (var index = 0; index < table.Count; index++)
        {
            var (name, value) = table.Fields[index];
            if (names?.Add(RawText.IsValid(name) ? name : ValidName(name)) != false)
            {
                var isSymbol = hasSymbolKeys && System.Text.Ascii.IsValid(name);
                buffer.PutSized(isSymbol ? Symbol8 : String8, System.Text.Encoding.UTF8.GetBytes(name));
                Put(buffer, value, hasSymbolKeys);
                count += 2;
            }
        }

        return count;
    }

    public static PreEncoded Encode(FieldTable table)
    {
        var buffer = new ByteBuffer(256, autoGrow: true);
        Put(buffer, table);
        return new(buffer.Written().ToArray());
    }

    /// <summary>Returns whether Azure's .NET SDKs can read a value as a property or an annotation.</summary>
    public static bool HasDotNetType(object? value) => value is TypedText { Type: TypedText.Encoded } encoded
        ? IsDotNetDecimal(Convert.FromBase64String(encoded.Text))
        : value is not (FieldTable or object?[] or FieldArray);

    /// <inheritdoc cref="HasDotNetType(object)"/>
    public static bool HasDotNetType(EncodedValue value) => value.IsString || value.IsSymbol || HasDotNetType(Read(value));

    /// <exception cref="ConditionException">A string or a symbol is not valid UTF-8.</exception>
    public static object? Read(EncodedValue value) => value.Code switch
    {
        Null => null,
        String8 or String32 => value.Text,
        True or False or TypeCodes.Boolean => value.IsTrue,
        SmallInt => (int)(sbyte)value.Content[0],
        Int => BinaryPrimitives.ReadInt32BigEndian(value.Content),
        SmallLong or Long => value.Int64,
        UByte => value.Content[0],
        TypeCodes.SByte => (sbyte)value.Content[0],
        UShort => (ushort)value.Unsigned!.Value,
        Short => BinaryPrimitives.ReadInt16BigEndian(value.Content),
        UInt0 or SmallUInt or UInt => (uint)value.Unsigned!.Value,
        Float => BinaryPrimitives.ReadSingleBigEndian(value.Content),
        TypeCodes.Double => BinaryPrimitives.ReadDoubleBigEndian(value.Content),
        Binary8 or Binary32 => value.Content.ToArray(),
        Symbol8 or Symbol32 => new TypedText(TypedText.Symbol, value.Text!),
        _ => TypedText.Wrap(ReadTyped(value)) ?? new TypedText(TypedText.Encoded, Convert.ToBase64String(value.Bytes)),
    };

    /// <summary>Returns null unless a .NET value has exactly the same meaning.</summary>
    private static object? ReadTyped(EncodedValue value) => value.Code switch
    {
        ULong0 or SmallULong or ULong => value.Unsigned,
        Uuid => new Guid(value.Content, bigEndian: true),
        TypeCodes.Char when BinaryPrimitives.ReadUInt32BigEndian(value.Content) is var letter and (< 0xD800 or (> 0xDFFF and <= 0xFFFF)) =>
            (char)letter,
        Timestamp when value.TimeMs is >= MinTimeMs and <= MaxTimeMs and var ms => DateTimeOffset.FromUnixTimeMilliseconds(ms).UtcDateTime,
        Decimal128 => ReadDecimal(BinaryPrimitives.ReadUInt128BigEndian(value.Content)),
        TypeCodes.Described => ReadDescribed(value.Items),
        _ => null,
    };

    private static object? ReadDescribed(ValueCursor parts)
    {
        var descriptor = parts.Next();
        var value = parts.Next();
        return !descriptor.IsSymbol ? null
            : descriptor.Is(TimeSpanName) && value.Int64 is { } span ? new TimeSpan(span)
            : descriptor.Is(DateTimeOffsetName) && value.Int64 is >= 0 and var ticks && ticks <= DateTime.MaxValue.Ticks
                ? new DateTimeOffset(ticks, TimeSpan.Zero)
            : descriptor.Is(UriName) && value.IsString && Utf8.IsValid(value.Content) ? new TypedText("uri", value.Text!)
            : null;
    }

    /// <summary>Some of Azure's SDKs write a wrong exponent, and read it back because they use only the low byte of the scale.</summary>
    private static bool IsDotNetDecimal(byte[] encoded) => encoded switch
    {
        [Decimal32, var high, var low, ..] => (((high & 0x7F) << 1) | (low >> 7)) - 101 is >= -28 and <= 21,
        [Decimal64, var high, var low, ..] => (((high & 0x7F) << 3) | (low >> 5)) - 398 is >= -28 and <= 12,
        [Decimal128, var high, var low, ..] =>
            DecimalBias - (((high & 0x7F) << 7) | (low >> 1)) is >= 0 and var scale && (byte)scale <= 28,
        _ => false,
    };

    /// <summary>Reads IEEE 754's binary integer decimal: a sign, 14 bits of exponent, and the significand.</summary>
    private static decimal? ReadDecimal(UInt128 bits)
    {
        var scale = DecimalBias - (int)((bits >> DecimalExponentShift) & 0x3FFF);
        var (digits, isNegative) = (bits & ((UInt128.One << DecimalExponentShift) - 1), bits >> 127 == 1);
        return scale is >= 0 and <= 28 && digits >> 96 == 0 && !(isNegative && digits == 0)
            ? new((int)digits, (int)(digits >> 32), (int)(digits >> 64), isNegative, (byte)scale)
            : null;
    }

    private static void PutDecimal(ByteBuffer buffer, bool isNegative, UInt128 digits, int scale)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(
            bytes, (isNegative ? UInt128.One << 127 : 0) | ((UInt128)(DecimalBias - scale) << DecimalExponentShift) | digits);
        buffer.Put(Decimal128);
        buffer.Put(bytes);
    }

    /// <summary>Returns a name as a receiver gets it. Names that differ only in bytes that are not UTF-8 become the same.</summary>
    private static string ValidName(string name) => System.Text.Encoding.UTF8.GetString(System.Text.Encoding.UTF8.GetBytes(name));

    /// <param name="hasSymbolKeys">Whether the keys of maps are symbols, as in annotations.</param>
    public static void Put(ByteBuffer buffer, object? value, bool hasSymbolKeys = false)
    {
        switch (value)
        {
            case string text when !RawText.IsValid(text):
                buffer.PutSized(Binary8, RawText.Encode(text));
                break;
            case TypedText typed:
                PutTyped(buffer, typed);
                break;
            case FieldTimestamp time:
                buffer.PutTime(long.CreateSaturating((Int128)time.Seconds * 1000));
                break;
            case FieldDecimal number:
                PutDecimal(buffer, number.Value < 0, (UInt128)Math.Abs((long)number.Value), number.Scale);
                break;
            case FieldTable table:
                var map = buffer.BeginCompound(Map32);
                buffer.EndCompound(map, PutEntries(buffer, table, hasSymbolKeys));
                break;
            case object?[] items:
                var list = buffer.BeginCompound(List32);
                Array.ForEach(items, item => Put(buffer, item, hasSymbolKeys));
                buffer.EndCompound(list, items.Length);
                break;
            case FieldArray array:
                PutArray(buffer, array.Items);
                break;
            default:
                Encoder.WriteObject(buffer, value);
                break;
        }
    }

    /// <summary>An array states the format code of its elements once.</summary>
    private static void PutArray(ByteBuffer buffer, object?[] items)
    {
        var start = buffer.BeginCompound(Array32);
        buffer.Put(items is [FieldTable, ..] ? Map32 : String32);
        foreach (var item in items)
        {
            if (item is FieldTable table)
            {
                var map = buffer.WritePos - 1;
                AmqpBitConverter.WriteLong(buffer, 0);
                buffer.EndCompound(map, PutEntries(buffer, table, hasSymbolKeys: true));
            }
            else
            {
                var text = System.Text.Encoding.UTF8.GetBytes($"{item}");
                AmqpBitConverter.WriteInt(buffer, text.Length);
                buffer.Put(text);
            }
        }

        buffer.EndCompound(start, items.Length);
    }

    private static void PutTyped(ByteBuffer buffer, TypedText typed)
    {
        switch (typed.Type is "uri" ? null : typed.Unwrap())
        {
            case null:
                PutDescribed(buffer, UriName, typed.Text);
                break;
            case TimeSpan span:
                PutDescribed(buffer, TimeSpanName, span.Ticks);
                break;
            case DateTimeOffset time:
                PutDescribed(buffer, DateTimeOffsetName, time.UtcTicks);
                break;
            case decimal number:
                var bits = decimal.GetBits(number);
                PutDecimal(
                    buffer, decimal.IsNegative(number), new((uint)bits[2], ((ulong)(uint)bits[1] << 32) | (uint)bits[0]), number.Scale);
                break;
            case string text when typed.Type == TypedText.Symbol:
                Encoder.WriteSymbol(buffer, text, smallEncoding: true);
                break;
            case string text when typed.Type == TypedText.Encoded && TryDecodeBase64(text) is { } encoded:
                buffer.Put(encoded);
                break;
            case var other:
                Encoder.WriteObject(buffer, other);
                break;
        }
    }

    private static void PutDescribed(ByteBuffer buffer, ReadOnlySpan<byte> name, object value)
    {
        buffer.Put(TypeCodes.Described);
        buffer.PutSized(Symbol8, name);
        Encoder.WriteObject(buffer, value);
    }

    /// <summary>Returns null unless the text is one valid value. Any Kafka producer can write it.</summary>
    private static byte[]? TryDecodeBase64(string text)
    {
        try
        {
            var bytes = Convert.FromBase64String(text);
            return EncodingGuard.Take(bytes).Bytes.Length == bytes.Length ? bytes : null;
        }
        catch (Exception error) when (error is FormatException or ConditionException)
        {
            return null;
        }
    }
}
