namespace ActorBroker.Sql;

/// <summary>Aggregates the values of a group. Mark the class with <see cref="AggregateFunctionAttribute"/>.</summary>
/// <typeparam name="TInput">The argument. NULL arguments are skipped.</typeparam>
/// <typeparam name="TState">
/// A group's state. Each method gets its own copy, which it may modify. Persistent queries store it, so a later version of the
/// function may only add nullable fields to it.
/// </typeparam>
/// <typeparam name="TResult">The result.</typeparam>
public interface IAggregateFunction<in TInput, TState, out TResult>
{
    /// <summary>Creates the state of a group without values. It must always return the same value.</summary>
    TState Create();

    /// <summary>Returns the state after one more value. If it throws, the value is skipped and the error is logged.</summary>
    TState Add(TState state, TInput input);

    /// <summary>Combines the states of two session windows. If it throws, the query fails.</summary>
    TState Merge(TState earlier, TState later);

    /// <summary>Returns the result for a state. If it throws, the result is NULL and the error is logged.</summary>
    TResult GetResult(TState state);
}

/// <summary>An aggregate function that can also aggregate a table, whose rows change.</summary>
/// <typeparam name="TInput">The argument. NULL arguments are skipped.</typeparam>
/// <typeparam name="TState">A group's state.</typeparam>
/// <typeparam name="TResult">The result.</typeparam>
public interface ITableAggregateFunction<in TInput, TState, out TResult> : IAggregateFunction<TInput, TState, TResult>
{
    /// <summary>Returns the state without a value that was added. If it throws, the state is unchanged and the error is logged.</summary>
    TState Subtract(TState state, TInput input);
}
