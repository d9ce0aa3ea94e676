namespace ActorBroker.Streams;

/// <summary>Checks the functions that are passed to a join, and adapts them to <see cref="Maybe{T}"/>.</summary>
internal static class JoinArguments
{
    public static T Checked<T>(Delegate joiner, T adapter) => joiner is null ? throw new ArgumentNullException(nameof(joiner)) : adapter;

    public static Func<TKey, TValue, Maybe<TResult>> Key<TKey, TValue, TResult>(Func<TKey, TValue, TResult?> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return (key, value) => new(keySelector(key, value));
    }

    public static Func<TKey, TValue, Maybe<TResult>> NullableKey<TKey, TValue, TResult>(Func<TKey, TValue, TResult?> keySelector)
        where TResult : struct
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return (key, value) => keySelector(key, value) is { } selected ? new(selected) : default;
    }
}
