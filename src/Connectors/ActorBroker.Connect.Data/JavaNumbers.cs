using System.Globalization;
using System.Numerics;

namespace ActorBroker.Connect.Data;

/// <summary>Formats, parses and narrows numbers as Java 17 does.</summary>
internal static class JavaNumbers
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>Returns whether Java writes the number without an exponent.</summary>
    public static bool IsPlain(double value) => Math.Abs(value) is 0 or (>= 1e-3 and < 1e7);

    public static string Format(double value) =>
        Format(value, Math.Abs(value) == double.Epsilon ? value.ToString("E1", Invariant) : value.ToString(Invariant), precisionBits: 53);

    public static string Format(float value) =>
        Format(value, Math.Abs(value) == float.Epsilon ? value.ToString("E1", Invariant) : value.ToString(Invariant), precisionBits: 24);

    /// <summary>Returns the low 64 bits of the integer part.</summary>
    public static long Truncate(ConnectDecimal value)
    {
        // 10^64 is a multiple of 2^64, and a number has fewer digits than bits.
        if (value.Scale <= -64 || value.Scale > value.Unscaled.GetBitLength())
        {
            return 0;
        }

        var factor = BigInteger.Pow(10, Math.Abs(value.Scale));
        return long.CreateTruncating(value.Scale > 0 ? value.Unscaled / factor : value.Unscaled * factor);
    }

    /// <summary>Converts a number to a numeric type. Integers wrap; floats saturate at 32 or 64 bits, and then wrap.</summary>
    public static object Cast(object number, ConnectType type) => (number, type) switch
    {
        (ConnectDecimal value, ConnectType.Float32) => float.Parse(value.ToString(), Invariant),
        (ConnectDecimal value, ConnectType.Float64) => value.ToDouble(),
        (ConnectDecimal value, _) => FromInteger(Truncate(value), type),
        (float or double, ConnectType.Float32) => Convert.ToSingle(number, Invariant),
        (float or double, ConnectType.Float64) => Convert.ToDouble(number, Invariant),
        (float or double, ConnectType.Int64) => long.CreateSaturating(Convert.ToDouble(number, Invariant)),
        (float or double, _) => FromInteger(int.CreateSaturating(Convert.ToDouble(number, Invariant)), type),
        (sbyte or short or int or long, _) => FromInteger(Convert.ToInt64(number, Invariant), type),
        _ => throw new ConnectDataException($"Cannot convert {ConnectValues.Describe(number)} to a number."),
    };

    public static object FromInteger(long value, ConnectType type) => type switch
    {
        ConnectType.Int8 => (object)(sbyte)value,
        ConnectType.Int16 => (short)value,
        ConnectType.Int32 => (int)value,
        ConnectType.Float32 => (float)value,
        ConnectType.Float64 => (double)value,
        _ => value,
    };

    /// <summary>Parses a number that must fit the type, or returns null.</summary>
    public static object? TryParse(string text, ConnectType type) => type switch
    {
        ConnectType.Int8 => TryParseInteger<sbyte>(text),
        ConnectType.Int16 => TryParseInteger<short>(text),
        ConnectType.Int32 => TryParseInteger<int>(text),
        ConnectType.Int64 => TryParseInteger<long>(text),
        ConnectType.Float32 => TryParseFloat<float>(text),
        _ => TryParseFloat<double>(text),
    };

    private static object? TryParseInteger<T>(string text)
        where T : INumber<T> =>
        !text.EndsWith('\0') && T.TryParse(text, NumberStyles.AllowLeadingSign, Invariant, out var value) ? value : null;

    private static object? TryParseFloat<T>(ReadOnlySpan<char> text)
        where T : INumber<T>
    {
        text = text.Trim();
        if (text.TrimStart("+-") is not ("NaN" or "Infinity"))
        {
            text = text is [.., 'f' or 'F' or 'd' or 'D'] ? text[..^1] : text;
            if (text is not [.., '.' or (>= '0' and <= '9')])
            {
                return null;
            }
        }

        return T.TryParse(text, NumberStyles.Float, Invariant, out var value) ? value : null;
    }

    private static string Format(double value, string shortest, int precisionBits)
    {
        if (!double.IsFinite(value) || IsPlain(value))
        {
            return double.IsInteger(value) ? shortest + ".0" : shortest;
        }

        var number = ConnectDecimal.Parse(shortest);
        if (double.IsInteger(value) && Math.ILogB(value) is < 63 and var bits)
        {
            // Java 17 prints whole numbers with more digits than the shortest form needs, as in 1.23456792E8 for a float.
            number = new ConnectDecimal((long)value, 0).Rescale(-(int)(Math.Max(0, bits - precisionBits - 1) * Math.Log10(2)));
        }

        var digits = BigInteger.Abs(number.Unscaled).ToString(Invariant);
        var fraction = digits[1..].TrimEnd('0').PadRight(1, '0');
        return string.Create(Invariant, $"{(value < 0 ? "-" : "")}{digits[0]}.{fraction}E{digits.Length - 1 - number.Scale}");
    }
}
