using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>
/// An aggregate function at one call site. Its state is an immutable SQL value. Persistent queries store the state, so its
/// type and meaning must not change between releases.
/// </summary>
/// <param name="Add">Returns the state after one more input.</param>
/// <param name="Merge">Combines the states of two sessions.</param>
internal sealed record SqlAggregation(
    SqlType StateType, object? Initial, Func<object?, object?, object?> Add, Func<object?, object?, object?> Merge)
{
    /// <summary>Gets the function that combines the arguments into one input. By default, the input is the first argument.</summary>
    public SqlFunctionBody? Input { get; init; }

    /// <summary>Gets whether NULL inputs are aggregated instead of skipped.</summary>
    public bool IncludesNulls { get; init; }

    public Func<object?, object?, object?>? Subtract { get; init; }

    public Func<object?, object?> Result { get; init; } = state => state;

    /// <summary>Gets whether a <see cref="SqlValueException"/> skips the input, or makes the result NULL.</summary>
    public bool MayFail { get; init; }

    /// <summary>Gets the factory of a mutable state, for functions whose immutable state is expensive to copy.</summary>
    public Func<ISqlAggregateBuffer>? Buffer { get; init; }

    public ISqlAggregateBuffer CreateBuffer() => Buffer?.Invoke() ?? new FoldingBuffer(this);

    /// <summary>Returns the aggregation that sees each distinct input once.</summary>
    public SqlAggregation Distinct(SqlCallSite call) => new(
        SqlType.Array(call.Types[0]),
        Array.Empty<object?>(),
        (state, input) => ((object?[])state!).AsEnumerable().Contains(input, SqlValueComparer.Instance)
            ? state
            : call.Bounded<object?[]>([.. (object?[])state!, input]),
        (left, right) => call.Bounded(((object?[])left!).Union((object?[])right!, SqlValueComparer.Instance).ToArray()))
    {
        IncludesNulls = IncludesNulls,
        MayFail = MayFail,
        Buffer = () => new DistinctBuffer(CreateBuffer()),
        Result = state =>
        {
            var buffer = CreateBuffer();
            Array.ForEach((object?[])state!, buffer.Add);
            return buffer.Result();
        },
    };

    private sealed class FoldingBuffer(SqlAggregation aggregation) : ISqlAggregateBuffer
    {
        private object? state = aggregation.Initial;

        public long Size => SqlValues.EstimateSize(state);

        public void Add(object? input) => state = aggregation.Add(state, input);

        public object? Result() => aggregation.Result(state);
    }

    private sealed class DistinctBuffer(ISqlAggregateBuffer inner) : ISqlAggregateBuffer
    {
        private const int EntrySize = 32;
        private readonly HashSet<object?> seen = new(SqlValueComparer.Instance);
        private long size = 4 * EntrySize;

        public long Size => size + inner.Size;

        public void Add(object? input)
        {
            if (seen.Add(input))
            {
                size += EntrySize + SqlValues.EstimateSize(input);
                inner.Add(input);
            }
        }

        public object? Result() => inner.Result();
    }
}

/// <summary>The mutable, in-memory state of an aggregate function for one group.</summary>
internal interface ISqlAggregateBuffer
{
    /// <summary>Gets the approximate size in bytes.</summary>
    long Size { get; }

    void Add(object? input);

    object? Result();
}
