using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Limits the total size of an expression's intermediate results, many of which can be in memory together.</summary>
internal sealed class SqlEvaluationBudget(SqlLimit limit)
{
    // The limit on each value is enough for a short expression, which then has no accounting cost.
    private const int UncountedOperands = 8;

    // Evaluation is synchronous, and threads share compiled expressions.
    [ThreadStatic]
    private static long usedBytes;

    private int operands;

    public SqlOperand Count(SqlOperand operand)
    {
        var canBeLarge = operand.Type.IsNested || operand.Type.Kind is SqlTypeKind.String or SqlTypeKind.Bytes;
        var allocates = operand.Syntax is not (SqlColumnReference or SqlFieldAccess or SqlSubscript);
        return !canBeLarge || !allocates || ++operands <= UncountedOperands ? operand : operand with { Evaluate = Evaluate };

        object? Evaluate(object?[] row)
        {
            var value = operand.Evaluate(row);
            limit.Check(usedBytes += SqlValues.EstimateSize(value), "The data that an expression builds for one row", operand.Span);
            return value;
        }
    }

    /// <summary>Returns the outermost operand, with a new budget for each row.</summary>
    public SqlOperand Start(SqlOperand root) => operands <= UncountedOperands ? root : root with
    {
        Evaluate = row =>
        {
            usedBytes = 0;
            return root.Evaluate(row);
        },
    };
}
