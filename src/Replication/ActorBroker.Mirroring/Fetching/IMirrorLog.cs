namespace ActorBroker.Mirroring.Fetching;

/// <summary>A read-only view of a mirror partition's local log.</summary>
internal interface IMirrorLog
{
    long StartOffset { get; }

    long EndOffset { get; }

    /// <summary>Returns the first batch that ends at or after the offset; empty if there is none.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    ReadOnlyMemory<byte> ReadBatch(long offset);
}
