using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>What processors need from the task that runs them.</summary>
internal abstract class ProcessorHost(string applicationId, int partition)
{
    private readonly Dictionary<(Type, string), object> shared = [];

    public string ApplicationId { get; } = applicationId;

    public int Partition { get; } = partition;

    /// <summary>Gets or sets the input record whose result is being processed; null if there is none, as in a punctuation.</summary>
    public ConsumeResult? CurrentRecord { get; set; }

    /// <summary>Gets or sets the headers of the table update that is being stored, which the cache retains.</summary>
    public RecordHeader[]? UpdateHeaders { get; set; }

    /// <summary>Gets whether failed records become dead letters, for which buffers must retain their input records.</summary>
    public abstract bool HasDeadLetters { get; }

    public abstract Partitioner Partitioner { get; }

    /// <summary>Gets or sets the timestamp of the record or punctuation that the current processor handles.</summary>
    public long TimestampMs { get; set; }

    public long StreamTimeMs { get; set; } = -1;

    public abstract long WallClockMs { get; }

    /// <summary>Gets the numbers that are committed with the offsets. They are loaded before processors initialize.</summary>
    public CommittedClocks Clocks { get; } = new();

    /// <summary>Returns an object that several processors of the task use, and creates it on the first call.</summary>
    public T Share<T>(string name, Func<T> create)
        where T : class => (T)(shared.GetValueOrDefault((typeof(T), name)) ?? (shared[(typeof(T), name)] = create()));

    /// <summary>Returns the typed store of this task, or a read-only view of a global store.</summary>
    public abstract object GetStore(string name);

    public abstract IDisposable Schedule(string nodeName, long intervalMs, PunctuationType type, Action<long> punctuate);

    public abstract void RequestCommit();

    /// <summary>Makes a delayed result's input the current record, until the scope is disposed.</summary>
    public InputScope Resume(ConsumeResult? input)
    {
        var scope = new InputScope(this, CurrentRecord);
        CurrentRecord = input;
        return scope;
    }

    /// <summary>Counts a record in the dropped-records metric, and logs it at a limited rate.</summary>
    public abstract void RecordDropped(string nodeName, DropReason reason);

    /// <summary>Logs a dropped record at a limited rate, without counting it.</summary>
    public abstract void LogDrop(string nodeName, DropReason reason);

    /// <summary>Logs a warning at a limited rate.</summary>
    public abstract void Warn(string nodeName, string problem);

    public abstract int GetPartitionCount(string topic);

    /// <summary>Produces a record. The bytes are valid only during the call. A null partition is chosen by key.</summary>
    public abstract void Send(string nodeName, in ProducerRecord record);

    /// <summary>Returns false for exceptions that bypass the handler, including those that it has already seen.</summary>
    public abstract bool IsProcessingError(Exception error);

    /// <summary>Returns to skip the record at this node, or throws to fail the task.</summary>
    public abstract void HandleProcessingError(string nodeName, Exception error);

    internal readonly struct InputScope(ProcessorHost host, ConsumeResult? outer) : IDisposable
    {
        public void Dispose() => host.CurrentRecord = outer;
    }
}
