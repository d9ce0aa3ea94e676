using System.Runtime.CompilerServices;

namespace ActorBroker.Streams;

/// <summary>Rejects asynchronous functions where nothing would await them, so that offsets are not committed before their work.</summary>
internal static class AsyncGuard
{
    private static readonly Type[] Awaitables =
    [
        typeof(ValueTask), typeof(ValueTask<>), typeof(ConfiguredTaskAwaitable), typeof(ConfiguredTaskAwaitable<>),
        typeof(ConfiguredValueTaskAwaitable), typeof(ConfiguredValueTaskAwaitable<>), typeof(IAsyncEnumerable<>),
    ];

    /// <summary>Throws if a delegate without a result is an <c>async void</c> method or lambda.</summary>
    public static void RequireSynchronous(Delegate action, string what, [CallerArgumentExpression(nameof(action))] string? parameter = null)
    {
        ArgumentNullException.ThrowIfNull(action, parameter);
        if (action.GetInvocationList().Any(static part => part.Method.IsDefined(typeof(AsyncStateMachineAttribute), inherit: false)))
        {
            throw new ArgumentException(
                $"{what} is async void, so it cannot be awaited and its exceptions would end the process. "
                + "Make it synchronous, or move the call to ForEachAsync or SelectValuesAsync.",
                parameter);
        }
    }

    /// <summary>Throws if an operator's keys or values are tasks, or are tuples or collections of tasks.</summary>
    public static void RequireResults<TKey, TValue>(string nodeName)
    {
        if ((FindAwaitable(typeof(TKey)) ?? FindAwaitable(typeof(TValue))) is { } type)
        {
            throw new ArgumentException(
                $"The function of '{nodeName}' returns {type}, which the operator does not await. "
                + "Use SelectValuesAsync or ForEachAsync on a stream for asynchronous calls.");
        }
    }

    private static Type? FindAwaitable(Type type) =>
        type.IsAssignableTo(typeof(Task)) || Awaitables.Contains(type.IsGenericType ? type.GetGenericTypeDefinition() : type) ? type
        : type.IsAssignableTo(typeof(Delegate)) ? null
        : type.GetElementType() is { } element ? FindAwaitable(element)
        : type.GenericTypeArguments.Select(FindAwaitable).FirstOrDefault(static found => found is not null);
}
