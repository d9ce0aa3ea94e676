namespace ActorBroker.Sql.Language.Functions;

/// <summary>
/// A string argument that is expensive to interpret, such as a pattern. A constant is prepared, and therefore validated,
/// at compile time. Otherwise the last value is cached. Thread-safe.
/// </summary>
internal sealed class SqlPreparedArgument<T>(SqlCallSite call, int index, Func<string, T> prepare)
{
    private Tuple<string, T>? last = call.Constants[index] is string constant ? new(constant, prepare(constant)) : null;

    public T From(ReadOnlySpan<object?> arguments)
    {
        var text = (string)arguments[index]!;
        return (last is { } cached && cached.Item1 == text ? cached : last = new(text, prepare(text))).Item2;
    }
}
