namespace ActorBroker.Connect.Runtime;

/// <summary>An error of a task, with the place of its record if it has one.</summary>
internal sealed record TaskErrorEntry(long TimestampMs, string Stage, string Message)
{
    public string? Topic { get; init; }

    public int? Partition { get; init; }

    public long? Offset { get; init; }

    /// <summary>Gets the source partition and offset at the end of the record's batch, as JSON.</summary>
    public string? SourcePosition { get; init; }

    public bool IsSkipped { get; init; }
}

/// <summary>A task's totals on this worker, and its latest errors, oldest first.</summary>
internal sealed record TaskSnapshot(
    long RecordsRead, long RecordsWritten, long Bytes, long RecordsSkipped, long DeadLetters, long? LastCommitMs,
    IReadOnlyList<TaskErrorEntry> Errors);

internal enum TaskCounter
{
    Read,
    Written,
    Active,
    Bytes,
    Batches,
    ConnectorMicroseconds,
    Partitions,
    Commits,
    CommitFailures,
    CommitMicroseconds,
    LastCommitMs,
    Failures,
    Errors,
    Skipped,
    Retries,
    Logged,
    DeadLetters,
    DeadLetterFailures,
    LastErrorMs,
}

/// <summary>The counters and latest errors of a task. This class is thread-safe.</summary>
internal sealed class TaskStatistics(TimeProvider time)
{
    private const int MaxErrors = 10;

    private readonly long[] counters = new long[Enum.GetValues<TaskCounter>().Length];
    private readonly Queue<TaskErrorEntry> errors = [];

    public long this[TaskCounter counter]
    {
        get => Volatile.Read(ref counters[(int)counter]);
        set => Volatile.Write(ref counters[(int)counter], value);
    }

    public void Add(TaskCounter counter, long amount = 1) => Interlocked.Add(ref counters[(int)counter], amount);

    /// <param name="started">The timestamp of the call to the connector.</param>
    public void AddBatch(long started)
    {
        Add(TaskCounter.Batches);
        Add(TaskCounter.ConnectorMicroseconds, (long)time.GetElapsedTime(started).TotalMicroseconds);
    }

    public void AddCommit(long started)
    {
        Add(TaskCounter.Commits);
        Add(TaskCounter.CommitMicroseconds, (long)time.GetElapsedTime(started).TotalMicroseconds);
        this[TaskCounter.LastCommitMs] = time.GetUtcNow().ToUnixTimeMilliseconds();
    }

    public void AddError(TaskErrorEntry error)
    {
        this[TaskCounter.LastErrorMs] = error.TimestampMs;
        lock (errors)
        {
            errors.Enqueue(error);
            if (errors.Count > MaxErrors)
            {
                errors.Dequeue();
            }
        }
    }

    public TaskSnapshot Snapshot()
    {
        lock (errors)
        {
            return new TaskSnapshot(
                this[TaskCounter.Read], this[TaskCounter.Written], this[TaskCounter.Bytes], this[TaskCounter.Skipped],
                this[TaskCounter.DeadLetters], this[TaskCounter.LastCommitMs] is > 0 and var time ? time : null, [.. errors]);
        }
    }
}
