namespace ActorBroker.Client.Hosting;

/// <summary>Passes the results of <see cref="HandlerBinding.DeserializeAsync"/> to a handler.</summary>
internal delegate Task HandlerCall(List<object> records, CancellationToken cancellation);

/// <summary>An application's deserializer and handler, with the value type erased.</summary>
/// <param name="DeserializeAsync">Converts a record and the number of its attempt to what the handler receives.</param>
/// <param name="Resolve">Creates the handler in a service scope.</param>
internal sealed record HandlerBinding(
    Func<ConsumeResult, int, CancellationToken, ValueTask<object>> DeserializeAsync, Func<IServiceProvider, HandlerCall> Resolve)
{
    public static HandlerBinding Raw(Func<IServiceProvider, HandlerCall> resolve) =>
        new(static (record, _, _) => new ValueTask<object>(record), resolve);

    public static HandlerBinding Typed<TValue>(RecordDeserializer<TValue> deserializer, Func<IServiceProvider, HandlerCall> resolve) => new(
        async (record, attempt, cancellation) =>
            new ConsumedRecord<TValue>(record, await deserializer(record, cancellation).ConfigureAwait(false)) { Attempt = attempt },
        resolve);
}
