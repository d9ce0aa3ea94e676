using System.Globalization;
using System.Numerics;
using ActorBroker.Connect;

namespace ActorBroker.Sql.Language.Types;

/// <summary>The value of a DECIMAL: <c>Unscaled × 10^-Scale</c>. Values compare numerically, so 1.5 equals 1.50.</summary>
internal readonly record struct SqlDecimal(BigInteger Unscaled, int Scale) : IComparable<SqlDecimal>
{
    /// <summary>The maximum number of digits, which bounds the cost of one operation.</summary>
    public const int MaxPrecision = 1000;

    private static readonly BigInteger[] Powers = [.. Enumerable.Range(0, 80).Select(exponent => BigInteger.Pow(10, exponent))];

    /// <summary>Gets the smallest type that holds the value without losing trailing zeros.</summary>
    public SqlType Type
    {
        get
        {
            var digits = BigInteger.Abs(Unscaled).ToString(CultureInfo.InvariantCulture).Length;
            return Scale < 0 ? SqlType.Decimal(digits - Scale, 0) : SqlType.Decimal(Math.Max(digits, Scale + 1), Scale);
        }
    }

    public static SqlDecimal operator +(SqlDecimal left, SqlDecimal right)
    {
        var scale = Math.Max(left.Scale, right.Scale);
        return new(left.Rescale(scale).Unscaled + right.Rescale(scale).Unscaled, scale);
    }

    public static SqlDecimal operator -(SqlDecimal value) => new(-value.Unscaled, value.Scale);

    public static SqlDecimal operator -(SqlDecimal left, SqlDecimal right) => left + -right;

    public static SqlDecimal operator *(SqlDecimal left, SqlDecimal right) => new(left.Unscaled * right.Unscaled, left.Scale + right.Scale);

    public static SqlDecimal operator %(SqlDecimal left, SqlDecimal right)
    {
        var scale = Math.Max(left.Scale, right.Scale);
        return new(left.Rescale(scale).Unscaled % right.Rescale(scale).Unscaled, scale);
    }

    public static SqlDecimal From(ConnectDecimal value) => new(value.Unscaled, value.Scale);

    /// <summary>Returns the shortest decimal that converts back to the double.</summary>
    public static SqlDecimal From(double value) => Parse(value.ToString(CultureInfo.InvariantCulture));

    public static SqlDecimal Parse(ReadOnlySpan<char> text) => TryParse(text, out var value)
        ? value
        : throw new SqlValueException($"The value is not a decimal number of at most {MaxPrecision} digits.");

    /// <summary>Parses text such as <c>-1.50</c> or <c>1E-8</c>, retaining its scale.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out SqlDecimal value)
    {
        ConnectDecimal parsed = default;
        var valid = text.Length <= 2 * MaxPrecision && ConnectDecimal.TryParse(text, out parsed);
        value = From(parsed);
        return valid && value.Scale is >= -MaxPrecision and <= MaxPrecision;
    }

    public ConnectDecimal ToConnect() => new(Unscaled, Scale);

    // Both operands of the division are exact doubles, so its result is correctly rounded.
    public double ToDouble() => Scale is >= 0 and <= 15 && Unscaled.GetBitLength() <= 53
        ? (double)Unscaled / (double)Powers[Scale]
        : ToConnect().ToDouble();

    /// <summary>Returns the value with another scale. By default, halves round away from zero.</summary>
    public SqlDecimal Rescale(int scale, MidpointRounding rounding = MidpointRounding.AwayFromZero) => scale.CompareTo(Scale) switch
    {
        0 => this,
        > 0 => new(Unscaled * PowerOfTen((long)scale - Scale), scale),
        _ => new(Quotient(Unscaled, PowerOfTen((long)Scale - scale), rounding), scale),
    };

    /// <summary>Returns the quotient, rounded to the scale.</summary>
    public SqlDecimal Divide(SqlDecimal divisor, int scale)
    {
        var shift = (long)scale + divisor.Scale - Scale;
        var dividend = Unscaled * PowerOfTen(Math.Max(shift, 0));
        return new(Quotient(dividend, divisor.Unscaled * PowerOfTen(Math.Max(-shift, 0)), MidpointRounding.AwayFromZero), scale);
    }

    /// <summary>Rounds the value to the scale of a DECIMAL type.</summary>
    /// <exception cref="SqlValueException">The value has too many integer digits.</exception>
    public SqlDecimal Fit(SqlType type)
    {
        var result = Rescale(type.Scale);
        return BigInteger.Abs(result.Unscaled) < PowerOfTen(type.Precision)
            ? result
            : throw new SqlValueException($"Numeric overflow: the value does not fit {type}. Use a DECIMAL with a higher precision.");
    }

    public int CompareTo(SqlDecimal other) => (this - other).Unscaled.Sign;

    public bool Equals(SqlDecimal other) => CompareTo(other) == 0;

    public override int GetHashCode()
    {
        var digits = Unscaled;
        while (!digits.IsZero && (digits % 10).IsZero)
        {
            digits /= 10;
        }

        return digits.GetHashCode();
    }

    /// <summary>Returns the digits without an exponent.</summary>
    public override string ToString() => ToConnect().ToPlainString();

    private static BigInteger PowerOfTen(long exponent) => exponent < Powers.Length ? Powers[exponent]
        : exponent <= 4 * MaxPrecision ? BigInteger.Pow(10, (int)exponent)
        : throw new SqlValueException($"Numeric overflow: a DECIMAL has at most {MaxPrecision} digits.");

    private static BigInteger Quotient(BigInteger dividend, BigInteger divisor, MidpointRounding rounding)
    {
        var (quotient, remainder) = BigInteger.DivRem(dividend, divisor);
        var direction = remainder.Sign * divisor.Sign;
        return quotient + rounding switch
        {
            MidpointRounding.ToZero => 0,
            MidpointRounding.ToPositiveInfinity => Math.Max(direction, 0),
            MidpointRounding.ToNegativeInfinity => Math.Min(direction, 0),
            MidpointRounding.AwayFromZero => BigInteger.Abs(remainder) * 2 >= BigInteger.Abs(divisor) ? direction : 0,
            _ => throw new ArgumentOutOfRangeException(nameof(rounding)),
        };
    }
}
