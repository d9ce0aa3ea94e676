using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>The tasks of one stream thread, and their transitions between restoring, running and standby.</summary>
internal sealed class ThreadTasks(StreamsInstance instance, int number, Action wake) : IDisposable
{
    /// <summary>The number of records that a task processes before the next task runs.</summary>
    private const int BatchRecords = 500;

    private readonly KafkaConsumer consumer =
        instance.Settings.CreateConsumer(instance.Settings.Common.AutoOffsetReset, instance.Settings.Common.ReadCommitted, wake);

    private readonly RestoreThread restorer = new(instance, number, wake);
    private readonly Dictionary<StreamTaskId, LocalTask> held = [];
    private readonly List<StreamTask> running = [];
    private int nextTask;

    /// <summary>Gets the task that was called last, to which an error of a store belongs.</summary>
    public LocalTask? LastUsed { get; private set; }

    /// <inheritdoc cref="TaskEnvironment.OnCallCompleted"/>
    public required Action OnCallCompleted { get; init; }

    /// <inheritdoc cref="TaskEnvironment.CommitsAfter"/>
    public required Func<ConsumeResult, bool> CommitsAfter { get; init; }

    public int RunningCount => running.Count;

    public bool HasAsyncProcessors => running.Exists(static task => task.HasAsyncProcessors);

    /// <summary>Gets whether an input has moved since the last commit.</summary>
    public bool HasAdvanced =>
        running.Exists(static task => Array.Exists(task.Inputs, static input => input.NextOffset != input.Committed.Offset));

    public bool IsCaughtUp =>
        running.TrueForAll(static task => Array.TrueForAll(task.Inputs, static input => input.IsEmpty && input.IsCaughtUp));

    public bool NeedsCommit => running.Exists(static task => task.NeedsCommit);

    public bool NeedsEarlyCommit => running.Exists(static task => task.IsCommitRequested)
        || running.Sum(task => held[task.Id].Open().UncommittedBytes) >= instance.Options.MaxUncommittedBytes;

    /// <summary>Gets whether a source topic has gained a partition that belongs to a running task.</summary>
    public bool HasNewInputs => running.Exists(task => instance.Topics.InputsOf(held[task.Id]).Count > task.Inputs.Length);

    public long MsUntilPunctuation => running.Min(static task => (long?)task.NextPunctuationMs - task.WallClockMs) ?? long.MaxValue;

    /// <summary>Closes the tasks that are not assigned in their current role, and discards their uncommitted writes.</summary>
    /// <param name="corruption">The reason to rebuild the state of <see cref="LastUsed"/>, if any.</param>
    public void Retain(ThreadAssignment assignment, string? corruption = null)
    {
        foreach (var task in held.Values.ToList())
        {
            if (task.Status!.Phase == StreamTaskPhase.Standby ? assignment.Copies.Contains(task.Id) : assignment.Active.Contains(task.Id))
            {
                continue;
            }

            held.Remove(task.Id);
            try
            {
                Close(task, task == LastUsed ? corruption : null);
            }
            finally
            {
                instance.Tasks.Release(task);
            }
        }
    }

    /// <summary>Starts to restore the new tasks, and runs the tasks that are restored.</summary>
    public void Open(ThreadAssignment assignment, ITaskOutput output)
    {
        foreach (var id in assignment.Active.Concat(assignment.Copies))
        {
            if (!held.ContainsKey(id) && instance.Tasks.TryAcquire(id) is { } task)
            {
                held.Add(id, task);
                restorer.Add(task, assignment.Active.Contains(id));
            }
            else if (restorer.TakeRestored(id) is { } restoration)
            {
                Start(restoration, output);
            }
        }
    }

    /// <summary>Processes a batch in each task, until a deadline. Returns whether there may be more to process.</summary>
    public bool Process(long deadlineMs)
    {
        var hasMoved = false;
        for (var left = running.Count; left > 0 && !(hasMoved && IsInterrupted(deadlineMs)); left--)
        {
            var task = running[nextTask = (nextTask + 1) % running.Count];
            LastUsed = held[task.Id];
            hasMoved |= Fill(task);
            for (var count = 0; count < BatchRecords && task.ProcessNext(); count++)
            {
                hasMoved = true;
                if (task.IsCommitRequested || IsInterrupted(deadlineMs))
                {
                    break;
                }
            }

            task.Tick();
        }

        return hasMoved;
    }

    /// <summary>Commits all tasks together, since they share a transaction.</summary>
    /// <param name="commitOffsets">Commits the offsets after all output is acknowledged.</param>
    public void Commit(ProducerOutput output, Action<Dictionary<TopicPartition, OffsetAndMetadata>> commitOffsets)
    {
        var changed = running.FindAll(static task => task.NeedsCommit);
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata>();
        foreach (var task in changed)
        {
            LastUsed = held[task.Id];
            task.PrepareCommit(offsets);
        }

        output.Flush();
        commitOffsets(offsets);
        if (changed.Exists(task => held[task.Id].Changelogs.Count > 0))
        {
            instance.Topics.RefreshEpochsAsync(instance.Aborted).Block();
        }

        foreach (var task in changed)
        {
            LastUsed = held[task.Id];
            var changelogOffsets = new Dictionary<string, LogPosition>();
            foreach (var (store, partition) in LastUsed.Changelogs)
            {
                if (output.TryTakeEndOffset(partition, out var offset))
                {
                    changelogOffsets[store] = new(Guid.Empty, instance.Topics.Cluster.Snapshot.LeaderEpochOf(partition), offset);
                }
            }

            task.CompleteCommit(StoreCheckpoints.Encode(changelogOffsets));
            LastUsed.UpdateOffsetSum();
            foreach (var input in task.Inputs.Where(static input => input.Node.SourceTopics[0].IsInternal))
            {
                instance.PurgeableOffsets[input.Partition] = input.Committed.Offset;
            }
        }
    }

    public void Dispose()
    {
        restorer.Dispose();
        consumer.DisposeAsync().Block();
    }

    private bool IsInterrupted(long deadlineMs) => Environment.TickCount64 >= deadlineMs || instance.Stopping.IsCancellationRequested;

    private bool Fill(StreamTask task)
    {
        var hasRecords = false;
        foreach (var input in task.Inputs)
        {
            if (input.IsEmpty)
            {
                var (position, end) = Drain(input);
                input.Follow(position);
                input.IsCaughtUp = position.Offset >= end;
                hasRecords |= !input.IsEmpty;
            }
        }

        return hasRecords;
    }

    private (LogPosition Position, long? End) Drain(TaskInput input)
    {
        try
        {
            return consumer.Drain(input.Partition, input.Records, BatchRecords);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.UnknownTopicId)
        {
            throw new StreamsException(
                $"Topic {input.Partition.Topic} was recreated, and auto.offset.reset is none. Set the group's offsets for it.", error);
        }
    }

    /// <summary>Reports the inputs without a committed offset. Deleting a topic also deletes its offsets.</summary>
    private void LogStarts(TaskRestoration restoration)
    {
        var local = restoration.Local;
        foreach (var (partition, start) in restoration.InputOffsets.Where(static input => input.Value.Metadata is null))
        {
            if (local.OffsetSum > 0)
            {
                StreamsTrace.StateWithoutOffset(instance.Log, local.Id, partition, start.Offset);
            }
            else
            {
                StreamsTrace.StartingWithoutOffset(instance.Log, partition, local.Id, start.Offset);
            }
        }
    }

    private void Start(TaskRestoration restoration, ITaskOutput output)
    {
        var local = LastUsed = restoration.Local;
        var environment = instance.CreateEnvironment(output) with
        {
            MaxInputWaitMs = (long?)instance.Options.MaxInputWait?.TotalMilliseconds,
            Wake = wake,
            OnCallCompleted = OnCallCompleted,
            CommitsAfter = CommitsAfter,
            PartitionCountOf = instance.Topics.PartitionCountOf,
        };
        LogStarts(restoration);
        var task = new StreamTask(environment, local.Subtopology, local.Id.Partition, local.Open(), restoration.InputOffsets);
        running.Add(task);
        StreamsTelemetry.RunningTasks.Add(1, StreamsTelemetry.Tags(task.ApplicationId));
        task.Initialize();
        consumer.AddPartitions(restoration.InputOffsets, restoration.ClusterId);
        local.Status = local.Status! with { Phase = StreamTaskPhase.Running };
        StreamsTrace.TaskRunning(instance.Log, local.Id, local.Status.RestoredRecords);
    }

    private void Close(LocalTask local, string? corruption)
    {
        if (running.Find(task => task.Id == local.Id) is not { } active)
        {
            restorer.Remove(local.Id);
            return;
        }

        local.Status = null;
        running.Remove(active);
        StreamsTelemetry.RunningTasks.Add(-1, StreamsTelemetry.Tags(active.ApplicationId));
        consumer.RemovePartitions(active.Inputs.Select(static input => input.Partition));
        try
        {
            active.Dispose();
        }
        catch (Exception error)
        {
            StreamsTrace.OperationFailed(instance.Log, $"dispose the processors of task {local.Id}", error.Message);
        }

        try
        {
            local.Open().Deactivate();
        }
        catch (CorruptStateException error)
        {
            corruption = error.Message;
        }

        if (corruption is not null)
        {
            local.Rebuild(corruption);
        }
    }
}
