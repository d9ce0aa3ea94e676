using System.Runtime.CompilerServices;

namespace ActorBroker.Streams;

/// <summary>The joins of streams. A side that can be missing is nullable; the overloads extend that to value types.</summary>
/// <remarks>A join's optional name also names its internal stores and topics.</remarks>
public static class StreamJoins
{
    /// <summary>Joins the records of two streams that have the same key and are close in time.</summary>
    public static KStream<TKey, TResult> Join<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KStream<TKey, TRight> right,
        Func<TLeft, TRight, TResult> joiner,
        JoinWindows windows,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Inner(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Streams(left, right, windows);

    /// <summary>Joins two streams, and also emits a left record whose window closes without a match.</summary>
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KStream<TKey, TRight> right,
        Func<TLeft, TRight?, TResult> joiner,
        JoinWindows windows,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Streams(left, right, windows);

    /// <summary>Joins two streams, and also emits a left record whose window closes without a match.</summary>
    [OverloadResolutionPriority(1)]
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KStream<TKey, TRight> right,
        Func<TLeft, TRight?, TResult> joiner,
        JoinWindows windows,
        string? name = null)
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .Streams(left, right, windows);

    /// <summary>Joins two streams, and also emits any record whose window closes without a match.</summary>
    public static KStream<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KStream<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult> joiner,
        JoinWindows windows,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Streams(left, right, windows);

    /// <summary>Joins two streams, and also emits any record whose window closes without a match.</summary>
    [OverloadResolutionPriority(1)]
    public static KStream<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KStream<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult> joiner,
        JoinWindows windows,
        string? name = null)
        where TLeft : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.OrNull(), r.Value), name)
            .Streams(left, right, windows);

    /// <summary>Joins two streams, and also emits any record whose window closes without a match.</summary>
    [OverloadResolutionPriority(1)]
    public static KStream<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KStream<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult> joiner,
        JoinWindows windows,
        string? name = null)
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .Streams(left, right, windows);

    /// <summary>Joins two streams, and also emits any record whose window closes without a match.</summary>
    [OverloadResolutionPriority(2)]
    public static KStream<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KStream<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult> joiner,
        JoinWindows windows,
        string? name = null)
        where TLeft : struct
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.OrNull(), r.OrNull()), name)
            .Streams(left, right, windows);

    /// <summary>Joins each record with its key's row. A grace period delays records and needs a versioned table.</summary>
    public static KStream<TKey, TResult> Join<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft, TRight, TResult> joiner,
        TimeSpan? grace = null,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Inner(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .StreamAndTable(left, right, grace);

    /// <summary>Joins each record with its key's row, or with null. A grace period needs a versioned table.</summary>
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft, TRight?, TResult> joiner,
        TimeSpan? grace = null,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .StreamAndTable(left, right, grace);

    /// <summary>Joins each record with its key's row, or with null. A grace period needs a versioned table.</summary>
    [OverloadResolutionPriority(1)]
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft, TRight?, TResult> joiner,
        TimeSpan? grace = null,
        string? name = null)
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .StreamAndTable(left, right, grace);

    /// <summary>Joins each record with the row that it selects from a global table.</summary>
    public static KStream<TKey, TResult> Join<TKey, TLeft, TRightKey, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        GlobalKTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight, TResult> joiner,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Inner(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Global(left, right, JoinArguments.Key(keySelector));

    /// <summary>Joins each record with the row that it selects from a global table.</summary>
    [OverloadResolutionPriority(1)]
    public static KStream<TKey, TResult> Join<TKey, TLeft, TRightKey, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        GlobalKTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight, TResult> joiner,
        string? name = null)
        where TRightKey : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Inner(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Global(left, right, JoinArguments.NullableKey(keySelector));

    /// <summary>Joins each record with the row that it selects from a global table, or with null.</summary>
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        GlobalKTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult> joiner,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Global(left, right, JoinArguments.Key(keySelector));

    /// <summary>Joins each record with the row that it selects from a global table, or with null.</summary>
    [OverloadResolutionPriority(1)]
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        GlobalKTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult> joiner,
        string? name = null)
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .Global(left, right, JoinArguments.Key(keySelector));

    /// <summary>Joins each record with the row that it selects from a global table, or with null.</summary>
    [OverloadResolutionPriority(1)]
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        GlobalKTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult> joiner,
        string? name = null)
        where TRightKey : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Global(left, right, JoinArguments.NullableKey(keySelector));

    /// <summary>Joins each record with the row that it selects from a global table, or with null.</summary>
    [OverloadResolutionPriority(2)]
    public static KStream<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KStream<TKey, TLeft> left,
        GlobalKTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult> joiner,
        string? name = null)
        where TRight : struct
        where TRightKey : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .Global(left, right, JoinArguments.NullableKey(keySelector));
}
