using System.Numerics;
using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Binlog;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Reads the binary format of DECIMAL: groups of nine digits, with all bits inverted for a negative number.</summary>
internal static class PackedDecimal
{
    private static ReadOnlySpan<uint> Powers => [1, 10, 100, 1000, 10_000, 100_000, 1_000_000, 10_000_000, 100_000_000, 1_000_000_000];

    public static ConnectDecimal Read(ReadOnlySpan<byte> stored, int precision, int scale)
    {
        if (precision == 0 || scale > precision
            || stored.Length != StoredColumn.DecimalBytes(precision - scale) + StoredColumn.DecimalBytes(scale))
        {
            throw new InvalidDataException("A DECIMAL has the wrong length.");
        }

        return new(precision <= 18 ? Unscaled<long>(stored, precision, scale) : Unscaled<BigInteger>(stored, precision, scale), scale);
    }

    private static T Unscaled<T>(ReadOnlySpan<byte> stored, int precision, int scale)
        where T : INumber<T>
    {
        var (value, inversion, at) = (T.Zero, stored[0] < 0x80 ? 0xFF : 0, 0);
        for (var left = precision; left > 0;)
        {
            var digits = left > scale ? ((left - scale - 1) % 9) + 1 : Math.Min(left, 9);
            var group = 0U;
            for (var end = at + StoredColumn.DecimalBytes(digits); at < end; at++)
            {
                group = (group << 8) | (uint)(stored[at] ^ inversion ^ (at == 0 ? 0x80 : 0));
            }

            value = (value * T.CreateTruncating(Powers[digits])) + T.CreateTruncating(group);
            left -= digits;
        }

        return inversion == 0 ? value : -value;
    }
}
