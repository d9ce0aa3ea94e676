using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>The position of a value in a row, and its type.</summary>
internal sealed record SqlSlot(int Index, SqlType Type);

/// <summary>An expression that is ready to evaluate. It is thread-safe.</summary>
internal sealed class SqlCompiledExpression(SqlOperand operand, IReadOnlyList<int> columns, bool isVolatile)
{
    private readonly Func<object?[], object?> evaluate = operand.Evaluate;

    public SqlType Type { get; } = operand.Type;

    /// <summary>Gets whether parts of the expression can fail on their own. See <see cref="SqlFailureScope"/>.</summary>
    public bool ConfinesFailures { get; init; }

    /// <summary>Gets the positions that the expression reads, in ascending order.</summary>
    public IReadOnlyList<int> Columns => columns;

    /// <summary>Gets whether every evaluation has the same result.</summary>
    public bool IsConstant => columns.Count == 0 && !isVolatile;

    /// <exception cref="SqlValueException">The expression failed for this row.</exception>
    public object? Evaluate(object?[] row) => evaluate(row);

    /// <summary>Returns the result, or reports a failure and returns NULL. An exceeded limit still throws.</summary>
    public object? Evaluate(object?[] row, Action<SqlValueException>? onError)
    {
        try
        {
            return ConfinesFailures ? SqlFailureScope.Evaluate(evaluate, row, onError) : evaluate(row);
        }
        catch (SqlValueException error)
        {
            onError?.Invoke(error);
            return null;
        }
    }

    /// <summary>Returns whether a condition is true, as opposed to false, NULL or failed.</summary>
    public bool Test(object?[] row, Action<SqlValueException>? onError) => Evaluate(row, onError) is true;
}
