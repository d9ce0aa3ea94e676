namespace ActorBroker.Connect;

/// <summary>A table or collection that a source captures.</summary>
/// <param name="Name">The qualified name, as in <c>table.include.list</c>.</param>
/// <param name="Topic">The topic of its change events, before any transform.</param>
/// <param name="KeySchema">The struct of its events' keys, or null if they have no key.</param>
internal sealed record SourceTable(string Name, string Topic, ConnectSchema? KeySchema)
{
    /// <summary>Gets the server's estimate of the number of rows, if it has one.</summary>
    public long? EstimatedRows { get; init; }

    /// <summary>Gets why the topic is not expected to have the table's rows, as with a row filter; otherwise null.</summary>
    public string? SkipReason { get; init; }
}

/// <summary>A source of change events, whose tables can be compared with their topics. See docs/connectors/verify.md.</summary>
internal interface IVerifiableSource
{
    /// <summary>Connects to the server. The worker calls it on an instance that runs no task.</summary>
    Task<ISourceTables> OpenTablesAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Waits until Kafka has every change that a query could see before the call. The worker calls it on the running task's instance,
    /// from any thread, and again on the next instance if the task restarts.
    /// </summary>
    /// <returns>A mark for <see cref="OnVerified"/>.</returns>
    Task<long> CatchUpAsync(CancellationToken cancellationToken);

    /// <summary>Removes a table's unlogged changes from the status, because its topic was found equal.</summary>
    /// <param name="table">The table, or null for the entries that concern all tables.</param>
    /// <param name="mark">A mark from before the table was read. Later changes stay, and all do if the task has restarted since.</param>
    void OnVerified(string? table, long mark);

    /// <summary>
    /// Emits a read event for each key that has a row, and a delete for each other key, and waits until Kafka has them. A concurrent
    /// change of a row takes precedence. The worker calls it as it calls <see cref="CatchUpAsync"/>.
    /// </summary>
    /// <param name="table">The <see cref="SourceTable.Name"/>.</param>
    /// <param name="keys">The canonical text of each key's fields, in the order of <see cref="SourceTable.KeySchema"/>.</param>
    /// <param name="cancellationToken">Abandons the request.</param>
    Task RecaptureAsync(string table, IReadOnlyList<string?[]> keys, CancellationToken cancellationToken);
}

/// <summary>Reads a source's tables, without locks or long transactions.</summary>
internal interface ISourceTables : IAsyncDisposable
{
    Task<IReadOnlyList<SourceTable>> ListAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Reads a table that has a key, in small batches of the events that a snapshot would emit: masked, and without excluded columns.
    /// A row that does not change meanwhile appears exactly once.
    /// </summary>
    IAsyncEnumerable<IReadOnlyList<ConnectRecord>> ReadAsync(SourceTable table, CancellationToken cancellationToken);
}
