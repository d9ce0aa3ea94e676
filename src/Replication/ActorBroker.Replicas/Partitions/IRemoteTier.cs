using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Reads the records that have left the local disks. Every method can throw a <see cref="RemoteReadException"/>.</summary>
internal interface IRemoteTier
{
    /// <summary>Returns cached batches, or starts to load them and wakes the partition's fetches afterwards. Never blocks.</summary>
    /// <returns>Null if the range has no records.</returns>
    RemoteRead? Read(RemoteRange range, int maxBytes, bool atLeastOneBatch);

    /// <summary>Returns the first record whose timestamp is at least the given one.</summary>
    /// <exception cref="InvalidDataException">The batch has a record above the limit.</exception>
    Task<TimestampedOffset> FindFirstAsync(RemoteRange range, long timestampMs, int maxRecordBytes, CancellationToken cancellation);

    /// <summary>Returns the first record with the largest timestamp, if that is at least the given one.</summary>
    /// <exception cref="InvalidDataException">The batch has a record above the limit.</exception>
    Task<TimestampedOffset> FindMaxAsync(RemoteRange range, long minTimestampMs, int maxRecordBytes, CancellationToken cancellation);
}

/// <param name="End">Exclusive, and at most the local start offset.</param>
internal readonly record struct RemoteRange(Partition Partition, Offset From, Offset End);

/// <param name="Pending">Completes when the read is worth repeating; null if it is complete. Never fails.</param>
internal readonly record struct RemoteRead(FetchedBatches Records, IReadOnlyList<AbortedRange> Aborted, Task? Pending = null);

/// <summary>Batches in the cache of remote reads, which remain valid until the owner is released.</summary>
internal sealed record CachedBatches(ReadOnlyMemory<byte> Bytes, IReferenceCounted Owner);

/// <summary>Remote records are unavailable. The read may succeed later.</summary>
internal sealed class RemoteReadException(string message, Exception? inner = null) : Exception(message, inner);
