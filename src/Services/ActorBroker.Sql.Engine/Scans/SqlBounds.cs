using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>The integers from <paramref name="Min"/> to <paramref name="Max"/>, inclusive.</summary>
internal readonly record struct SqlInterval(long Min, long Max)
{
    public static SqlInterval All => new(long.MinValue, long.MaxValue);

    public static SqlInterval Empty => new(long.MaxValue, long.MinValue);

    public bool IsEmpty => Min > Max;

    public SqlInterval Intersect(SqlInterval other) => new(Math.Max(Min, other.Min), Math.Min(Max, other.Max));

    public SqlInterval Cover(SqlInterval other) =>
        IsEmpty ? other : other.IsEmpty ? this : new(Math.Min(Min, other.Min), Math.Max(Max, other.Max));
}

/// <summary>Derives the possible values of a pseudo column from a condition. Bounds can be too wide, never too narrow.</summary>
internal sealed class SqlBounds(SqlQueryContext context)
{
    /// <summary>Fixes the current time, and converts the constants that time columns are compared with to milliseconds.</summary>
    public SqlExpression? Normalize(SqlExpression? condition)
    {
        var now = new SqlLiteral(context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return condition?.Rewrite(node => node is SqlCall { Name: "UNIX_TIMESTAMP", Arguments: [] } ? now with { Span = node.Span } : null)
            .Rewrite(node => IsComparison(node) || node is SqlBetween or SqlIn ? CompareInMilliseconds(node) : null);
    }

    /// <summary>Returns a column's bounds as a function of the partition.</summary>
    public Func<int, SqlInterval> Of(SqlExpression? condition, string column)
    {
        if (condition is SqlBinary { Operator: SqlBinaryOperator.And or SqlBinaryOperator.Or } logic)
        {
            var (left, right) = (Of(logic.Left, column), Of(logic.Right, column));
            return logic.Operator == SqlBinaryOperator.And ? n => left(n).Intersect(right(n)) : n => left(n).Cover(right(n));
        }

        if (condition?.DescendantsAndSelf().Any(static node => node is SqlCall or SqlColumnReference { Name: not "ROWPARTITION" }) == false)
        {
            var test = context.CreateCompiler(static node => node is SqlColumnReference ? new SqlSlot(0, SqlType.Int) : null)
                .CompileCondition(condition);
            return partition => test.Test([partition], null) ? SqlInterval.All : SqlInterval.Empty;
        }

        var interval = condition switch
        {
            SqlBinary e when IsColumn(e.Left) => Compare(e.Operator, e.Right),
            SqlBinary e when IsColumn(e.Right) => Compare(e.Operator, e.Left, isReversed: true),
            SqlBetween { Negated: false } e when IsColumn(e.Value) =>
                Compare(SqlBinaryOperator.GreaterOrEqual, e.Low).Intersect(Compare(SqlBinaryOperator.LessOrEqual, e.High)),
            SqlIn { Negated: false } e when IsColumn(e.Value) =>
                e.Items.Aggregate(SqlInterval.Empty, (all, item) => all.Cover(Compare(SqlBinaryOperator.Equal, item))),
            _ => SqlInterval.All,
        };
        return _ => interval;

        bool IsColumn(SqlExpression node) => (node as SqlColumnReference)?.Name == column;
    }

    /// <summary>Returns the value of a constant expression, or null.</summary>
    public object? ConstantOf(SqlExpression expression) =>
        !expression.DescendantsAndSelf().Any(static node => node is SqlColumnReference)
        && context.Constants.Compile(expression) is { IsConstant: true } constant ? constant.Evaluate([], null) : null;

    private static bool IsComparison(SqlExpression node) =>
        node is SqlBinary { Operator: >= SqlBinaryOperator.Equal and <= SqlBinaryOperator.GreaterOrEqual };

    private static SqlExpression? TimeColumnOf(SqlExpression node) => node switch
    {
        SqlColumnReference { Name: "ROWTIME" or "WINDOWSTART" or "WINDOWEND" } => node,
        SqlCall { Name: "FROM_UNIXTIME", Arguments: [SqlColumnReference column] } => TimeColumnOf(column),
        _ => null,
    };

    private SqlExpression? CompareInMilliseconds(SqlExpression comparison)
    {
        var operands = comparison.Children();
        return operands.Any(static operand => TimeColumnOf(operand) is not null) && operands.All(operand => Convert(operand) is not null)
            ? comparison.MapChildren(operand => Convert(operand)!)
            : null;

        SqlExpression? Convert(SqlExpression operand) =>
            TimeColumnOf(operand) ?? (MillisecondsOf(operand) is { } ms ? new SqlLiteral(ms) { Span = operand.Span } : null);
    }

    private long? MillisecondsOf(SqlExpression expression)
    {
        try
        {
            return ConstantOf(expression) switch
            {
                string text => SqlTimes.ToMillis(SqlTimes.ParseTimestamp(text)),
                DateTime time => SqlTimes.ToMillis(time),
                DateOnly date => SqlTimes.ToMillis(date.ToDateTime(default)),
                var other => other as long? ?? other as int?,
            };
        }
        catch (SqlValueException error)
        {
            throw new SqlException(error.Message, expression.Span);
        }
    }

    private SqlInterval Compare(SqlBinaryOperator comparison, SqlExpression operand, bool isReversed = false)
    {
        var constant = ConstantOf(operand);
        if ((constant as long? ?? constant as int?) is not ({ } value and > long.MinValue and < long.MaxValue))
        {
            return SqlInterval.All;
        }

        return (comparison, isReversed) switch
        {
            (SqlBinaryOperator.Equal, _) => new(value, value),
            (SqlBinaryOperator.Less, false) or (SqlBinaryOperator.Greater, true) => new(long.MinValue, value - 1),
            (SqlBinaryOperator.LessOrEqual, false) or (SqlBinaryOperator.GreaterOrEqual, true) => new(long.MinValue, value),
            (SqlBinaryOperator.Greater, false) or (SqlBinaryOperator.Less, true) => new(value + 1, long.MaxValue),
            (SqlBinaryOperator.GreaterOrEqual, false) or (SqlBinaryOperator.LessOrEqual, true) => new(value, long.MaxValue),
            _ => SqlInterval.All,
        };
    }
}
