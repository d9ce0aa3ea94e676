using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using static ActorBroker.Azure.Wire.TypeCodes;

namespace ActorBroker.Azure.Wire;

/// <summary>A view of one encoded value that <see cref="EncodingGuard"/> has checked. The default is a missing value.</summary>
/// <remarks>Messages are read through it, so that their values keep their bytes, and cost no objects on the way.</remarks>
internal readonly ref struct EncodedValue(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public byte Code => Bytes.IsEmpty ? Null : Bytes[0];

    public bool IsNull => Code == Null;

    public bool IsString => Code is String8 or String32;

    public bool IsSymbol => Code is Symbol8 or Symbol32;

    public bool IsBinary => Code is Binary8 or Binary32;

    public bool IsList => Code is List0 or List8 or List32;

    public bool IsMap => Code is Map8 or Map32;

    /// <summary>Gets the bytes after the format code and the size.</summary>
    public ReadOnlySpan<byte> Content => Bytes.IsEmpty ? [] : Bytes[(1 + SizeWidth(Code))..];

    /// <summary>Gets the items of a list, the alternating keys and values of a map, or a descriptor and its value.</summary>
    public ValueCursor Items => new(Content[SizeWidth(Code)..]);

    /// <summary>Gets a string or a symbol; null for any other type.</summary>
    /// <exception cref="ConditionException">The text is not valid UTF-8.</exception>
    public string? Text => !IsString && !IsSymbol ? null
        : Utf8.IsValid(Content) ? Encoding.UTF8.GetString(Content)
        : throw ConditionException.Malformed("A string or a symbol is not valid UTF-8.");

    public bool IsTrue => Code == True || (Code == TypeCodes.Boolean && Content[0] != 0);

    /// <summary>Gets an unsigned integer of any width; null for any other type.</summary>
    public ulong? Unsigned => Code switch
    {
        UInt0 or ULong0 => 0,
        UByte or SmallUInt or SmallULong => Content[0],
        UShort => BinaryPrimitives.ReadUInt16BigEndian(Content),
        UInt => BinaryPrimitives.ReadUInt32BigEndian(Content),
        ULong => BinaryPrimitives.ReadUInt64BigEndian(Content),
        _ => null,
    };

    public long? Int64 => Code == SmallLong ? (sbyte)Content[0] : Code == Long ? BinaryPrimitives.ReadInt64BigEndian(Content) : null;

    /// <summary>Gets a timestamp in milliseconds since 1970; null for any other type.</summary>
    public long? TimeMs => Code == Timestamp ? BinaryPrimitives.ReadInt64BigEndian(Content) : null;

    /// <summary>Returns the number of bytes in which a type states its size, and its count.</summary>
    public static int SizeWidth(byte code) => code < Binary8 ? 0 : (code & 0x10) == 0 ? 1 : 4;

    /// <summary>Returns the length of a value after its format code, which can exceed the bytes.</summary>
    public static long LengthOf(byte code, ReadOnlySpan<byte> rest) => SizeWidth(code) switch
    {
        0 => code < UByte ? 0 : 1 << ((code >> 4) - 5),
        1 => rest.IsEmpty ? 1 : 1 + rest[0],
        _ => rest.Length < 4 ? 4 : 4L + BinaryPrimitives.ReadUInt32BigEndian(rest),
    };

    /// <summary>Returns whether the value is this string or symbol.</summary>
    public bool Is(ReadOnlySpan<byte> text) => (IsSymbol || IsString) && Content.SequenceEqual(text);

    /// <summary>Returns the value of a map's key; a missing value if the map or the key is missing.</summary>
    public EncodedValue Find(ReadOnlySpan<byte> key)
    {
        for (var items = Items; !items.IsEnd; items.Next())
        {
            if (items.Next().Is(key))
            {
                return items.Next();
            }
        }

        return default;
    }
}

/// <summary>Reads consecutive values that <see cref="EncodingGuard"/> has checked.</summary>
internal ref struct ValueCursor(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> rest = bytes;

    public readonly bool IsEnd => rest.IsEmpty;

    /// <summary>Returns the next value. At the end it is missing, as the last fields of a list may be.</summary>
    public EncodedValue Next()
    {
        var length = 0;
        for (var missing = IsEnd ? 0 : 1; missing > 0;)
        {
            var code = rest[length++];
            (missing, length) = code == Described
                ? (missing + 1, length)
                : (missing - 1, length + (int)EncodedValue.LengthOf(code, rest[length..]));
        }

        var value = rest[..length];
        rest = rest[length..];
        return new(value);
    }
}
