using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas;

/// <summary>The text of Avro's dates, timestamps and decimals in a preview, in both directions.</summary>
internal static partial class AvroLogicalText
{
    /// <summary>Formatting a decimal takes quadratic time, so longer ones are shown as bytes.</summary>
    private const int MaxDecimalBytes = 64;
    private const int MaxScale = 1_000;

    public static string? FormatTime(AvroType schema, long number) =>
        TicksPerUnit(schema) is > 0 and var unit && ((Int128)number * unit) + DateTime.UnixEpoch.Ticks is var ticks
        && ticks >= 0 && ticks <= DateTime.MaxValue.Ticks
            ? new DateTime((long)ticks, DateTimeKind.Utc)
                .ToString(unit == TimeSpan.TicksPerDay ? "yyyy-MM-dd" : "O", CultureInfo.InvariantCulture)
            : null;

    /// <summary>Returns null unless the value is ISO 8601 text that the type holds without rounding.</summary>
    public static long? ParseTime(AvroType schema, JsonDatum value) =>
        value is { IsPreview: true, Kind: JsonValueKind.String } && TicksPerUnit(schema) is > 0 and var unit
        && DateTimeOffset.TryParseExact(
            value.Text(), ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var time)
        && Math.DivRem(time.UtcTicks - DateTime.UnixEpoch.Ticks, unit) is (var number, 0) ? number : null;

    public static string? FormatDecimal(AvroType schema, ReadOnlySpan<byte> bytes)
    {
        if (schema.LogicalType != "decimal" || bytes.Length is 0 or > MaxDecimalBytes)
        {
            return null;
        }

        var (number, scale) = (new BigInteger(bytes, isBigEndian: true), Math.Clamp(schema.DecimalScale, 0, MaxScale));
        var digits = BigInteger.Abs(number).ToString(CultureInfo.InvariantCulture).PadLeft(scale + 1, '0');
        return (number.Sign < 0 ? "-" : "") + (scale == 0 ? digits : $"{digits[..^scale]}.{digits[^scale..]}");
    }

    /// <summary>Returns null unless the value is a number, with or without quotes, that the type holds without rounding.</summary>
    public static byte[]? ParseDecimal(AvroType schema, JsonDatum value)
    {
        if (!value.IsPreview || schema.LogicalType != "decimal" || DecimalText().Match($"{value.Value}") is not { Success: true } match)
        {
            return null;
        }

        var (fraction, scale) = (match.Groups[2].Value.TrimEnd('0'), Math.Clamp(schema.DecimalScale, 0, MaxScale));
        var number = BigInteger.Parse(match.Groups[1].Value + fraction.PadRight(scale, '0'), CultureInfo.InvariantCulture);
        var padding = schema.Kind == AvroKind.Fixed ? schema.Size - number.GetByteCount() : 0;
        return fraction.Length > scale || padding is < 0 or > MaxDecimalBytes
            ? null
            : [.. Enumerable.Repeat((byte)(number.Sign < 0 ? 255 : 0), padding), .. number.ToByteArray(isBigEndian: true)];
    }

    /// <summary>Returns whether the bytes are a decimal with more digits than its type allows.</summary>
    public static bool ExceedsPrecision(AvroType schema, byte[] bytes) => schema.LogicalType == "decimal"
        && int.TryParse($"{Array.Find(schema.Properties, static one => one.Key == "precision").Value}", out var precision)
        && precision is > 0 and <= MaxScale && BigInteger.Abs(new(bytes, isBigEndian: true)) >= BigInteger.Pow(10, precision);

    private static long TicksPerUnit(AvroType schema) => schema.LogicalType switch
    {
        "date" => TimeSpan.TicksPerDay,
        "timestamp-millis" => TimeSpan.TicksPerMillisecond,
        "timestamp-micros" => TimeSpan.TicksPerMicrosecond,
        _ => 0,
    };

    [GeneratedRegex(@"^(-?[0-9]{1,1000})(?:\.([0-9]{1,1000}))?\z")]
    private static partial Regex DecimalText();
}
