using ActorBroker.Client;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Offsets;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>Where a record failed: Connect's name for the stage, and the plug-in that ran it.</summary>
internal readonly record struct ErrorStage(string Name, string ClassName)
{
    public const string TaskPoll = "TASK_POLL";
    public const string TaskPut = "TASK_PUT";

    public static ErrorStage Produce => new("KAFKA_PRODUCE", nameof(KafkaProducer));
}

/// <summary>A record failed, and the connector does not tolerate errors.</summary>
internal sealed class RecordFailedException(string message, Exception cause) : Exception(message, cause);

/// <summary>The retries of one record so far.</summary>
internal record struct RecordRetries(int Count, long StartedMs);

/// <summary>Applies a connector's <c>errors.*</c> settings (KIP-298). This class is thread-safe.</summary>
internal sealed class RecordErrorPolicy(TaskRun run, FrameworkOptions options)
{
    private const int FirstBackoffMs = 300;

    /// <summary>Returns the delay that the error asks for, or one that doubles up to a limit and is then random below it.</summary>
    public static TimeSpan RetryDelay(RetriableConnectException error, int attempt, TimeSpan max)
    {
        var doubled = new Backoff(FirstBackoffMs, int.MaxValue).Delay(attempt);
        var delay = error.RetryAfter ?? (doubled <= max ? doubled : max * Random.Shared.NextDouble());
        return TimeSpan.FromMilliseconds(Math.Clamp(delay.TotalMilliseconds, 1, int.MaxValue));
    }

    /// <summary>Returns whether an exception may be the record's fault. Nothing is skipped during a stop, which can cause errors.</summary>
    public bool Covers(Exception error) =>
        error is not (OutOfMemoryException or PluginSettingsException) && !run.Aborting.IsCancellationRequested;

    /// <summary>Returns the delay before a record is tried again, or null if it has failed permanently.</summary>
    public TimeSpan? PlanRetry(Exception error, ref RecordRetries retries)
    {
        var now = run.Time.NowMs();
        retries = new RecordRetries(retries.Count + 1, retries.Count == 0 ? now : retries.StartedMs);
        var leftMs = options.RetryTimeoutMs < 0 ? long.MaxValue : options.RetryTimeoutMs - (now - retries.StartedMs);
        if (error is not RetriableConnectException retriable || leftMs <= 0)
        {
            return null;
        }

        var delayMs = Math.Min(leftMs, (long)RetryDelay(retriable, retries.Count, options.MaxRetryDelay).TotalMilliseconds);
        run.Statistics.Add(TaskCounter.Failures);
        run.Statistics.Add(TaskCounter.Retries);
        TaskTrace.Retrying(run.Log, run.Handle.Name, delayMs, run.Sanitize(error.Message));
        return TimeSpan.FromMilliseconds(delayMs);
    }

    /// <summary>Reports a sink's failed record, and returns if it is skipped.</summary>
    /// <exception cref="RecordFailedException">The connector does not tolerate errors.</exception>
    public void Skip(ErrorStage stage, Exception error, ConsumeResult record)
    {
        var (topic, partition) = record.Partition;
        var entry = CreateEntry(stage, error) with { Topic = topic, Partition = partition, Offset = record.Offset };
        var place = $"the record at offset {record.Offset} of {record.Partition}";
        Skip(stage, error, entry, place, options.LogsRecords ? $" (timestamp {record.TimestampMs})" : "");
    }

    /// <summary>Reports a source's failed record, and returns if it is skipped.</summary>
    /// <param name="record">The record, or null if it was already released.</param>
    /// <exception cref="RecordFailedException">The connector does not tolerate errors.</exception>
    public void Skip(ErrorStage stage, Exception error, ConnectRecord? record, IReadOnlyList<SourcePosition> positions)
    {
        var position = positions is [.., var (partition, offset)]
            ? run.Sanitize($$"""{"partition":{{OffsetJson.ValueOf(partition)}},"offset":{{OffsetJson.ValueOf(offset) ?? "null"}}}""")
            : null;
        var entry = CreateEntry(stage, error) with { Topic = record?.Topic, Partition = record?.Partition, SourcePosition = position };
        var place = (record is null ? "a record" : $"a record for {record.Topic}")
            + (position is null ? "" : $" in the batch up to {position}");
        var content = options is { LogsErrors: true, LogsRecords: true } && record is not null
            ? $" (key {JavaText.Of(record.Key.Value)}, value {JavaText.Of(record.Value.Value)})"
            : "";
        Skip(stage, error, entry, place, content);
    }

    private TaskErrorEntry CreateEntry(ErrorStage stage, Exception error) =>
        new(run.Time.GetUtcNow().ToUnixTimeMilliseconds(), stage.Name, run.Sanitize(error.Message))
        {
            IsSkipped = options.Tolerance == ErrorTolerance.All,
        };

    private void Skip(ErrorStage stage, Exception error, TaskErrorEntry entry, string place, string content)
    {
        run.Statistics.Add(TaskCounter.Failures);
        run.Statistics.Add(TaskCounter.Errors);
        run.Statistics.AddError(entry);
        if (options.LogsErrors)
        {
            run.Statistics.Add(TaskCounter.Logged);
            TaskTrace.RecordFailed(run.Log, run.Handle.Name, run.Sanitize(place + content), stage.Name, entry.Message);
        }

        if (!entry.IsSkipped)
        {
            throw new RecordFailedException(
                $"Failed to process {place} in {stage.Name} ({stage.ClassName}): {entry.Message.TrimEnd('.')}. "
                + "To skip such records, set errors.tolerance=all.", error);
        }

        run.Statistics.Add(TaskCounter.Skipped);
    }
}
