namespace ActorBroker.Connect.Offsets;

/// <summary>A stored source offset, as JSON. A null value is a tombstone.</summary>
internal readonly record struct OffsetRecord(string Key, string? Value);

/// <summary>Stores the offsets of source connectors. Implementations are thread-safe.</summary>
internal interface ISourceOffsetStore : IAsyncDisposable
{
    /// <summary>Gets the id of the topic as of the last read, or null if there is none.</summary>
    string? TopicId => null;

    /// <summary>Returns the last value of each key that has one, oldest first, including all writes that have completed.</summary>
    Task<IReadOnlyList<OffsetRecord>> ReadAsync(CancellationToken cancellation);

    Task WriteAsync(IReadOnlyList<OffsetRecord> records, CancellationToken cancellation);
}
