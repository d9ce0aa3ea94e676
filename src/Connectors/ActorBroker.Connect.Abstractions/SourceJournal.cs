namespace ActorBroker.Connect;

/// <summary>
/// An ordered log of state that is too large for an offset, such as a schema history. Entries are written outside the task's
/// transactions and before the offsets that depend on them. So each entry must name its position, and a reader must ignore
/// duplicates and the entries after its offset.
/// </summary>
internal abstract class SourceJournal : IAsyncDisposable
{
    /// <summary>Reads all entries. A journal that does not exist is empty.</summary>
    public abstract IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation);

    /// <summary>Returns when the entries are durable.</summary>
    public abstract Task AppendAsync(IReadOnlyList<byte[]> entries, CancellationToken cancellation);

    public virtual ValueTask DisposeAsync() => default;
}
