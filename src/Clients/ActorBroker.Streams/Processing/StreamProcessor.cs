namespace ActorBroker.Streams;

/// <summary>A step of a topology. Each task has its own instance, and never calls it concurrently.</summary>
/// <remarks>A processor that implements <see cref="IDisposable"/> is disposed when its task closes.</remarks>
public abstract class StreamProcessor
{
    private protected StreamProcessor()
    {
    }

    /// <summary>Gets the task's stores, clocks and punctuation. It is available from <see cref="Initialize"/> on.</summary>
    public ProcessorContext Context { get; internal set; } = null!;

    /// <summary>Prepares the processor. Runs before the first record, once the stores are restored.</summary>
    public virtual void Initialize()
    {
    }

    internal abstract void Connect(IEnumerable<StreamProcessor> processors);

    /// <summary>Writes what the processor holds in memory to its stores or the commit metadata. Forwards nothing.</summary>
    internal virtual void PrepareCommit()
    {
    }

    /// <summary>Advances the operator's clock without a record, and emits what has become due.</summary>
    internal virtual void AdvanceTime(long timeMs)
    {
    }
}

/// <summary>The input side of a processor. Derive from the class with four type parameters.</summary>
public abstract class StreamProcessor<TKey, TValue> : StreamProcessor
{
    private protected StreamProcessor()
    {
    }

    /// <summary>Processes one record.</summary>
    public abstract void Process(in StreamRecord<TKey, TValue> record);

    internal void Receive(in StreamRecord<TKey, TValue> record)
    {
        var task = Context.Host;
        var outerMs = task.TimestampMs;
        task.TimestampMs = record.TimestampMs;
        try
        {
            Process(record);
        }
        catch (Exception error) when (task.IsProcessingError(error))
        {
            task.HandleProcessingError(Context.Name, error);
        }

        task.TimestampMs = outerMs;
    }
}

/// <summary>The base class of custom processors.</summary>
public abstract class StreamProcessor<TKey, TValue, TKeyOut, TValueOut> : StreamProcessor<TKey, TValue>
{
    private StreamProcessor<TKeyOut, TValueOut>[] children = [];

    internal sealed override void Connect(IEnumerable<StreamProcessor> processors) =>
        children = [.. processors.Cast<StreamProcessor<TKeyOut, TValueOut>>()];

    /// <summary>Passes a record to every child, in the order in which they were added.</summary>
    protected void Forward(in StreamRecord<TKeyOut, TValueOut> record)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(record.TimestampMs);
        foreach (var child in children)
        {
            child.Receive(record);
        }
    }

    /// <summary>Passes a record to the child with the given name.</summary>
    /// <exception cref="ArgumentException">The processor has no such child.</exception>
    protected void Forward(in StreamRecord<TKeyOut, TValueOut> record, string childName)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(record.TimestampMs);
        foreach (var child in children)
        {
            if (child.Context.Name == childName)
            {
                child.Receive(record);
                return;
            }
        }

        var names = string.Join(", ", children.Select(static child => child.Context.Name));
        throw new ArgumentException($"Processor '{Context.Name}' has no child '{childName}'. Its children: {names}.", nameof(childName));
    }
}
