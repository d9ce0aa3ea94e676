using System.Runtime.CompilerServices;

namespace ActorBroker.Streams;

/// <summary>The joins of tables. A side that can be missing is nullable; the overloads extend that to value types.</summary>
/// <remarks>A join's optional name also names its internal stores and topics.</remarks>
public static class TableJoins
{
    /// <summary>Joins the rows of two tables that have the same key.</summary>
    public static KTable<TKey, TResult> Join<TKey, TLeft, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft, TRight, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Inner(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Tables(left, right, store);

    /// <summary>Joins each left row with the right row of the same key, or with null.</summary>
    public static KTable<TKey, TResult> LeftJoin<TKey, TLeft, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Tables(left, right, store);

    /// <summary>Joins each left row with the right row of the same key, or with null.</summary>
    [OverloadResolutionPriority(1)]
    public static KTable<TKey, TResult> LeftJoin<TKey, TLeft, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .Tables(left, right, store);

    /// <summary>Joins two tables by key, with a result for every key that is in either table.</summary>
    public static KTable<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .Tables(left, right, store);

    /// <summary>Joins two tables by key, with a result for every key that is in either table.</summary>
    [OverloadResolutionPriority(1)]
    public static KTable<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TLeft : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.OrNull(), r.Value), name)
            .Tables(left, right, store);

    /// <summary>Joins two tables by key, with a result for every key that is in either table.</summary>
    [OverloadResolutionPriority(1)]
    public static KTable<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .Tables(left, right, store);

    /// <summary>Joins two tables by key, with a result for every key that is in either table.</summary>
    [OverloadResolutionPriority(2)]
    public static KTable<TKey, TResult> OuterJoin<TKey, TLeft, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TKey, TRight> right,
        Func<TLeft?, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TLeft : struct
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Outer(joiner, (l, r) => joiner(l.OrNull(), r.OrNull()), name)
            .Tables(left, right, store);

    /// <summary>Joins each left row with the right row that its foreign key refers to.</summary>
    public static KTable<TKey, TResult> Join<TKey, TLeft, TRightKey, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Inner(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .ForeignKey(left, right, JoinArguments.Key(keySelector), store);

    /// <summary>Joins each left row with the right row that its foreign key refers to.</summary>
    [OverloadResolutionPriority(1)]
    public static KTable<TKey, TResult> Join<TKey, TLeft, TRightKey, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TRightKey : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Inner(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .ForeignKey(left, right, JoinArguments.NullableKey(keySelector), store);

    /// <summary>Joins each left row with the right row that its foreign key refers to, or with null.</summary>
    public static KTable<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null) =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .ForeignKey(left, right, JoinArguments.Key(keySelector), store);

    /// <summary>Joins each left row with the right row that its foreign key refers to, or with null.</summary>
    [OverloadResolutionPriority(1)]
    public static KTable<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TRight : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .ForeignKey(left, right, JoinArguments.Key(keySelector), store);

    /// <summary>Joins each left row with the right row that its foreign key refers to, or with null.</summary>
    [OverloadResolutionPriority(1)]
    public static KTable<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TRightKey : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.Value), name)
            .ForeignKey(left, right, JoinArguments.NullableKey(keySelector), store);

    /// <summary>Joins each left row with the right row that its foreign key refers to, or with null.</summary>
    [OverloadResolutionPriority(2)]
    public static KTable<TKey, TResult> LeftJoin<TKey, TLeft, TRightKey, TRight, TResult>(
        this KTable<TKey, TLeft> left,
        KTable<TRightKey, TRight> right,
        Func<TKey, TLeft, TRightKey?> keySelector,
        Func<TLeft, TRight?, TResult?> joiner,
        Materialized<TResult>? store = null,
        string? name = null)
        where TRight : struct
        where TRightKey : struct =>
        JoinBuilder<TKey, TLeft, TRight, TResult>.Left(joiner, (l, r) => joiner(l.Value, r.OrNull()), name)
            .ForeignKey(left, right, JoinArguments.NullableKey(keySelector), store);
}
