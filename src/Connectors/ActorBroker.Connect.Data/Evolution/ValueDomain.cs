using System.Globalization;
using System.Numerics;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connect.Data.Evolution;

/// <summary>What the values of a column mean. Within each family, a later kind is wider.</summary>
internal enum DomainKind
{
    Boolean,
    Integer,
    Float,
    Decimal,
    Date,

    /// <summary>A date and time, with or without a zone.</summary>
    Timestamp,

    /// <summary>A time of day, below 24 hours.</summary>
    Time,
    Duration,
    Text,
    Bytes,

    /// <summary>An array, map or struct.</summary>
    Nested,
}

/// <summary>
/// The set of values that a column stores exactly. Every sink describes its columns this way, and follows one rule: it writes a value
/// that the column <see cref="Holds"/>, and otherwise changes the column to the result of <see cref="Widen"/>, or fails.
/// </summary>
/// <param name="Kind">The meaning of the values.</param>
/// <param name="Size">The bits of a signed integer or a float, or a decimal's digits before the point.</param>
/// <param name="Scale">The fractional digits of a decimal, time, timestamp or duration.</param>
internal readonly record struct ValueDomain(DomainKind Kind, int Size = 0, int Scale = 0)
{
    public const int Unbounded = 1_000_000;

    public static ValueDomain Text => new(DomainKind.Text);

    public bool IsNumber => Kind <= DomainKind.Decimal;

    public bool HasDate => Kind is DomainKind.Date or DomainKind.Timestamp;

    public bool IsTime => Kind is DomainKind.Time or DomainKind.Duration;

    private ValueDomain AsDecimal => Kind switch
    {
        DomainKind.Boolean => new(DomainKind.Decimal, 1),
        DomainKind.Integer => new(DomainKind.Decimal, (int)Math.Ceiling((Size - 1) * Math.Log10(2))),
        DomainKind.Float => new(DomainKind.Decimal, Unbounded, Unbounded),
        _ => this,
    };

    /// <summary>Returns the domain that a value's type declares, widened if the value exceeds it, as MySQL's times can.</summary>
    public static ValueDomain Of(ConnectSchema? schema, object value) => (LogicalTypes.KindOf(schema), value) switch
    {
        (LogicalKind.Decimal or LogicalKind.None, ConnectDecimal number) => OfDecimal(schema, number),
        (LogicalKind.VariableDecimal, _) => new(DomainKind.Decimal, Unbounded, Unbounded),
        (LogicalKind.Date, _) => new(DomainKind.Date),
        (LogicalKind.LocalTimestamp or LogicalKind.Instant, _) => new(DomainKind.Timestamp, Scale: 6),
        (LogicalKind.Time, _) when LogicalTypes.ToMicros(schema!, value) is >= 0 and < EpochMicros.Day => new(DomainKind.Time, Scale: 6),
        (LogicalKind.Time or LogicalKind.Duration, _) => new(DomainKind.Duration, Scale: 6),
        (_, ConnectInstant) => new(DomainKind.Timestamp, Scale: 6),
        (_, bool) => new(DomainKind.Boolean),
        (_, sbyte) => new(DomainKind.Integer, 8),
        (_, short) => new(DomainKind.Integer, 16),
        (_, int) => new(DomainKind.Integer, 32),
        (_, long) => new(DomainKind.Integer, 64),
        (_, float) => new(DomainKind.Float, 32),
        (_, double) => new(DomainKind.Float, 64),
        (_, string) => Text,
        (_, byte[]) => new(DomainKind.Bytes),
        _ => new(DomainKind.Nested),
    };

    /// <summary>Returns the narrowest domain that has the values of both. Values of different families meet in text.</summary>
    public ValueDomain Widen(ValueDomain other)
    {
        var (low, high) = Kind <= other.Kind ? (this, other) : (other, this);
        return (low.Kind, high.Kind) switch
        {
            _ when low.Kind == high.Kind => new(Kind, Math.Max(Size, other.Size), Math.Max(Scale, other.Scale)),
            (DomainKind.Boolean, DomainKind.Integer or DomainKind.Float) => high,
            (DomainKind.Integer, DomainKind.Float) when low.Size <= 53 => new(DomainKind.Float, 64),
            _ when high.IsNumber => low.AsDecimal.Widen(high.AsDecimal),
            _ when (low.HasDate && high.HasDate) || (low.IsTime && high.IsTime) => high with { Scale = Math.Max(Scale, other.Scale) },
            (DomainKind.Text, DomainKind.Bytes) => high,
            _ => Text,
        };
    }

    /// <summary>
    /// Returns whether a value can be stored and read back unchanged. Text holds everything but bytes. Otherwise a value of another family
    /// does not fit, so a sink that parses text or gives plain numbers a unit does that first.
    /// </summary>
    public bool Holds(ConnectSchema? schema, object value)
    {
        var given = Of(schema, value);
        return Kind switch
        {
            _ when IsNumber => given.IsNumber && HoldsNumber(value),
            _ when HasDate || IsTime => (given.HasDate, given.IsTime) == (HasDate, IsTime)
                && HoldsMicros(LogicalTypes.ToMicros(schema ?? ConnectSchema.Timestamp, value)),
            DomainKind.Text => given.Kind != DomainKind.Bytes,
            DomainKind.Bytes => given.Kind is DomainKind.Bytes or DomainKind.Text,
            _ => given.Kind == Kind,
        };
    }

    /// <summary>Returns whether a date, time or duration fits, given as microseconds.</summary>
    public bool HoldsMicros(long micros) => Kind switch
    {
        DomainKind.Time when micros is < 0 or >= EpochMicros.Day => false,
        _ when EpochMicros.IsInfinite(micros) => true,
        DomainKind.Date => micros % EpochMicros.Day == 0,
        _ => Scale >= 6 || micros % (long)Math.Pow(10, 6 - Scale) == 0,
    };

    private static ValueDomain OfDecimal(ConnectSchema? schema, ConnectDecimal number)
    {
        var isDeclared = int.TryParse(schema?.GetParameter("connect.decimal.precision"), CultureInfo.InvariantCulture, out var precision);
        return new(
            DomainKind.Decimal,
            isDeclared && precision > 0 ? Math.Max(precision - number.Scale, 0) : Unbounded,
            number.Scale == LogicalTypes.UndeclaredScale ? Unbounded : Math.Max(number.Scale, 0));
    }

    private bool HoldsNumber(object value) => (Kind, value) switch
    {
        (_, bool) or (DomainKind.Float, float) => true,
        (DomainKind.Integer, sbyte or short or int or long) =>
            Size >= 64 || Convert.ToInt64(value, CultureInfo.InvariantCulture) >> (Size - 1) is 0 or -1,
        (DomainKind.Float, double number) when Size == 64 || (float)number == number || double.IsNaN(number) => true,
        (DomainKind.Decimal, ConnectDecimal number) when number.Scale >= 0 && number.Scale <= Scale
            && number.Unscaled.GetBitLength() <= (Size + (long)number.Scale) * 3 => true,
        // Readers widen a float, and would see 19.489999771118164.
        (DomainKind.Float, not double) when Size == 32 && CanonicalText.OfNumber(value) is var text =>
            text == CanonicalText.OfNumber((double)float.Parse(text, CultureInfo.InvariantCulture)),
        _ => HoldsDigits(CanonicalText.OfNumber(value)),
    };

    /// <summary>A float holds a decimal if its shortest text is that decimal, as with 19.49.</summary>
    private bool HoldsDigits(string text)
    {
        var digits = text.AsSpan().TrimStart('-').TrimStart('0');
        var whole = digits.IndexOf('.') is >= 0 and var point ? point : digits.Length;
        return !digits.ContainsAnyExceptInRange('.', '9') && Kind switch
        {
            DomainKind.Boolean => text is "0" or "1",
            DomainKind.Integer => whole == digits.Length && BigInteger.Parse(text, CultureInfo.InvariantCulture).GetBitLength() < Size,
            DomainKind.Float when Size == 32 => text == CanonicalText.OfNumber(float.Parse(text, CultureInfo.InvariantCulture)),
            DomainKind.Float => text == CanonicalText.OfNumber(double.Parse(text, CultureInfo.InvariantCulture)),
            _ => whole <= Size && digits.Length - whole - 1 <= Scale,
        };
    }
}
