using System.Globalization;
using System.Numerics;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Rows;

/// <summary>Converts values to their columns' types. It rejects a value that the column would change. Not thread-safe.</summary>
internal sealed class ColumnValues(RowRules rules)
{
    private static readonly BigInteger[] Powers =
        [.. Enumerable.Range(0, IcebergType.MaxPrecision + 1).Select(static n => BigInteger.Pow(10, n))];

    private readonly ConnectJsonWriter json = new() { ReplaceNullWithDefault = false, AcceptsSchemalessLogicals = true };

    /// <summary>Gets or sets whether the values are a database's, so that their types are what they mean.</summary>
    public bool IsChange { get => field || rules.TrustsTypes; set; }

    /// <summary>Returns the text of a map's key, or of a route field.</summary>
    public static string NameOf(object? value) => value switch
    {
        string text => text,
        bool flag => flag ? "true" : "false",
        double number => JavaNumbers.Format(number),
        float number => JavaNumbers.Format(number),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };

    /// <exception cref="FormatException">The value does not fit the column. The message completes "The value".</exception>
    public void Append(ColumnBuffer buffer, ConnectSchema? schema, object value)
    {
        var type = buffer.Column.Field.Type;
        if (type.Unit is not null || rules.HasInferredTypes || IsChange || (rules.Evolves && schema is not null))
        {
            value = Exactly(type, schema, value);
        }

        switch (type.Kind)
        {
            case IcebergKind.String:
                buffer.AddText(value as string ?? ToText(schema, value));
                break;
            case IcebergKind.Long:
                buffer.AddInt64(value is long exact ? exact : ToInteger(schema, value));
                break;
            case IcebergKind.Int:
                buffer.AddInt32(Narrow(value is int small ? small : ToInteger(schema, value)));
                break;
            case IcebergKind.Double:
                buffer.AddInt64(BitConverter.DoubleToInt64Bits(ToReal(value)));
                break;
            case IcebergKind.Float:
                var real = ToReal(value);
                buffer.AddInt32(float.IsInfinity((float)real) && double.IsFinite(real) ? throw TooLarge()
                    : BitConverter.SingleToInt32Bits((float)real));
                break;
            case IcebergKind.Boolean:
                var flag = value as bool?
                    ?? (value is string word && bool.TryParse(word, out var parsed) ? parsed : throw IsNot("true or false"));
                buffer.Reserve(1)[0] = flag ? (byte)1 : (byte)0;
                break;
            case IcebergKind.Decimal:
                AppendDecimal(buffer, schema, ToDecimal(value));
                break;
            case IcebergKind.Date:
                buffer.AddInt32(ToDays(schema, value));
                break;
            case IcebergKind.Time:
                buffer.AddInt64(ToTime(schema, value) is >= 0 and < EpochMicros.Day and var time ? time : throw IsNot("a time of day"));
                break;
            case IcebergKind.Timestamp or IcebergKind.Timestamptz:
                buffer.AddInt64(ToTimestamp(schema, value, isLocal: type.Kind == IcebergKind.Timestamp));
                break;
            case IcebergKind.Uuid when value is string text:
                (Guid.TryParse(text, out var uuid) ? uuid : throw IsNot("a UUID"))
                    .TryWriteBytes(buffer.Reserve(16), bigEndian: true, out _);
                break;
            case IcebergKind.Binary:
                buffer.AddBytes(ToBytes(value));
                break;
            default:
                var bytes = ToBytes(value);
                bytes.CopyTo(
                    buffer.Reserve(bytes.Length == type.FixedLength ? bytes.Length : throw IsNot($"{type.FixedLength} bytes long")));
                break;
        }
    }

    /// <summary>Returns a scalar's text, and anything else as JSON.</summary>
    public string ToText(ConnectSchema? schema, object value) => value switch
    {
        int or long when ColumnDomains.UnitOf(schema) is not null => CanonicalText.Of(schema, value)!,
        ConnectDecimal or ConnectStruct when IsChange && ValueDomain.Of(schema, value).IsNumber => LogicalTypes.ToDecimalText(value),
        ConnectDecimal { Scale: > IcebergType.MaxPrecision } => LogicalTypes.ToDecimalText(value),
        ConnectStruct when rules.MapsDebeziumTypes && LogicalTypes.KindOf(schema) == LogicalKind.VariableDecimal =>
            LogicalTypes.ToDecimalText(value),
        ConnectInstant instant when !EpochMicros.FitsDateTime(EpochMicros.Multiply(instant.Milliseconds, 1000)) =>
            NameOf(instant.Milliseconds),
        ConnectInstant instant => instant.ToDateTimeOffset().ToString(schema?.LogicalType switch
        {
            ConnectLogicalType.Date => "yyyy-MM-dd",
            ConnectLogicalType.Time => "HH:mm:ss.fff",
            _ => "yyyy-MM-dd'T'HH:mm:ss.fff'Z'",
        }, CultureInfo.InvariantCulture),
        ConnectStruct or ConnectMap or byte[] or IReadOnlyList<object?> =>
            Encoding.UTF8.GetString(json.Payload(new((value as ConnectStruct)?.Schema ?? schema, value))),
        _ => NameOf(value),
    };

    private static FormatException IsNot(string what) => new($"is not {what}");

    private static FormatException TooLarge() => new("is out of range");

    private static int Narrow(long value) => value == (int)value ? (int)value : throw TooLarge();

    private static long ToInteger(ConnectSchema? schema, object value)
    {
        if (value is long or int or short or sbyte)
        {
            return Convert.ToInt64(value, CultureInfo.InvariantCulture);
        }

        if (value is ConnectInstant instant)
        {
            return schema?.LogicalType == ConnectLogicalType.Date ? instant.Days : instant.Milliseconds;
        }

        var number = ToDecimal(value);
        var whole = Rescale(number, 0);
        return IsRounded(number, whole) ? throw IsNot("an integer")
            : whole.Unscaled >= long.MinValue && whole.Unscaled <= long.MaxValue ? (long)whole.Unscaled
            : throw TooLarge();
    }

    private static double ToReal(object value) => value switch
    {
        double number => number,
        float or long or int or short or sbyte => Convert.ToDouble(value, CultureInfo.InvariantCulture),
        string text when text is "NaN" or "Infinity" or "-Infinity" || ConnectDecimal.TryParse(text.AsSpan().Trim(), out _) =>
            double.Parse(text, CultureInfo.InvariantCulture) is var number && (double.IsFinite(number) || char.IsLetter(text[^1]))
                ? number
                : throw TooLarge(),
        _ => ToDecimal(value).ToDouble(),
    };

    private static ConnectDecimal ToDecimal(object value) => value switch
    {
        ConnectDecimal number => number,
        ConnectStruct row when LogicalTypes.KindOf(row.Schema) == LogicalKind.VariableDecimal => LogicalTypes.ToDecimal(row),
        string or double or float or long or int or short or sbyte when ConnectDecimal.TryParse(NameOf(value), out var number) => number,
        _ => throw IsNot("a number"),
    };

    private static ConnectDecimal Rescale(ConnectDecimal number, int scale) =>
        number.Scale == scale ? number : Math.Abs((long)number.Scale) <= 20_000 ? number.Rescale(scale) : throw TooLarge();

    private static bool IsRounded(ConnectDecimal number, ConnectDecimal result) =>
        result.Scale < number.Scale && result.Rescale(number.Scale) != number;

    private static byte[] ToBytes(object value) => value switch
    {
        byte[] bytes => bytes,
        string text when System.Buffers.Text.Base64.IsValid(text) => Convert.FromBase64String(text),
        _ => throw IsNot("bytes or base64"),
    };

    private static int ToDays(ConnectSchema? schema, object value) => (LogicalTypes.KindOf(schema), value) switch
    {
        (var kind, _) when kind.HasDate() => LogicalTypes.ToDays(schema!, value),
        (LogicalKind.None, ConnectInstant instant) => instant.Days,
        (LogicalKind.None, string text) when EpochMicros.TryParse(text, out var micros, out var hasOffset) && !hasOffset
            && micros % EpochMicros.Day == 0 => Narrow(micros / EpochMicros.Day),
        (LogicalKind.None, not string) => Narrow(ToInteger(null, value)),
        _ => throw IsNot("a date"),
    };

    private static long ToTime(ConnectSchema? schema, object value) => (LogicalTypes.KindOf(schema), value) switch
    {
        (LogicalKind.Time or LogicalKind.ZonedTime, _) => LogicalTypes.ToMicros(schema!, value),
        (LogicalKind.None, string text) when EpochMicros.TryParseTime(text, out var micros) => micros,
        (LogicalKind.None, not string) => FromMillis(value),
        _ => throw IsNot("a time of day"),
    };

    private static long ToTimestamp(ConnectSchema? schema, object value, bool isLocal)
    {
        var kind = LogicalTypes.KindOf(schema);
        if (value is string text && EpochMicros.TryParse(text, out var micros, out var hasOffset))
        {
            // As in Java, a column without a zone gets the text's local time.
            return isLocal && hasOffset && text.AsSpan().LastIndexOfAny('+', '-', 'Z') is > 10 and var zone
                && EpochMicros.TryParse(text[..zone] + (text.EndsWith(" BC", StringComparison.Ordinal) ? " BC" : ""), out var local, out _)
                ? local
                : micros;
        }

        return kind.HasDate() ? LogicalTypes.ToMicros(schema!, value)
            : kind == LogicalKind.None && value is not string ? FromMillis(value)
            : throw IsNot("a timestamp");
    }

    private static long FromMillis(object value)
    {
        var micros = value is double ? ToInteger(null, ToDecimal(value) is var ms ? ms with { Scale = ms.Scale - 3 } : value)
            : EpochMicros.Multiply(ToInteger(null, value), 1000);
        return EpochMicros.IsInfinite(micros) ? throw TooLarge() : micros;
    }

    private static long ToUnit(string unit, long micros) => unit switch
    {
        DebeziumNames.Date => EpochMicros.IsInfinite(micros) ? Math.Sign(micros) * int.MaxValue : micros / EpochMicros.Day,
        _ when EpochMicros.IsInfinite(micros) => micros,
        DebeziumNames.Time or DebeziumNames.Timestamp => micros / 1000,
        DebeziumNames.NanoTime or DebeziumNames.NanoTimestamp or DebeziumNames.NanoDuration =>
            EpochMicros.Multiply(micros, 1000) is var nanos && !EpochMicros.IsInfinite(nanos) ? nanos : throw TooLarge(),
        _ => micros,
    };

    /// <summary>Checks that a column holds a value unchanged, and returns the value in the column's unit.</summary>
    private object Exactly(IcebergType type, ConnectSchema? schema, object value)
    {
        var column = ColumnDomains.Of(type);
        var given = ValueDomain.Of(schema, value);
        if (ColumnDomains.AreRelated(column, given, schema))
        {
            return !column.Holds(schema, value) ? throw Describe(column, value)
                : type.Unit is { } unit && unit != schema?.Name
                    ? ToUnit(unit, LogicalTypes.ToMicros(schema ?? ConnectSchema.Timestamp, value))
                : column.Kind == DomainKind.Boolean ? CanonicalText.OfNumber(value) == "1"
                : value is bool flag ? Convert.ToInt32(flag)
                : value;
        }

        if (!IsChange || column.Kind == given.Kind || (type.Kind, LogicalTypes.KindOf(schema)) is (IcebergKind.Time, LogicalKind.ZonedTime))
        {
            return value;
        }

        if (!rules.HasInferredTypes)
        {
            // A user may have declared the column in order to parse text, but not to lose the zeros of a code such as 007.
            return column.IsNumber && value is string and (['0', >= '0' and <= '9', ..] or ['+', ..]) ? throw IsNot("a number") : value;
        }

        return type.Kind switch
        {
            IcebergKind.Binary => Encoding.UTF8.GetBytes(ToText(schema, value)),
            IcebergKind.String when value is not byte[] => value,
            _ => throw new FormatException($"has the type {schema}"),
        };
    }

    private static FormatException Describe(ValueDomain column, object value) => column.Kind switch
    {
        DomainKind.Boolean => IsNot("true or false"),
        DomainKind.Date => new("has a time of day"),
        DomainKind.Time => IsNot("a time of day"),
        DomainKind.Integer or DomainKind.Decimal when (column with { Size = ValueDomain.Unbounded }).Holds(null, ToDecimal(value)) =>
            TooLarge(),
        DomainKind.Integer => IsNot("an integer"),
        DomainKind.Float => new("would be rounded"),
        _ => new($"has more than {column.Scale} decimal places"),
    };

    private void AppendDecimal(ColumnBuffer buffer, ConnectSchema? schema, ConnectDecimal number)
    {
        // A column that a user has declared rounds, as in Java. The scale of one that follows the records was not chosen for that.
        var type = buffer.Column.Field.Type;
        var result = Rescale(number, type.Scale);
        if (type.Size == IcebergType.MaxPrecision && schema?.LogicalType == ConnectLogicalType.Decimal && IsRounded(number, result))
        {
            throw new FormatException($"has more than {type.Scale} decimal places");
        }

        var unscaled = BigInteger.Abs(result.Unscaled) < Powers[type.Size] ? result.Unscaled : throw TooLarge();
        switch (buffer.Column.Physical)
        {
            case PhysicalType.Int32: buffer.AddInt32((int)unscaled); break;
            case PhysicalType.Int64: buffer.AddInt64((long)unscaled); break;
            default: SingleValue.Pad(SingleValue.Of(unscaled), buffer.Reserve(buffer.Column.Width)); break;
        }
    }
}
