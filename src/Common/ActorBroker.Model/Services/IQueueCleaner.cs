namespace ActorBroker.Model.Services;

/// <summary>Removes finished messages from the middle of this node's replicas of queues.</summary>
internal interface IQueueCleaner
{
    /// <summary>Cleans the logs that are worth it, one at a time. Calls must not overlap.</summary>
    /// <param name="readerOf">Returns what interprets a topic's stored progress; null for a topic that must not be cleaned.</param>
    Task CleanAsync(Func<string, FinishedRecordsReader?> readerOf, CancellationToken cancellation);
}

/// <summary>Interprets the progress that a partition's current leader has read or written.</summary>
internal delegate IFinishedRecords FinishedRecordsReader(ShareProgressState state, int leaderEpoch);

/// <summary>The records above a queue's start offset that no leader will read again.</summary>
internal interface IFinishedRecords
{
    /// <summary>Gets the offset after the last finished record.</summary>
    long End { get; }

    /// <summary>Gets the name of the header that <see cref="Contains"/> needs; empty if it needs none.</summary>
    ReadOnlySpan<byte> HeaderName { get; }

    /// <summary>Returns a number that changes when a record in a range of offsets is finished, and is 0 if none is.</summary>
    long ProgressIn(long from, long end);

    /// <summary>Returns whether a range of offsets is known to be finished without reading its records.</summary>
    bool ContainsAll(long from, long end);

    /// <param name="header">The value of the record's header; empty if it has none.</param>
    bool Contains(long offset, ReadOnlySpan<byte> header);
}
