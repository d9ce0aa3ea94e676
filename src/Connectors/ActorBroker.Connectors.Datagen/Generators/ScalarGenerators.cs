using System.Globalization;
using System.Numerics;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>Generators for numbers, booleans, enums and bytes.</summary>
internal static class ScalarGenerators
{
    private const int MaxPrecision = 1_000;

    // Dates and timestamps without a range are in the years 2020 to 2029.
    private const long FirstDay = 18_262;
    private const long EndDay = 21_915;
    private const long DayMs = ConnectInstant.DayMs;

    public static ValueGenerator Create(AvroType type, GenerationHints hints)
    {
        switch (type.Kind)
        {
            case AvroKind.Boolean:
                var odds = hints.Real("odds") ?? 0.5;
                return odds is >= 0 and <= 1
                    ? state => state.Output.WriteBoolean(state.Random.NextDouble() < odds)
                    : throw hints.Error("odds", "must be from 0 to 1");
            case AvroKind.Int or AvroKind.Long:
                var limits = LimitsOf(type);
                var (min, end) = hints.Range((range, name) => range.Integer(name, limits.Min, limits.Max), limits.Min, limits.Max)
                    ?? TimeRangeOf(type) ?? limits;
                return state => state.Output.WriteLong(state.Random.Next(min, end));
            case AvroKind.Float:
                var floats = Reals<float>(hints);
                return state => state.Output.WriteFloat(floats(state.Random));
            case AvroKind.Double:
                var doubles = Reals<double>(hints);
                return state => state.Output.WriteDouble(doubles(state.Random));
            case AvroKind.Enum:
                return type.Symbols.Count > 0
                    ? state => state.Output.WriteEnum(state.Random.Next(type.Symbols.Count))
                    : throw new FormatException($"the {type} has no symbols");
            case AvroKind.Fixed when type.Size > GenerationState.MaxBytes:
                throw new FormatException($"the {type} exceeds {GenerationState.MaxBytes} bytes");
            case AvroKind.Bytes or AvroKind.Fixed when type.LogicalType == "decimal":
                return Decimals(type, hints);
            case AvroKind.Fixed:
                return state => state.Output.WriteFixed(state.Random.NextBytes(type.Size));
            case AvroKind.Bytes:
                var length = hints.Length(GenerationState.MaxBytes) ?? LengthRange.Default;
                return state => state.Output.WriteBytes(state.Random.NextBytes(length.Next(state.Random)));
            default:
                return static state => state.Output.WriteNull();
        }
    }

    /// <summary>Returns the values that an int or a long can have once it is mapped to Connect.</summary>
    public static (long Min, long Max) LimitsOf(AvroType type) => (type.Kind, MeaningOf(type)) switch
    {
        (AvroKind.Long, _) => (long.MinValue, long.MaxValue),
        (_, "time-millis") => (0, DayMs),
        (_, "int8") => (sbyte.MinValue, sbyte.MaxValue),
        (_, "int16") => (short.MinValue, short.MaxValue),
        _ => (int.MinValue, int.MaxValue),
    };

    /// <summary>Returns the logical type, which Connect's properties can also declare, or else the narrower integer type.</summary>
    private static string? MeaningOf(AvroType type) => type.LogicalType ?? type.TextProperty("connect.name") switch
    {
        var name when name == ConnectSchema.Date.Name => "date",
        var name when name == ConnectSchema.Time.Name => "time-millis",
        var name when name == ConnectSchema.Timestamp.Name => "timestamp-millis",
        _ => type.TextProperty("connect.type"),
    };

    private static (long Min, long End)? TimeRangeOf(AvroType type) => (type.Kind, MeaningOf(type)?.Replace("local-", "")) switch
    {
        (AvroKind.Int, "date") => (FirstDay, EndDay),
        (AvroKind.Long, "time-micros") => (0, DayMs * 1_000),
        (AvroKind.Long, "timestamp-millis") => (FirstDay * DayMs, EndDay * DayMs),
        (AvroKind.Long, "timestamp-micros") => (FirstDay * DayMs * 1_000, EndDay * DayMs * 1_000),
        (AvroKind.Long, "timestamp-nanos") => (FirstDay * DayMs * 1_000_000, EndDay * DayMs * 1_000_000),
        _ => null,
    };

    private static Func<SeededRandom, T> Reals<T>(GenerationHints hints)
        where T : struct, IFloatingPointIeee754<T>, IMinMaxValue<T>
    {
        var (min, end) = hints.Range<T>(
            static (range, name) => range.Real(name, double.CreateChecked(T.MaxValue)) is { } bound ? T.CreateChecked(bound) : null,
            T.MinValue, T.MaxValue) ?? (T.Zero, T.One);
        return random => T.Clamp(T.Lerp(min, end, T.CreateChecked(random.NextDouble())), min, T.BitDecrement(end));
    }

    private static ValueGenerator Decimals(AvroType type, GenerationHints hints)
    {
        if (!int.TryParse(SchemaJson.NumberOf(type.Property("precision")), CultureInfo.InvariantCulture, out var precision)
            || precision is < 1 or > MaxPrecision || type.DecimalScale is < 0 or > MaxPrecision
            || type is { Kind: AvroKind.Fixed, Size: 0 })
        {
            throw new FormatException($"the decimal {hints.Path} needs a precision from 1 to {MaxPrecision}, and a valid scale and size");
        }

        var limit = BigInteger.Pow(10, precision);
        if (type.Kind == AvroKind.Fixed)
        {
            limit = BigInteger.Min(limit, BigInteger.One << ((8 * Math.Min(type.Size, MaxPrecision)) - 1));
        }

        var (min, end) = hints.Range((range, name) => Unscaled(range, name, type.DecimalScale), 1 - limit, limit) ?? (1 - limit, limit);
        if (min <= -limit || end > limit)
        {
            throw hints.Error("range", $"exceeds the precision of {precision} digits");
        }

        return state =>
        {
            var number = state.Random.NextBig(min, end);
            var bytes = number.ToByteArray(isBigEndian: true);
            if (type.Kind == AvroKind.Bytes)
            {
                state.Output.WriteBytes(bytes);
            }
            else
            {
                state.Output.WriteFixed([.. Enumerable.Repeat((byte)(number.Sign < 0 ? 0xFF : 0), type.Size - bytes.Length), .. bytes]);
            }
        };
    }

    /// <summary>Rounds up, which keeps a minimum included and a maximum excluded.</summary>
    private static BigInteger? Unscaled(GenerationHints range, string name, int scale)
    {
        if (range.Real(name) is not { } bound)
        {
            return null;
        }

        var exact = ConnectDecimal.Parse(bound.ToString("R", CultureInfo.InvariantCulture));
        var shift = scale - exact.Scale;
        var (quotient, rest) = BigInteger.DivRem(
            exact.Unscaled * BigInteger.Pow(10, Math.Max(shift, 0)), BigInteger.Pow(10, Math.Max(-shift, 0)));
        return rest > 0 ? quotient + 1 : quotient;
    }
}
