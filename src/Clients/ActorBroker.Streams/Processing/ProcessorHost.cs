using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>What processors need from the task that runs them.</summary>
internal abstract class ProcessorHost(string applicationId, int partition)
{
    private readonly Dictionary<(Type, string), object> shared = [];

    public string ApplicationId { get; } = applicationId;

    public int Partition { get; } = partition;

    /// <summary>Gets or sets the full topic name of the current input record; null outside a record.</summary>
    public string? Topic { get; set; }

    public long Offset { get; set; } = -1;

    /// <summary>Gets or sets the timestamp of the record or punctuation that the current processor handles.</summary>
    public long TimestampMs { get; set; }

    public long StreamTimeMs { get; set; } = -1;

    public abstract long WallClockMs { get; }

    /// <summary>Gets the numbers that are committed with the offsets. They are loaded before processors initialize.</summary>
    public Dictionary<string, long> CommitMetadata { get; } = [];

    /// <summary>Returns an object that several processors of the task use, and creates it on the first call.</summary>
    public T Share<T>(string name, Func<T> create)
        where T : class => (T)(shared.GetValueOrDefault((typeof(T), name)) ?? (shared[(typeof(T), name)] = create()));

    /// <summary>Returns the typed store of this task, or a read-only view of a global store.</summary>
    public abstract object GetStore(string name);

    public abstract IDisposable Schedule(string nodeName, long intervalMs, PunctuationType type, Action<long> punctuate);

    public abstract void RequestCommit();

    /// <summary>Counts a record in the dropped-records metric.</summary>
    public abstract void RecordDropped();

    public abstract int GetPartitionCount(string topic);

    /// <summary>Produces a record. The bytes are valid only during the call. A null partition is chosen by key.</summary>
    public abstract void Send(
        string topic, int? partition, ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, long timestampMs, RecordHeader[] headers);

    /// <summary>Returns false for exceptions that bypass the handler, including those that it has already seen.</summary>
    public abstract bool IsProcessingError(Exception error);

    /// <summary>Returns to skip the record at this node, or throws to fail the task.</summary>
    public abstract void HandleProcessingError(string nodeName, Exception error);
}
