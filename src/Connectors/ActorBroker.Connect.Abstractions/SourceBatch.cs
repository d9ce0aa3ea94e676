namespace ActorBroker.Connect;

/// <summary>A place in the external system. Both maps are flat, hold strings, numbers or booleans, and must not change later.</summary>
/// <param name="Partition">What is read, such as a file or a table.</param>
/// <param name="Offset">Where to resume, or null to forget the partition.</param>
public sealed record SourcePosition(IReadOnlyDictionary<string, object?> Partition, IReadOnlyDictionary<string, object?>? Offset);

/// <summary>What happens to the open transaction after a batch, with <c>transaction.boundary=connector</c>.</summary>
public enum SourceTransactionAction
{
    /// <summary>It stays open.</summary>
    Continue,

    /// <summary>It is committed.</summary>
    Commit,

    /// <summary>It is aborted, with its positions.</summary>
    Abort,
}

/// <summary>
/// Records, and where to resume after them. A position is stored only when this batch and all earlier ones are delivered,
/// and a batch is never split between transactions. The lists belong to the worker once the batch is yielded.
/// </summary>
/// <param name="records">May be empty, to store a position alone.</param>
/// <param name="positions">One for each source partition that advanced.</param>
/// <exception cref="ArgumentException">A position has a value that cannot be stored, such as a date.</exception>
public sealed class SourceBatch(IReadOnlyList<ConnectRecord> records, params IReadOnlyList<SourcePosition> positions)
{
    /// <summary>The records, in order.</summary>
    public IReadOnlyList<ConnectRecord> Records { get; } = records;

    /// <summary>Where to resume after the records.</summary>
    public IReadOnlyList<SourcePosition> Positions { get; } = Check(positions);

    /// <summary>Ends the transaction, if the connector defines the boundaries.</summary>
    public SourceTransactionAction Transaction { get; init; }

    /// <summary>
    /// Whether a task that resumes at the positions reads these records again, as inside a snapshot without a cursor. The worker
    /// stops restarting a task that keeps failing after such batches.
    /// </summary>
    public bool IsPartial { get; init; }

    /// <summary>Gets a function that names the record at an index for an error message. By default, its topic and key do.</summary>
    internal Func<int, string>? DescribeRecord { get; init; }

    /// <summary>
    /// Gets a handler for a record that fails permanently before any record of the batch is sent. The worker then drops the batch with
    /// its positions, and the task continues. The source must not pass the batch in that partition.
    /// </summary>
    internal Action<Exception>? OnRejected { get; init; }

    /// <summary>
    /// Runs in batch order once every record is acknowledged (or committed, in a transaction), filtered out or skipped.
    /// Acknowledge queue messages here. It can run concurrently with the source's <c>ReadAsync</c>.
    /// </summary>
    public Func<CancellationToken, ValueTask>? OnDelivered { get; init; }

    /// <summary>
    /// Gets each record's place in the source's history, or 0 for a record without one. The numbers ascend, and a record has
    /// the same number whenever it is read. The worker stores them in a header.
    /// </summary>
    internal IReadOnlyList<UInt128>? Sequences { get; init; }

    /// <summary>Gets whether the topics may have some of the records, which the worker then skips by <see cref="Sequences"/>.</summary>
    internal bool IsReplay { get; init; }

    /// <summary>
    /// Gets the position at which a snapshot started. It is durable before a record of this batch is, so that a restarted task still
    /// reads the deletes of the rows that were sent.
    /// </summary>
    internal SourcePosition? Start { get; init; }

    /// <summary>At the commit it would be too late: the records are sent by then, and every restart would repeat them.</summary>
    private static IReadOnlyList<SourcePosition> Check(IReadOnlyList<SourcePosition> positions)
    {
        foreach (var (partition, offset) in positions)
        {
            foreach (var (name, value) in offset is null ? partition : partition.Concat(offset))
            {
                PositionMember.Check(name, value);
            }
        }

        return positions;
    }
}
