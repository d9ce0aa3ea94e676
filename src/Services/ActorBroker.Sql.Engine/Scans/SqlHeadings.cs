using System.Text.RegularExpressions;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Finds how a table for people presents a result: the column labels, and the BIGINT columns that are times.</summary>
/// <param name="expressions">The expression of each column, or null if it is unknown.</param>
/// <param name="isWindowed">Whether WINDOWSTART and WINDOWEND are the bounds of a window, rather than fields of the data.</param>
internal sealed partial class SqlHeadings(
    SelectStatement query, IReadOnlyList<SqlSourceColumn> columns, IReadOnlyList<SqlExpression?> expressions, bool isWindowed)
{
    private const string GeneratedPrefix = "KSQL_COL_";
    private const int MaxLabelLength = 60;

    public IReadOnlyList<string> Labels => [.. columns.Zip(expressions, LabelOf)];

    public IReadOnlyList<int> TimeColumns => BigIntsWhere(columns, i => IsTime(expressions[i]));

    [GeneratedRegex(
        """^((MIN|MAX)\s*\(\s*)?(\w+\.)?["`]?(ROWTIME|(?<bound>WINDOW(START|END)))["`]?(?(1)\s*\))(\s+(AS\s+)?(\w+|"[^"]*"|`[^`]*`))?$""",
        RegexOptions.IgnoreCase)]
    private static partial Regex TimeLabel { get; }

    /// <summary>Matches a plan's outputs with the select list. The width of a wildcard is unknown, so it counts from both ends.</summary>
    public static SqlHeadings Of(SelectStatement query, SqlQueryPlan plan)
    {
        var expressions = new SqlExpression?[plan.Outputs.Count];
        var leading = query.Items.TakeWhile(static item => item is SelectExpression).Cast<SelectExpression>().ToList();
        var trailing = query.Items.Reverse().TakeWhile(static item => item is SelectExpression).Cast<SelectExpression>().ToList();
        foreach (var (i, output) in plan.Outputs.Index())
        {
            expressions[i] = (leading.ElementAtOrDefault(i) ?? trailing.ElementAtOrDefault(expressions.Length - 1 - i))?.Expression
                ?? SqlParser.ParseExpression(output.Expression) as SqlColumnReference;
        }

        return new(query, plan.Columns, expressions, query.Window is not null || plan.Sources.Any(static one => one.Window is not null));
    }

    /// <summary>Returns the time columns of a result whose expressions are known only as text, which may end with an alias.</summary>
    public static IReadOnlyList<int> FindTimes(IReadOnlyList<SqlSourceColumn> columns, IReadOnlyList<string>? labels, bool isWindowed) =>
        BigIntsWhere(columns, i =>
            TimeLabel.Match(labels?[i] ?? columns[i].Name) is { Success: true } match && (isWindowed || !match.Groups["bound"].Success));

    private static int[] BigIntsWhere(IReadOnlyList<SqlSourceColumn> columns, Func<int, bool> test) =>
        [.. Enumerable.Range(0, columns.Count).Where(i => columns[i].Type.Kind == SqlTypeKind.BigInt && test(i))];

    private string LabelOf(SqlSourceColumn column, SqlExpression? expression)
    {
        if (!column.Name.StartsWith(GeneratedPrefix, StringComparison.Ordinal)
            || expression is null or SqlColumnReference or SqlFieldAccess
            || query.Items.Any(item => (item as SelectExpression)?.Alias == column.Name))
        {
            return column.Name;
        }

        var text = SqlFormatter.Format(expression);
        return text.Length <= MaxLabelLength ? text : $"{string.Concat(text.EnumerateRunes().Take(MaxLabelLength - 1))}…";
    }

    private bool IsTime(SqlExpression? expression) => expression switch
    {
        SqlColumnReference column => column.Name == "ROWTIME" || (isWindowed && column.Name is "WINDOWSTART" or "WINDOWEND"),
        SqlCall { Name: "MIN" or "MAX" or "EARLIEST_BY_OFFSET" or "LATEST_BY_OFFSET" or "AS_VALUE", Arguments: [var value] } =>
            IsTime(value),
        _ => false,
    };
}
