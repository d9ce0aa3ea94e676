using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>
/// The stores of one task. One thread uses them at a time: the restore thread, and then the stream thread between
/// <see cref="Activate"/> and <see cref="Deactivate"/>. Queries read the committed data from any thread. Disposal
/// discards uncommitted writes. Any member, and any store, may throw <see cref="CorruptStateException"/>.
/// </summary>
internal interface ITaskState : IDisposable
{
    /// <summary>Gets the approximate size of the cached and uncommitted writes. A large size causes an early commit.</summary>
    long UncommittedBytes { get; }

    /// <summary>Returns the typed store that processors use.</summary>
    object GetStore(string store);

    /// <summary>Returns a thread-safe, read-only view of the committed data of a global table's store.</summary>
    object CreateReader(string store);

    /// <summary>Returns the first committed rows that match a query.</summary>
    /// <exception cref="ObjectDisposedException">The state is closed.</exception>
    List<QueriedRow> Query(string store, RowQuery query, CancellationToken cancellation);

    /// <summary>Returns the next changelog offset to restore, or null if none was committed.</summary>
    /// <param name="name">A name that was passed to <see cref="Commit"/>.</param>
    long? OffsetOf(string name);

    /// <summary>Applies committed changelog records, bypassing the cache and the changelog. <see cref="Commit"/> follows.</summary>
    void Restore(string store, ReadOnlySpan<ConsumeResult> records);

    /// <summary>Connects the stores to a task, before its processors are initialized.</summary>
    void Activate(IStateHost host);

    /// <summary>Writes the cached updates to the changelogs and flush listeners, in topological order.</summary>
    void FlushCaches();

    /// <summary>Copies the input records that the caches hold, which releases the fetch responses that they are part of.</summary>
    void DetachInputs();

    /// <summary>Stores all flushed or restored writes and the given offsets atomically, and makes the writes visible to queries.</summary>
    /// <param name="offsets">
    /// The next changelog offsets that have changed. The name is the store's, or <c>store/partition</c> for a global store.
    /// </param>
    void Commit(IReadOnlyDictionary<string, long> offsets);

    /// <summary>
    /// Returns to the last commit: discards uncommitted writes, all cache entries, the flush listeners and the host, and
    /// rewinds the stores' clocks. The state can then be restored and activated again.
    /// </summary>
    void Deactivate();
}

/// <summary>The task, as its stores see it.</summary>
internal interface IStateHost
{
    string ApplicationId { get; }

    ConsumeResult? CurrentRecord { get; set; }

    /// <summary>Gets the headers of the table update that is being stored.</summary>
    RecordHeader[]? UpdateHeaders { get; }

    long TimestampMs { get; set; }

    void RecordDropped(string nodeName, DropReason reason);

    IDisposable Schedule(string nodeName, long intervalMs, PunctuationType type, Action<long> punctuate);

    /// <summary>Returns the writer for a logged store's changelog partition. It is valid until the state is deactivated.</summary>
    IRecordWriter ChangelogOf(string store);
}

/// <summary>Writes records to one topic or partition.</summary>
internal interface IRecordWriter
{
    /// <summary>Copies a record to the output.</summary>
    /// <param name="timestampMs">The timestamp; negative for the wall-clock time.</param>
    void Write(OptionalBytes key, OptionalBytes value, long timestampMs, ReadOnlySpan<RecordHeader> headers = default);
}

/// <summary>Local state is unreadable. The runtime disposes it, deletes the task's directory and restores it.</summary>
internal sealed class CorruptStateException(string message, Exception? inner = null) : StreamsException(message, inner);
