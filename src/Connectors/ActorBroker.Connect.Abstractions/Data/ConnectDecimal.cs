using System.Globalization;
using System.Numerics;

namespace ActorBroker.Connect;

/// <summary>A decimal of any size: <c>Unscaled × 10^-Scale</c>. As with Java's BigDecimal, 1.5 does not equal 1.50.</summary>
public readonly record struct ConnectDecimal(BigInteger Unscaled, int Scale)
{
    // Exceeds the digits of PostgreSQL's numeric, and keeps 1E+2000000000 from exhausting memory.
    private const int MaxShift = 150_000;

    /// <summary>Creates a decimal from an unscaled big-endian two's complement integer.</summary>
    public static ConnectDecimal FromBytes(ReadOnlySpan<byte> unscaled, int scale) =>
        unscaled.IsEmpty ? throw new ConnectDataException("A Decimal needs at least one byte.") : new(new(unscaled, false, true), scale);

    /// <summary>Creates a decimal with the same digits and scale.</summary>
    public static ConnectDecimal From(decimal value) => Parse(value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Parses text such as <c>-1.50</c> or <c>1E-8</c>, retaining its scale.</summary>
    /// <exception cref="ConnectDataException">The text is not a number.</exception>
    public static ConnectDecimal Parse(ReadOnlySpan<char> text) =>
        TryParse(text, out var value) ? value : throw new ConnectDataException("The text is not a decimal number.");

    /// <summary>Parses text such as <c>-1.50</c> or <c>1E-8</c>, and returns whether it is a number.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out ConnectDecimal value)
    {
        value = default;
        var exponent = 0;
        if (text.IndexOfAny('e', 'E') is >= 0 and var mark)
        {
            if (!char.IsAsciiDigit(text[^1])
                || !int.TryParse(text[(mark + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent))
            {
                return false;
            }

            text = text[..mark];
        }

        var negative = text is ['-', ..];
        text = text is ['-' or '+', ..] ? text[1..] : text;
        var point = text.IndexOf('.');
        var scale = (point < 0 ? 0L : text.Length - point - 1) - exponent;
        var digits = point < 0 ? text : string.Concat(text[..point], text[(point + 1)..]);
        if (digits.IsEmpty || digits.ContainsAnyExceptInRange('0', '9') || scale != (int)scale)
        {
            return false;
        }

        var unscaled = digits.Length <= 18
            ? long.Parse(digits, CultureInfo.InvariantCulture)
            : BigInteger.Parse(digits, CultureInfo.InvariantCulture);
        value = new(negative ? -unscaled : unscaled, (int)scale);
        return true;
    }

    /// <summary>Returns the unscaled integer in its shortest big-endian two's complement form.</summary>
    public byte[] ToBytes() => Unscaled.ToByteArray(isUnsigned: false, isBigEndian: true);

    /// <summary>Returns the nearest double.</summary>
    public double ToDouble() => double.Parse(ToString(), CultureInfo.InvariantCulture);

    /// <summary>Returns the number with another scale, rounding halves away from zero.</summary>
    /// <exception cref="ConnectDataException">The scales are more than 150,000 apart.</exception>
    public ConnectDecimal Rescale(int scale)
    {
        var factor = BigInteger.Pow(10, CheckShift((long)scale - Scale));
        return new(scale >= Scale ? Unscaled * factor : (Unscaled + (Unscaled.Sign * (factor / 2))) / factor, scale);
    }

    /// <summary>Returns the number without an exponent.</summary>
    /// <exception cref="ConnectDataException">The scale is beyond ±150,000.</exception>
    public string ToPlainString() => Plain(Digits());

    /// <summary>Returns the text of Java's BigDecimal, which has an exponent for negative scales and tiny numbers.</summary>
    public override string ToString()
    {
        var digits = Digits();
        var exponent = digits.Length - 1L - Scale;
        return Scale >= 0 && exponent >= -6
            ? Plain(digits)
            : FormattableString.Invariant($"{Sign}{(digits.Length > 1 ? digits.Insert(1, ".") : digits)}E{exponent:+0;-0}");
    }

    private string Sign => Unscaled.Sign < 0 ? "-" : "";

    private string Digits() => BigInteger.Abs(Unscaled).ToString(CultureInfo.InvariantCulture);

    private string Plain(string digits)
    {
        var shift = CheckShift(Scale);
        if (Scale <= 0)
        {
            return Unscaled.IsZero ? "0" : Sign + digits + new string('0', shift);
        }

        digits = digits.PadLeft(shift + 1, '0');
        return Sign + digits.Insert(digits.Length - shift, ".");
    }

    private static int CheckShift(long shift) => Math.Abs(shift) <= MaxShift
        ? (int)Math.Abs(shift)
        : throw new ConnectDataException($"The Decimal would need more than {MaxShift} digits.");
}
