using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Cli.Sql;

/// <summary>Rewrites values for a table that people read. JSON and CSV keep the original values.</summary>
internal static partial class SqlReadableCells
{
    /// <summary>Gets a pattern for a number with an exponent. It also matches strings, so that their content is passed over.</summary>
    [GeneratedRegex("""
        "(?>[^"\\]+|\\.)*"|(?>-?[0-9.]+)[eE][-+]?[0-9]+
        """)]
    private static partial Regex StringOrExponent { get; }

    /// <param name="isTime">Whether an integer is milliseconds since 1970.</param>
    public static SqlCell Of(SqlCell cell, bool isTime) => cell switch
    {
        { Text: null } or { IsString: true } => cell,
        _ when isTime && long.TryParse(cell.Text, CultureInfo.InvariantCulture, out var ms)
            && ms >= 0 && ms <= SqlTimes.ToMillis(DateTime.MaxValue) => new(SqlValues.ToText(SqlTimes.TimestampFromMillis(ms))),
        _ when cell.Text.AsSpan().ContainsAny('e', 'E') => cell with { Text = StringOrExponent.Replace(cell.Text, Expand) },
        _ => cell,
    };

    private static string Expand(Match match)
    {
        if (!SqlDecimal.TryParse(match.ValueSpan, out var number))
        {
            return match.Value;
        }

        var digits = number.Rescale(Math.Max(number.Scale, 1)).ToString().TrimEnd('0');
        return digits.EndsWith('.') ? $"{digits}0" : digits;
    }
}
