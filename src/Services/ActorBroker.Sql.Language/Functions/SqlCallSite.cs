using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>What is known about a function call at compile time.</summary>
/// <param name="Types">The types of the arguments after widening.</param>
/// <param name="Constants">The value of each argument, or null if the argument is not constant.</param>
internal sealed record SqlCallSite(string Name, SqlType[] Types, object?[] Constants, SqlLimits Limits, SqlSpan Span)
{
    /// <summary>Gets or sets the result's type. A function sets it if its signature does not determine the type.</summary>
    public required SqlType ReturnType { get; set; }

    /// <summary>Gets whether the call is in a plan of release 0.4.0, whose results must not change.</summary>
    public bool IsLegacy { get; init; }

    /// <summary>Gets whether the query follows standard SQL where that differs from ksqlDB.</summary>
    public bool IsStandard { get; init; }

    /// <summary>Fails the query if a result of this size is not allowed. Call it before allocating the result.</summary>
    public void CheckSize(long bytes)
    {
        if (bytes > Limits.ValueSize.Value)
        {
            throw Limits.ValueSize.Exceeded($"The result of {Name}", Span);
        }
    }

    /// <summary>Returns the value after checking its size.</summary>
    public T Bounded<T>(T value)
    {
        CheckSize(SqlValues.EstimateSize(value, Limits.ValueSize.Value));
        return value;
    }

    /// <summary>Returns the comparer for the first argument, or rejects the call if that argument has no order.</summary>
    public SqlValueComparer RequireOrder() => Types[0].Contains(SqlTypeKind.Map)
        ? throw new SqlException($"{Name} does not accept {Types[0]}, because maps cannot be ordered.", Span)
        : SqlValueComparer.Instance;

    /// <summary>Returns the comparer that finds the smallest or largest value. Under the standard rules, it reads times in text.</summary>
    public IComparer<object?> RequireExtremeOrder() =>
        IsStandard && ReturnType == SqlType.String ? SqlTimeText.StrictOrder : RequireOrder();

    public T RequireConstant<T>(int index) => Constants[index] is T value
        ? value
        : throw new SqlException($"Argument {index + 1} of {Name} must be a constant other than NULL.", Span);
}
