using System.Globalization;
using System.Numerics;
using System.Text;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>The value after DEFAULT, or a label of an ENUM.</summary>
/// <param name="Kind">Word for the current time, and Symbol for NULL or an expression.</param>
internal readonly record struct DdlLiteral(DdlTokenKind Kind, string Value)
{
    private const int MaxNumberLength = 64;

    public static DdlLiteral None => new(DdlTokenKind.Symbol, "");

    public static DdlLiteral Now => new(DdlTokenKind.Word, "1970-01-01 00:00:00");

    public string Text => Kind == DdlTokenKind.Hex && Value.Length % 2 == 0 && Value.All(char.IsAsciiHexDigit)
        ? Encoding.UTF8.GetString(Convert.FromHexString(Value))
        : Value;

    /// <summary>Returns the default in the form of Debezium's schema history, which has the epoch for the current time.</summary>
    public string? AsDefaultOf(MySqlColumn column, DdlSession session) => (column.Type.Kind, Kind) switch
    {
        (_, DdlTokenKind.Symbol) => null,
        (MySqlTypeKind.Timestamp or MySqlTypeKind.DateTime, DdlTokenKind.Word) => Value,
        (_, DdlTokenKind.Word) or (MySqlTypeKind.Binary, DdlTokenKind.Hex or DdlTokenKind.Bits) => null,
        (MySqlTypeKind.Bit, DdlTokenKind.Bits) => Value,
        (MySqlTypeKind.Bit, _) => ToNumber()?.ToString("B", CultureInfo.InvariantCulture).TrimStart('0').PadLeft(1, '0'),
        (MySqlTypeKind.Timestamp, DdlTokenKind.String) => InUtc(session),
        (_, DdlTokenKind.Hex) when column.Type.HasCharset => Text,
        (_, DdlTokenKind.Hex or DdlTokenKind.Bits) => ToNumber()?.ToString(CultureInfo.InvariantCulture),
        _ => Value,
    };

    private BigInteger? ToNumber()
    {
        var style = Kind switch
        {
            DdlTokenKind.Hex => NumberStyles.AllowHexSpecifier,
            DdlTokenKind.Bits => NumberStyles.AllowBinarySpecifier,
            _ => NumberStyles.None,
        };
        return Value.Length <= MaxNumberLength && BigInteger.TryParse("0" + Value, style, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
    }

    private string InUtc(DdlSession session) =>
        DateTime.TryParse(Value, CultureInfo.InvariantCulture, out var local)
            && local is { Year: > 1900 and < 2200, Kind: DateTimeKind.Unspecified }
            && session.ToUtc(local) is var utc && utc != local
            ? utc.ToString("yyyy-MM-dd HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture)
            : Value;
}
