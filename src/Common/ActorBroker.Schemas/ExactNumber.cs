using System.Globalization;
using System.Numerics;

namespace ActorBroker.Schemas;

/// <summary>A JSON number without rounding: <paramref name="Significand"/> times ten to the <paramref name="Exponent"/>.</summary>
internal readonly record struct ExactNumber(BigInteger Significand, int Exponent)
{
    public static readonly ExactNumber One = new(1, 0);

    private const int MaxExponent = 9_999;

    private string Sign => Significand.Sign < 0 ? "-" : "";

    private string Digits => BigInteger.Abs(Significand).ToString(CultureInfo.InvariantCulture);

    public static ExactNumber Parse(string text)
    {
        var parts = text.Split('e', 'E');
        if (!int.TryParse(parts is [_, var given] ? given : "0", CultureInfo.InvariantCulture, out var exponent)
            || exponent is > MaxExponent or < -MaxExponent)
        {
            throw new FormatException($"the exponent of {SchemaJson.Excerpt(text)} must be between -{MaxExponent} and {MaxExponent}");
        }

        var point = parts[0].IndexOf('.');
        return new ExactNumber(
            BigInteger.Parse(point < 0 ? parts[0] : parts[0].Remove(point, 1), CultureInfo.InvariantCulture),
            point < 0 ? exponent : exponent - (parts[0].Length - point - 1));
    }

    /// <summary>Formats like Java's <c>Double.toString</c>, which gives the shortest digits since Java 19.</summary>
    public static string FormatAsJava(double value)
    {
        var shortest = value.ToString(Math.Abs(value) == double.Epsilon ? "E1" : "R", CultureInfo.InvariantCulture);
        if (!double.IsFinite(value))
        {
            return $"\"{shortest}\"";
        }

        if (Math.Abs(value) is 0 or (>= 1e-3 and < 1e7))
        {
            return shortest.Contains('.') ? shortest : shortest + ".0";
        }

        var number = Parse(shortest).Trim();
        var digits = number.Digits;
        return $"{number.Sign}{digits[0]}.{digits[1..].PadRight(1, '0')}E{number.Exponent + digits.Length - 1}";
    }

    public int CompareTo(ExactNumber other) => AlignedWith(other).CompareTo(other.AlignedWith(this));

    public bool IsMultipleOf(ExactNumber other) => (AlignedWith(other) % other.AlignedWith(this)).IsZero;

    /// <summary>Gives equal numbers one representation, in which integers of ordinary size have no exponent.</summary>
    public ExactNumber Normalize() =>
        Trim() switch { { Exponent: > 0 and < 20 } whole => new(whole.AlignedWith(One), 0), var rest => rest };

    /// <summary>Formats like Java's <c>BigDecimal.toString</c>.</summary>
    public override string ToString()
    {
        var digits = Digits;
        var magnitude = Exponent + digits.Length - 1;
        if (Exponent > 0 || magnitude < -6)
        {
            return $"{Sign}{(digits.Length > 1 ? digits.Insert(1, ".") : digits)}E{magnitude:+0;-0}";
        }

        digits = digits.PadLeft(1 - Exponent, '0');
        return Sign + (Exponent == 0 ? digits : digits.Insert(digits.Length + Exponent, "."));
    }

    private ExactNumber Trim()
    {
        var digits = Digits;
        var zeros = digits.Length - digits.AsSpan().TrimEnd('0').Length;
        return Significand.IsZero ? default : new ExactNumber(Significand / BigInteger.Pow(10, zeros), Exponent + zeros);
    }

    private BigInteger AlignedWith(ExactNumber other) => Significand * BigInteger.Pow(10, Math.Max(0, Exponent - other.Exponent));
}
