using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// Tracks and commits how far a sink task has come in each partition, and serves the task's calls. A task may make these
/// calls concurrently, but only during a call from the worker.
/// </summary>
internal sealed class SinkProgress(TaskRun run, ConnectorClients clients, KafkaConsumer consumer, SinkDeadLetters deadLetters)
    : SinkTaskContext
{
    private readonly Dictionary<SinkPartition, PartitionProgress> partitions = [];
    private readonly RecordErrorPolicy errors = new(run, clients.Spec.Common);

    public bool IsCommitRequested { get; set; }

    public IReadOnlyCollection<SinkPartition> Partitions => partitions.Keys;

    public static SinkPartition FromKafka(TopicPartition partition) => new(partition.Topic, partition.Partition);

    public void Add(IEnumerable<SinkPartition> assigned)
    {
        foreach (var partition in assigned)
        {
            partitions[partition] = new PartitionProgress();
        }

        UpdateGauges();
    }

    public void Remove(IEnumerable<SinkPartition> revoked)
    {
        foreach (var partition in revoked)
        {
            partitions.Remove(partition);
        }

        UpdateGauges();
    }

    /// <summary>Marks records as written, filtered out or skipped.</summary>
    public void Advance(ReadOnlySpan<ConsumeResult> records)
    {
        var bytes = 0L;
        for (int first = 0, i = 0; i < records.Length; i++)
        {
            var record = records[i];
            bytes += record.Key.GetValueOrDefault().Length + record.Value.GetValueOrDefault().Length;
            if (i + 1 == records.Length || records[i + 1].Partition != record.Partition)
            {
                var progress = partitions[FromKafka(record.Partition)];
                progress.First ??= records[first].Offset;
                (progress.Next, first) = (record.Offset + 1, i + 1);
                run.Handle.UseTopic(record.Partition.Topic);
            }
        }

        run.Statistics.Add(TaskCounter.Bytes, bytes);
        UpdateGauges();
    }

    /// <summary>Moves past transaction markers, so that the lag reaches zero. All consumed records must have been processed.</summary>
    public void AdvanceToConsumer()
    {
        foreach (var (partition, progress) in partitions.Where(static entry => entry.Value.Next is not null))
        {
            UnlessLost(() => progress.Next = consumer.PositionOf(ToKafka(partition)) ?? progress.Next);
        }
    }

    /// <summary>Performs the seeks that the task requested, and passes each partition to a callback.</summary>
    public void ApplySeeks(Action<SinkPartition> onMoved)
    {
        foreach (var (partition, progress) in partitions.Where(static entry => entry.Value.SeekTo is not null))
        {
            UnlessLost(() => consumer.Seek(ToKafka(partition), progress.SeekTo!.Value));
            (progress.Next, progress.SeekTo) = (progress.SeekTo, null);
            onMoved(partition);
        }
    }

    /// <summary>Flushes the task, and commits the offsets that it allows.</summary>
    public async Task FlushAsync(SinkConnector sink)
    {
        var started = run.Time.GetTimestamp();
        var offsets = partitions.Where(static entry => entry.Value.Next is not null)
            .ToDictionary(static entry => entry.Key, static entry => entry.Value.Next!.Value);
        await run.WriteAsync(() => sink.FlushAsync(offsets, run.Aborting));
        await deadLetters.FlushAsync();
        var changes = new Dictionary<TopicPartition, OffsetAndMetadata>();
        foreach (var (partition, allowed) in offsets)
        {
            // Committing the same offset again would erase a checkpoint's metadata.
            if (partitions.GetValueOrDefault(partition) is { Next: { } next } progress
                && Math.Min(allowed, progress.SeekTo ?? next) is >= 0 and var offset && offset != progress.Committed)
            {
                changes[ToKafka(partition)] = new OffsetAndMetadata(offset, Metadata: sink.DescribeOffset(partition, offset));
            }
        }

        if (changes.Count > 0 && await run.TryCommitAsync(timeout => consumer.CommitAsync(changes, timeout)))
        {
            foreach (var (partition, committed) in changes)
            {
                partitions[FromKafka(partition)].Committed = committed.Offset;
            }

            run.Statistics.AddCommit(started);
            UpdateGauges();
        }
    }

    public override void Seek(SinkPartition partition, long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        Find(partition).SeekTo = offset;
    }

    public override ValueTask ConfirmLeaseAsync(CancellationToken cancellationToken) => new(run.ConfirmLeaseAsync(cancellationToken));

    public override void RequestCommit() => IsCommitRequested = true;

    public override async ValueTask ReportAsync(SinkRecord record, Exception cause, CancellationToken cancellationToken)
    {
        var consumed = record.Consumed as ConsumeResult
            ?? throw new ArgumentException("Only a record that the worker delivered can be reported.", nameof(record));
        var stage = new ErrorStage(ErrorStage.TaskPut, clients.Spec.Plugin.Entry.Name);
        errors.Skip(stage, cause, consumed);
        await deadLetters.SendAsync(consumed, stage, cause);

        // The task may store the record's offset in the external system next.
        await deadLetters.FlushAsync();
    }

    public override async ValueTask<SinkCheckpoint?> GetCheckpointAsync(SinkPartition partition, CancellationToken cancellationToken)
    {
        var progress = Find(partition);
        if (!(await consumer.CommittedAsync([ToKafka(partition)], cancellationToken)).TryGetValue(ToKafka(partition), out var committed))
        {
            return null;
        }

        progress.Committed = committed.Offset;
        return new SinkCheckpoint(committed.Offset, committed.Metadata ?? "");
    }

    public override async ValueTask CommitAsync(SinkPartition partition, SinkCheckpoint checkpoint, CancellationToken cancellationToken)
    {
        run.Aborting.ThrowIfCancellationRequested();
        var (progress, started) = (Find(partition), run.Time.GetTimestamp());
        await deadLetters.FlushAsync();
        Dictionary<TopicPartition, OffsetAndMetadata> change = [];
        change[ToKafka(partition)] = new OffsetAndMetadata(checkpoint.Offset, Metadata: checkpoint.Metadata);
        try
        {
            // The membership cannot be replaced meanwhile: the consumer rejoins only after its listener has passed the gate.
            await consumer.CommitAsync(change, cancellationToken);
        }
        catch (KafkaException error) when (TaskRun.IsTransient(error))
        {
            run.Statistics.Add(TaskCounter.CommitFailures);
            throw new RetriableConnectException(error.Message, error);
        }

        progress.Committed = checkpoint.Offset;
        run.Statistics.AddCommit(started);
    }

    internal override async ValueTask<string?> GetTopicIdAsync(string topic, CancellationToken cancellationToken)
    {
        try
        {
            var description = (await clients.Admin.DescribeTopicsAsync([topic], cancellationToken))[0];
            KafkaException.ThrowIf(description.Error, $"failed to describe topic {topic}");
            return description.TopicId == Guid.Empty ? null : description.TopicId.ToString("N");
        }
        catch (KafkaException error) when (TaskRun.IsTransient(error))
        {
            throw new RetriableConnectException(error.Message, error);
        }
    }

    internal override async ValueTask<long> GetLogStartAsync(SinkPartition partition, CancellationToken cancellationToken)
    {
        try
        {
            return (await consumer.BeginningOffsetsAsync([ToKafka(partition)], cancellationToken))[ToKafka(partition)];
        }
        catch (KafkaException error) when (TaskRun.IsTransient(error))
        {
            throw new RetriableConnectException(error.Message, error);
        }
    }

    internal override Task PublishAsync(SinkReportTopic topic, SinkRecord record, byte[] value, CancellationToken cancellationToken) =>
        deadLetters.PublishAsync(topic, (ConsumeResult)record.Consumed!, value, cancellationToken);

    private static TopicPartition ToKafka(SinkPartition partition) => new(partition.Topic, partition.Partition);

    private static void UnlessLost(Action usePartition)
    {
        try
        {
            usePartition();
        }
        catch (KafkaException)
        {
            // The consumer has just lost the partition, and its listener is waiting to tell the task.
        }
    }

    private PartitionProgress Find(SinkPartition partition) => partitions.GetValueOrDefault(partition)
        ?? throw new InvalidOperationException($"The partition {partition} is not assigned to this task.");

    private void UpdateGauges()
    {
        run.Statistics[TaskCounter.Partitions] = partitions.Count;
        run.Statistics[TaskCounter.Active] = partitions.Values.Sum(static one => Math.Max(0, one.Next - (one.Committed ?? one.First) ?? 0));
    }

    private sealed class PartitionProgress
    {
        public long? First { get; set; }

        public long? Next { get; set; }

        public long? Committed { get; set; }

        public long? SeekTo { get; set; }
    }
}
