using ActorBroker.Connect;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>A sink that writes each partition to files, exactly once and within one memory budget.</summary>
internal abstract class StorageSink<TOptions> : SinkConnector<TOptions>
    where TOptions : StorageSinkOptions
{
    private readonly Dictionary<SinkPartition, PartitionFileWriter> writers = [];
    private FileLayout layout = null!;
    private SinkTaskContext task = null!;
    private IStagingStore? store;
    private bool warnedOfBudget;

    public override bool ReadsCommitted => true;

    private long MemoryBytes => writers.Values.Sum(static writer => writer.MemoryBytes);

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        (this.task, store) = (task, CreateStore(layout));
        return default;
    }

    public override ValueTask OpenAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        foreach (var partition in partitions)
        {
            writers[partition] = new(layout, store!, new FileCommitter(partition, layout, store!, task, Context.Logger));
        }

        return default;
    }

    public override async ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        try
        {
            records = await RecoverAsync(records, cancellationToken);
            var now = Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var writer in writers.Values.Where(writer => writer.IsDue(now)))
            {
                await writer.CommitAsync(cancellationToken);
            }

            await AppendAsync(records, cancellationToken);
        }
        catch (RetriableConnectException)
        {
            foreach (var writer in writers.Values)
            {
                writer.ExpectRedelivery();
            }

            throw;
        }
    }

    public override ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken)
    {
        foreach (var (partition, offset) in offsets.ToArray())
        {
            if (writers.GetValueOrDefault(partition)?.CanCommit(offset) != true)
            {
                offsets.Remove(partition);
            }
        }

        return default;
    }

    public override async ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        var closed = partitions.Select(partition => writers.Remove(partition, out var writer) ? writer : null)
            .OfType<PartitionFileWriter>().ToList();
        closed.ForEach(static writer => writer.Dispose());
        await Task.WhenAll(closed.Select(writer => writer.AbandonAsync(cancellationToken)));
    }

    public override ValueTask DisposeAsync()
    {
        foreach (var writer in writers.Values)
        {
            writer.Dispose();
        }

        store?.Dispose();
        return base.DisposeAsync();
    }

    internal override string DescribeOffset(SinkPartition partition, long offset) => writers[partition].Committer.Describe(offset);

    protected override void Configure()
    {
        layout = CreateLayout();
        if (Options.Tombstones == StoredTombstones.Write && layout.Keys is null)
        {
            throw new PluginSettingsException("behavior.on.null.values", "Writing tombstones needs store.kafka.keys=true (S3 or Azure).");
        }
    }

    /// <summary>Checks the settings without connecting to anything.</summary>
    public abstract FileLayout CreateLayout();

    public abstract IStagingStore CreateStore(FileLayout layout);

    private async Task AppendAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        var memoryBytes = await EnforceBudgetAsync(cancellationToken);
        var now = Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var suspended = new HashSet<SinkPartition>();
        foreach (var record in records.Where(record => !suspended.Contains(record.Origin)))
        {
            var writer = writers[record.Origin];
            memoryBytes -= writer.MemoryBytes;
            if (!await writer.WriteAsync(record, now, task, cancellationToken))
            {
                suspended.Add(record.Origin);
            }

            memoryBytes += writer.MemoryBytes;
            if (memoryBytes > Context.BufferLimitBytes)
            {
                memoryBytes = await EnforceBudgetAsync(cancellationToken);
            }
        }
    }

    private async Task<long> EnforceBudgetAsync(CancellationToken cancellationToken)
    {
        while (MemoryBytes > Context.BufferLimitBytes)
        {
            var largest = writers.Values.MaxBy(static writer => writer.MemoryBytes)!;
            if (!await largest.TryFreeMemoryAsync(cancellationToken))
            {
                await largest.CommitAsync(cancellationToken);
                if (!warnedOfBudget)
                {
                    warnedOfBudget = true;
                    StorageSinkTrace.BudgetReached(Context.Logger, Context.BufferLimitBytes);
                }
            }
        }

        return MemoryBytes;
    }

    /// <summary>Runs as part of a write, where the worker retries while the store is unavailable.</summary>
    /// <returns>The records to write.</returns>
    private async Task<IReadOnlyList<SinkRecord>> RecoverAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        foreach (var topic in writers.Where(static pair => !pair.Value.IsRecovered).GroupBy(static pair => pair.Key.Topic))
        {
            var topicId = await task.GetTopicIdAsync(topic.Key, cancellationToken);
            var hasTransforms = !string.IsNullOrWhiteSpace(Context.ConnectorSettings.GetValueOrDefault("transforms"));
            var files = new PublishedFiles(topic.Key, layout, store!, hasTransforms);
            var committed = new Dictionary<SinkPartition, long>();
            foreach (var (partition, writer) in topic)
            {
                committed[partition] = await writer.Committer.RecoverAsync(topicId, files, cancellationToken);
                records = writer.Committer.HasRewound ? [.. records.Where(record => record.Origin != partition)] : records;
            }

            var hasOneLog = topicId is null || await store!.RegisterLogAsync(topic.Key, topicId, cancellationToken);
            var stored = hasOneLog ? await store!.FindEndOffsetsAsync(topic.Key, cancellationToken) : [];
            foreach (var (partition, writer) in topic)
            {
                var offset = Math.Max(committed[partition], stored.GetValueOrDefault(partition));
                writer.ResumeAt(offset > committed[partition] ? LogPosition.At(offset) : new(Guid.Empty, writer.Committer.Epoch, offset));
                if (offset > committed[partition])
                {
                    StorageSinkTrace.SkippingStored(Context.Logger, partition, offset);
                    if (!records.Any(record => record.Origin == partition && record.Offset >= offset))
                    {
                        task.Seek(partition, offset);
                    }
                }
            }
        }

        return records;
    }
}
