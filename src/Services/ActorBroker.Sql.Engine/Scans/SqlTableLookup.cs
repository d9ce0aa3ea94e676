using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>The part of a table that a pull query must read.</summary>
/// <param name="Keys">The distinct keys, or null to scan the table.</param>
internal sealed record SqlTableLookup(IReadOnlyList<object?[]>? Keys, SqlInterval WindowStarts)
{
    private const int MaxKeys = 10_000;

    public static SqlTableLookup For(SqlSource table, SqlExpression? condition, SqlQueryContext context)
    {
        var bounds = new SqlBounds(context);
        var starts = bounds.Of(condition, "WINDOWSTART")(0);
        var ends = bounds.Of(condition, "WINDOWEND")(0).Intersect(new(0, long.MaxValue));
        var startsOfEnds = ends.IsEmpty ? ends : ends with { Min = Math.Max(0, ends.Min - (table.Window?.SizeMs ?? ends.Min)) };

        List<object?[]>? keys = [[]];
        foreach (var column in table.KeyPart.Columns)
        {
            var values = CandidatesOf(condition, column)?.Distinct(SqlValueComparer.Instance).ToList();
            keys = keys is null || values is null || (long)keys.Count * values.Count > MaxKeys
                ? null
                : [.. keys.SelectMany(_ => values, static object?[] (key, value) => [.. key, value])];
        }

        return new(keys, starts.Intersect(startsOfEnds));

        List<object?>? CandidatesOf(SqlExpression? node, SqlField column) => node switch
        {
            SqlBinary { Operator: SqlBinaryOperator.And } e => CandidatesOf(e.Left, column) ?? CandidatesOf(e.Right, column),
            SqlBinary { Operator: SqlBinaryOperator.Or } e =>
                (CandidatesOf(e.Left, column), CandidatesOf(e.Right, column)) is ({ } left, { } right) ? [.. left, .. right] : null,
            SqlBinary { Operator: SqlBinaryOperator.Equal } e => Match(e.Left, [e.Right], column) ?? Match(e.Right, [e.Left], column),
            SqlIn { Negated: false } e => Match(e.Value, e.Items, column),
            _ => null,
        };

        List<object?>? Match(SqlExpression operand, IEnumerable<SqlExpression> items, SqlField column) =>
            (operand as SqlColumnReference)?.Name == column.Name
            && items.Select(item => ToKey(item, column.Type, context)).ToList() is var values && !values.Contains(null) ? values : null;
    }

    /// <summary>Returns null unless the expression is a constant that only one value of the type can equal.</summary>
    private static object? ToKey(SqlExpression expression, SqlType type, SqlQueryContext context)
    {
        try
        {
            return (new SqlBounds(context).ConstantOf(expression), type.Kind) switch
            {
                (string text, SqlTypeKind.String) => text,
                (null, _) or (_, SqlTypeKind.String) or (double, not SqlTypeKind.Double) => null,
                _ => context.Constants.CompileAs(expression, type).Evaluate([], null),
            };
        }
        catch (SqlException)
        {
            // Values can be comparable without being convertible, such as 1.5 and an INT.
            return null;
        }
    }
}
