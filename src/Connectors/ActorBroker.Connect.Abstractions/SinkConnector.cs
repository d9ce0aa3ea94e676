namespace ActorBroker.Connect;

/// <summary>Derive from <see cref="SinkConnector{TOptions}"/>.</summary>
public abstract class SinkConnector : Connector
{
    private protected SinkConnector()
    {
    }

    /// <summary>Whether the task skips aborted records unless <c>consumer.override.isolation.level</c> says otherwise.</summary>
    public virtual bool ReadsCommitted => false;

    /// <inheritdoc cref="PluginContext.NeedsExactNumbers"/>
    internal virtual bool NeedsExactNumbers => false;

    /// <summary>Starts a task. The worker calls a task's methods one at a time.</summary>
    public virtual ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken) => default;

    /// <summary>Reports newly assigned partitions, before their first record.</summary>
    public virtual ValueTask OpenAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken) => default;

    /// <summary>
    /// Writes or buffers records. The list is valid only during the call. An idle task gets an empty list about once a second.
    /// </summary>
    /// <exception cref="RetriableConnectException">The worker should deliver the same records again.</exception>
    public abstract ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken);

    /// <summary>Runs before each commit. Make buffered records durable, or hold their offsets back.</summary>
    /// <param name="offsets">The next offset of each partition. The worker commits what is left here: lower or remove entries.</param>
    public virtual ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken) => default;

    /// <summary>Reports partitions that the task no longer has. Discard their buffers: the next owner reads those records again.</summary>
    public virtual ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken) => default;

    /// <summary>Applies offsets that an operator sets while the connector is stopped. A null offset is a reset.</summary>
    /// <returns>Whether the connector took care of any offsets that it keeps outside Kafka.</returns>
    /// <exception cref="ArgumentException">The connector cannot use these offsets.</exception>
    public virtual Task<bool> AlterOffsetsAsync(IReadOnlyDictionary<SinkPartition, long?> offsets, CancellationToken cancellationToken) =>
        Task.FromResult(false);

    /// <summary>Returns the metadata for an offset that the worker commits after <see cref="FlushAsync"/>.</summary>
    internal virtual string DescribeOffset(SinkPartition partition, long offset) => "";
}

/// <summary>Copies data from Kafka to another system.</summary>
/// <typeparam name="TOptions">A class whose properties have a <see cref="SettingAttribute"/>.</typeparam>
public abstract class SinkConnector<TOptions> : SinkConnector
    where TOptions : class
{
    /// <summary>The validated settings.</summary>
    public TOptions Options => (TOptions)BoundOptions;
}
