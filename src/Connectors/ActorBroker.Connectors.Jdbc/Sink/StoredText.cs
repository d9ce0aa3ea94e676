using System.Globalization;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Gives a value that is written to a column, and the value that the column returns for it, the same canonical text.</summary>
internal static class StoredText
{
    public static string? Of(object? value, SqlColumn column) => (column.IsArray ? SqlKind.Text : column.Kind, value) switch
    {
        (_, null or DBNull) => null,
        (_, long count) when column.Unit is { } unit && SqlTime.Multiply(count, unit.Micros) is var micros =>
            unit.Domain.HasDate ? CanonicalText.OfTimestamp(micros) : SqlTime.FormatTime(Math.Max(micros, -long.MaxValue)),
        (SqlKind.Bits, byte[] bits) => Convert.ToHexString(bits).TrimStart('0'),
        (SqlKind.Bits, long bits) when column.CastType is null => $"{bits:X}".TrimStart('0'),
        (SqlKind.Text, byte[]) when column.CastType is not null => PostgresSqlDatabase.Encode(value),
        (_, byte[] bytes) => Convert.ToBase64String(bytes),
        (var kind, _) => OfText(value as string ?? Convert.ToString(value, CultureInfo.InvariantCulture)!, kind, column),
    };

    /// <summary>Returns whether only PostgreSQL knows the text that it returns for the column's input.</summary>
    public static bool NeedsServer(SqlColumn column) => column.IsArray || column
        is { Kind: SqlKind.Interval or SqlKind.Text, CastType: not (null or "text" or "character varying" or "bpchar" or "uuid") };

    private static string OfText(string text, SqlKind kind, SqlColumn column) => kind switch
    {
        SqlKind.Boolean => text switch { "t" or "true" => "1", "f" or "false" => "0", _ => text },
        SqlKind.Float32 when float.TryParse(text, CultureInfo.InvariantCulture, out var number) => CanonicalText.OfNumber((double)number),
        SqlKind.Float64 when double.TryParse(text, CultureInfo.InvariantCulture, out var number) => CanonicalText.OfNumber(number),
        (>= SqlKind.Int8 and <= SqlKind.Decimal) or SqlKind.Time => CanonicalText.OfDigits(text),
        SqlKind.Date or SqlKind.Timestamp or SqlKind.ZonedTimestamp => OfTimestamp(text),
        SqlKind.Json => CanonicalText.OfJson(text),
        SqlKind.Bytes when column.CastType is not null && text is ['\\', 'x', ..] =>
            Convert.ToBase64String(Convert.FromHexString(text.AsSpan(2))),
        _ when column.CastType == "bpchar" => text.TrimEnd(' '),
        _ when column.CastType == "uuid" => text.ToLowerInvariant(),
        _ => text,
    };

    /// <summary>Parsing is slow, and the usual text only needs trimming.</summary>
    private static string OfTimestamp(string text)
    {
        var local = text.LastIndexOf('+') is > 0 and var zone && text.AsSpan(zone) is "+00" or "+00:00" ? text[..zone] : text;
        return local.Length == 10 || (local.Length >= 19 && local[10] == ' ' && !local.AsSpan(11).ContainsAnyExceptInRange('.', ':'))
            ? CanonicalText.OfDigits(local) is var trimmed && trimmed.AsSpan().EndsWith(" 00:00:00") ? trimmed[..10] : trimmed
            : SqlTime.TryParse(text, out var micros, out _) ? CanonicalText.OfTimestamp(micros) : text;
    }
}
