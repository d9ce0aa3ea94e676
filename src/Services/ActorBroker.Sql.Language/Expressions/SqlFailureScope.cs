using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Confines a failure to the innermost function call, field, element or map entry around it, which becomes NULL.</summary>
internal static class SqlFailureScope
{
    // Evaluation is synchronous, and threads share compiled expressions. Without a receiver, a failure ends the evaluation.
    [ThreadStatic]
    private static Action<SqlValueException>? receiver;

    /// <summary>Evaluates an expression, and sends the failures of its confined parts to <paramref name="onError"/>.</summary>
    public static object? Evaluate(Func<object?[], object?> evaluate, object?[] row, Action<SqlValueException>? onError)
    {
        var outer = receiver;
        receiver = onError ?? (static _ => { });
        try
        {
            return evaluate(row);
        }
        finally
        {
            receiver = outer;
        }
    }

    public static SqlOperand Confine(SqlOperand operand)
    {
        var evaluate = operand.Evaluate;
        return operand with { Evaluate = EvaluateOrNull };

        object? EvaluateOrNull(object?[] row)
        {
            try
            {
                return evaluate(row);
            }
            catch (SqlValueException error) when (receiver is not null)
            {
                receiver(error);
                return null;
            }
        }
    }

    /// <summary>Reports a failure that the caller can continue after, or throws it if failures are not confined.</summary>
    public static void Report(SqlValueException error) => (receiver ?? throw error)(error);
}
