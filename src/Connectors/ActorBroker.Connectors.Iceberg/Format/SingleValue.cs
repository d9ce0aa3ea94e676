using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace ActorBroker.Connectors.Iceberg.Format;

/// <summary>Iceberg's binary form of one value (appendix D of the specification), in which bounds and partition values are held.</summary>
internal static class SingleValue
{
    public static byte[] Of(int value)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, value);
        return bytes;
    }

    public static byte[] Of(long value)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        return bytes;
    }

    public static byte[] Of(BigInteger unscaled) => unscaled.ToByteArray(isUnsigned: false, isBigEndian: true);

    /// <summary>Reads an int or a long. A widened column has both.</summary>
    public static long ToInteger(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(int) ? BinaryPrimitives.ReadInt32LittleEndian(value) : BinaryPrimitives.ReadInt64LittleEndian(value);

    public static double ToReal(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(float) ? BinaryPrimitives.ReadSingleLittleEndian(value) : BinaryPrimitives.ReadDoubleLittleEndian(value);

    public static BigInteger ToUnscaled(ReadOnlySpan<byte> value) => new(value, isUnsigned: false, isBigEndian: true);

    public static bool IsNaN(IcebergKind kind, ReadOnlySpan<byte> value) =>
        kind is IcebergKind.Float or IcebergKind.Double && double.IsNaN(ToReal(value));

    /// <summary>
    /// Returns one of four bits for the signs of a UUID's halves. Java's library compares the halves as signed numbers, unlike Parquet
    /// and other readers. So bounds are right for every reader only if all UUIDs have the same signs.
    /// </summary>
    public static int UuidSigns(ReadOnlySpan<byte> uuid) => 1 << ((uuid[0] >> 7) + (2 * (uuid[8] >> 7)));

    /// <summary>Extends a decimal's sign to fill the destination.</summary>
    public static void Pad(ReadOnlySpan<byte> unscaled, Span<byte> destination)
    {
        destination.Fill(unscaled[0] > 127 ? byte.MaxValue : (byte)0);
        unscaled.CopyTo(destination[^unscaled.Length..]);
    }

    /// <summary>Compares two values that are not NaN. Negative zero precedes zero.</summary>
    public static int Compare(IcebergKind kind, ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) => kind switch
    {
        IcebergKind.Float or IcebergKind.Double => Rank(ToReal(left)).CompareTo(Rank(ToReal(right))),
        IcebergKind.Decimal when left.Length != right.Length => ToUnscaled(left).CompareTo(ToUnscaled(right)),
        IcebergKind.Decimal when left[0] != right[0] => ((sbyte)left[0]).CompareTo((sbyte)right[0]),
        IcebergKind.Int or IcebergKind.Long or (>= IcebergKind.Date and <= IcebergKind.Timestamptz) =>
            ToInteger(left).CompareTo(ToInteger(right)),
        _ => left.SequenceCompareTo(right),
    };

    /// <summary>Returns the first code points of a string, or the first bytes of a binary.</summary>
    public static byte[] Truncate(IcebergKind kind, byte[] value, int length)
    {
        if (kind != IcebergKind.String)
        {
            return kind == IcebergKind.Binary && value.Length > length ? value[..length] : value;
        }

        for (var i = 0; i < value.Length; i++)
        {
            if ((value[i] & 0xC0) != 0x80 && length-- == 0)
            {
                return value[..i];
            }
        }

        return value;
    }

    /// <summary>Returns a short value that is not less than this one, or null if there is none.</summary>
    public static byte[]? TruncateUpward(IcebergKind kind, byte[] value, int length)
    {
        var prefix = Truncate(kind, value, length);
        if (prefix.Length == value.Length)
        {
            return value;
        }

        for (var end = prefix.Length; end > 0;)
        {
            if (kind == IcebergKind.Binary)
            {
                if (prefix[--end] < byte.MaxValue)
                {
                    return [.. prefix[..end], (byte)(prefix[end] + 1)];
                }

                continue;
            }

            Rune.DecodeLastFromUtf8(prefix.AsSpan(0, end), out var last, out var size);
            end -= size;
            if (Rune.TryCreate(last.Value == 0xD7FF ? 0xE000 : last.Value + 1, out var next))
            {
                return [.. prefix[..end], .. Encoding.UTF8.GetBytes(next.ToString())];
            }
        }

        return null;
    }

    private static long Rank(double value) => BitConverter.DoubleToInt64Bits(value) is var bits && bits < 0 ? bits ^ long.MaxValue : bits;
}
