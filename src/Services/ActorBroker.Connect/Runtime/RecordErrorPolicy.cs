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
internal sealed class RecordFailedException(string message, Exception cause) : Exception(message, cause)
{
    /// <summary>Gets whether the record may succeed later, because a server that it needs was unavailable or denied access.</summary>
    public bool IsOutage { get; init; }
}

/// <summary>The retries of one record so far.</summary>
internal record struct RecordRetries(int Count, long StartedMs);

/// <summary>Applies a connector's <c>errors.*</c> settings (KIP-298). This class is thread-safe.</summary>
internal sealed class RecordErrorPolicy(TaskRun run, FrameworkOptions options)
{
    private const int FirstBackoffMs = 300;
    private const int MaxKeyLength = 200;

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

    /// <summary>Names a source's record by its topic and key.</summary>
    public static string PlaceOf(SourceBatch batch, int index) => batch.DescribeRecord?.Invoke(index) ?? batch.Records[index] switch
    {
        { Key.Value: { } key } record => $"the record for {record.Topic} with the key {Shorten(JavaText.Of(key))}",
        var record => $"a record for {record.Topic}",
    };

    /// <summary>Reports a sink's failed record, and returns if it is skipped.</summary>
    /// <exception cref="RecordFailedException">The connector does not tolerate errors.</exception>
    public void Skip(ErrorStage stage, Exception error, ConsumeResult record) => SkipOrThrow(Report(stage, error, record, null));

    /// <summary>Reports a sink's record that only a setting of the connector can skip.</summary>
    public RecordFailedException Reject(ErrorStage stage, Exception error, ConsumeResult record, string skipSetting) =>
        Report(stage, error, record, skipSetting)!;

    /// <summary>Reports a source's failed record, and returns if it is skipped.</summary>
    /// <param name="record">The record, or null if it was already released or never created.</param>
    /// <exception cref="RecordFailedException">The connector does not tolerate errors.</exception>
    public void Skip(ErrorStage stage, Exception error, string place, ConnectRecord? record, IReadOnlyList<SourcePosition> positions)
    {
        var position = positions is [.., var (partition, offset)]
            ? run.Sanitize($$"""{"partition":{{OffsetJson.ValueOf(partition)}},"offset":{{OffsetJson.ValueOf(offset) ?? "null"}}}""")
            : null;
        var entry = CreateEntry(stage, error, null) with
        {
            Topic = record?.Topic, Partition = record?.Partition, SourcePosition = position,
        };
        var content = options is { LogsErrors: true, LogsRecords: true } && record is not null
            ? $" (key {JavaText.Of(record.Key.Value)}, value {JavaText.Of(record.Value.Value)})"
            : "";

        // Only the position can locate a record that has neither a key nor a name.
        var isVague = position is not null && place.StartsWith("a record", StringComparison.Ordinal);
        place = isVague ? $"{place} in the batch up to {position}" : place;
        entry = isVague || !entry.IsSkipped ? entry : entry with { Message = run.Sanitize($"Skipped {place}: {error.Message}") };
        SkipOrThrow(Report(stage, error, entry, (place, content), null));
    }

    private static string Shorten(string key) =>
        key.Length <= MaxKeyLength ? key : key[..(char.IsLowSurrogate(key[MaxKeyLength]) ? MaxKeyLength - 1 : MaxKeyLength)] + "...";

    private TaskErrorEntry CreateEntry(ErrorStage stage, Exception error, string? skipSetting) =>
        new(run.Time.GetUtcNow().ToUnixTimeMilliseconds(), stage.Name, run.Sanitize(error.Message))
        {
            IsSkipped = options.Tolerance == ErrorTolerance.All && skipSetting is null && !RestartPolicy.IsRegistryFailure(error),
        };

    private void SkipOrThrow(RecordFailedException? failure) => run.Statistics.Add(failure is null ? TaskCounter.Skipped : throw failure);

    private RecordFailedException? Report(ErrorStage stage, Exception error, ConsumeResult record, string? skipSetting)
    {
        var (topic, partition) = record.Partition;
        var entry = CreateEntry(stage, error, skipSetting) with { Topic = topic, Partition = partition, Offset = record.Offset };
        var place = $"the record at offset {record.Offset} of {record.Partition}";
        return Report(stage, error, entry, (place, options.LogsRecords ? $" (timestamp {record.TimestampMs})" : ""), skipSetting);
    }

    /// <summary>Returns the task's failure, or null if the record is skipped.</summary>
    private RecordFailedException? Report(
        ErrorStage stage, Exception error, TaskErrorEntry entry, (string Place, string Content) record, string? skipSetting)
    {
        run.Statistics.Add(TaskCounter.Failures);
        run.Statistics.Add(TaskCounter.Errors);
        run.Statistics.AddError(entry);
        var reason = run.Sanitize(error.Message);
        if (options.LogsErrors)
        {
            run.Statistics.Add(TaskCounter.Logged);
            TaskTrace.RecordFailed(run.Log, run.Handle.Name, run.Sanitize(record.Place + record.Content), stage.Name, reason);
        }

        if (entry.IsSkipped)
        {
            return null;
        }

        // A connector reports only records that can never succeed. The first line of a trace must end with the advice.
        var isOutage = stage.Name is not (ErrorStage.TaskPut or ErrorStage.TaskPoll) && RestartPolicy.IsOutage(error);
        var isRefusal = RestartPolicy.IsRegistryFailure(error);
        var advice = isOutage ? "To retry without restarting the task, set errors.retry.timeout."
            : isRefusal ? "Check the registry's URL, and the connector's credentials and permissions for it."
            : $"To skip such records, set {skipSetting ?? "errors.tolerance=all"}.";
        reason = reason.ReplaceLineEndings(" ").TrimEnd('.');
        return new($"Failed to process {run.Sanitize(record.Place)} in {stage.Name} ({stage.ClassName}): {reason}. {advice}", error)
        {
            IsOutage = isOutage || isRefusal,
        };
    }
}
