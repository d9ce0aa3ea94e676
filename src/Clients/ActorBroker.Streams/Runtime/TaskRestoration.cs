using System.Runtime.InteropServices;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>Brings one task's stores up to date. It completes for an active task, and continues indefinitely for a standby.</summary>
internal sealed class TaskRestoration : IDisposable
{
    private const int BatchRecords = 2000;
    private const long LogIntervalMs = 10_000;

    private readonly StreamsInstance instance;
    private readonly KafkaConsumer consumer;
    private readonly CancellationTokenSource cancelled = new();
    private readonly Task<Dictionary<string, ChangelogRange>> lookup;
    private readonly List<ConsumeResult> records = [];
    private readonly Action wake;
    private Task validation = Task.CompletedTask;
    private Dictionary<string, LogPosition>? positions;
    private long restoredRecords;
    private long nextLogMs = Environment.TickCount64 + LogIntervalMs;

    public TaskRestoration(StreamsInstance instance, KafkaConsumer consumer, LocalTask local, bool isActive, Action wake)
    {
        (this.instance, this.consumer, Local, IsActive) = (instance, consumer, local, isActive);
        local.Status = new StreamTaskStatus(local.Id, isActive ? StreamTaskPhase.Restoring : StreamTaskPhase.Standby, 0, null);
        this.wake = wake;
        lookup = LookUpAsync(cancelled.Token);
        lookup.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(wake);
    }

    public LocalTask Local { get; }

    public bool IsActive { get; }

    public bool IsComplete => IsActive && Local.Status!.RestoreLag == 0;

    /// <summary>Gets the input offsets that match the restored state.</summary>
    public List<KeyValuePair<TopicPartition, OffsetAndMetadata>> InputOffsets { get; private set; } = [];

    /// <summary>Gets the cluster to which the topic ids of <see cref="InputOffsets"/> belong.</summary>
    public string? ClusterId { get; private set; }

    /// <summary>Applies the fetched records, without waiting for the brokers. Returns whether it made progress.</summary>
    public bool Step()
    {
        if (!lookup.IsCompleted)
        {
            return false;
        }

        var ranges = lookup.Block();
        if (positions is null)
        {
            positions = StartReading(Local.Align(ranges));
            validation = ValidateAsync(positions, cancelled.Token);
            validation.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(wake);
        }

        if (!validation.IsCompleted)
        {
            return false;
        }

        validation.Block();

        var (state, before, lag, hasMoved) = (Local.Open(), restoredRecords, 0L, false);
        foreach (var (store, partition) in Local.Changelogs)
        {
            // The position also passes markers and aborted records, which the offset of the last record would not.
            var (position, end) = consumer.Drain(partition, records, BatchRecords);
            if (position.Offset > positions[store].Offset)
            {
                state.Restore(store, CollectionsMarshal.AsSpan(records));
                (positions[store], hasMoved) = (position, true);
                restoredRecords += records.Count;
            }

            records.Clear();
            lag += Math.Max(0, Math.Max(ranges[store].End, end ?? 0) - positions[store].Offset);
        }

        if (hasMoved)
        {
            state.Commit(StoreCheckpoints.Encode(positions));
            Local.UpdateOffsetSum();
            StreamsTelemetry.Restored.Add(restoredRecords - before, StreamsTelemetry.Tags(instance.Options.ApplicationId, Local.Id));
        }

        Local.Status = Local.Status! with { RestoredRecords = restoredRecords, RestoreLag = lag };
        if (IsActive && Environment.TickCount64 >= nextLogMs)
        {
            StreamsTrace.Restoring(instance.Log, Local.Id, restoredRecords, lag);
            nextLogMs = Environment.TickCount64 + LogIntervalMs;
        }

        return hasMoved;
    }

    public void Dispose()
    {
        cancelled.Cancel();
        cancelled.Dispose();
        consumer.RemovePartitions(Local.Changelogs.Values);
    }

    private async Task<Dictionary<string, ChangelogRange>> LookUpAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                // The input offsets come first, so that the changelog ranges include everything that they cover.
                if (IsActive)
                {
                    (InputOffsets, ClusterId) = await instance.Topics.FindStartsAsync(Local, cancellation).ConfigureAwait(false);
                }

                return await instance.Topics.FindRangesAsync(Local.Changelogs, cancellation).ConfigureAwait(false);
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                await instance.BackOffAsync($"look up the offsets of task {Local.Id}", error, cancellation).ConfigureAwait(false);
            }
        }
    }

    private Dictionary<string, LogPosition> StartReading(Dictionary<string, long> offsets)
    {
        var starts = StoreCheckpoints.Decode(Local.Open(), offsets);
        consumer.AddPartitions([.. starts.Select(one => KeyValuePair.Create(Local.Changelogs[one.Key], OffsetAndMetadata.Of(one.Value)))]);
        return starts;
    }

    /// <summary>A store without lag completes before its first fetch, which would otherwise validate it.</summary>
    private async Task ValidateAsync(Dictionary<string, LogPosition> starts, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await instance.Topics.ValidateAsync(Local.Changelogs, starts, cancellation).ConfigureAwait(false);
                return;
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                await instance.BackOffAsync($"validate the state of task {Local.Id}", error, cancellation).ConfigureAwait(false);
            }
        }
    }
}
