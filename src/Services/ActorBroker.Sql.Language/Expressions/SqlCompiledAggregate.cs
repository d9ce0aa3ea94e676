using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>A call of an aggregate function. No method modifies the state that it is given.</summary>
internal sealed class SqlCompiledAggregate(SqlType type, SqlAggregation aggregation, SqlCompiledExpression input)
{
    public SqlType Type => type;

    public SqlType StateType => aggregation.StateType;

    /// <summary>Gets whether the function can aggregate a table.</summary>
    public bool CanSubtract => aggregation.Subtract is not null;

    public IReadOnlyList<int> Columns => input.Columns;

    public object? Create() => aggregation.Initial;

    public object? Add(object? state, object?[] row, Action<SqlValueException>? onError) => Apply(aggregation.Add, state, row, onError);

    public object? Subtract(object? state, object?[] row, Action<SqlValueException>? onError) =>
        Apply(aggregation.Subtract ?? throw new InvalidOperationException("The function cannot subtract."), state, row, onError);

    public object? Merge(object? earlier, object? later) => aggregation.Merge(earlier, later);

    public object? Result(object? state) => Result(state, null);

    public object? Result(object? state, Action<SqlValueException>? onError)
    {
        try
        {
            return aggregation.Result(state);
        }
        catch (SqlValueException error) when (aggregation.MayFail)
        {
            onError?.Invoke(error);
            return null;
        }
    }

    public SqlAccumulator CreateAccumulator() => new(aggregation.CreateBuffer(), input, aggregation.IncludesNulls, aggregation.MayFail);

    private object? Apply(Func<object?, object?, object?> step, object? state, object?[] row, Action<SqlValueException>? onError)
    {
        try
        {
            return input.Evaluate(row, onError) is var value && (value is not null || aggregation.IncludesNulls)
                ? step(state, value)
                : state;
        }
        catch (SqlValueException error) when (aggregation.MayFail)
        {
            onError?.Invoke(error);
            return state;
        }
    }
}

/// <summary>Aggregates the rows of one group in memory.</summary>
internal sealed class SqlAccumulator(ISqlAggregateBuffer buffer, SqlCompiledExpression input, bool includesNulls, bool mayFail)
{
    private const int Overhead = 72;

    /// <summary>Gets the approximate size in bytes.</summary>
    public long Size => Overhead + buffer.Size;

    public void Add(object?[] row, Action<SqlValueException>? onError)
    {
        if (input.Evaluate(row, onError) is var value && (value is not null || includesNulls))
        {
            try
            {
                buffer.Add(value);
            }
            catch (SqlValueException error) when (mayFail)
            {
                onError?.Invoke(error);
            }
        }
    }

    public object? Result() => buffer.Result();
}
