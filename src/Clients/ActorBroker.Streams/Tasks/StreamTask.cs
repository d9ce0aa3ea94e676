using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>
/// Runs one partition of a subtopology on restored state. It has no thread, clock or I/O: its owner fills the inputs
/// and decides when to process and commit. After an exception, the owner must dispose it without committing.
/// </summary>
internal sealed class StreamTask : ProcessorHost, IStateHost, IDisposable
{
    /// <summary>The maximum interval at which an idle task's time advances.</summary>
    private const long IdleStepMs = 1000;

    /// <summary>The amount of input that the caches can keep in memory by referring to some of its records.</summary>
    private const long MaxAttachedBytes = 32 << 20;

    private readonly SubtopologyDefinition subtopology;
    private readonly ITaskState state;
    private readonly ProcessorGraph graph;
    private readonly IAsyncProcessor[] asyncProcessors;
    private readonly StreamErrorHandler errors;
    private readonly PunctuationQueue streamPunctuations = new();
    private readonly PunctuationQueue clockPunctuations = new();
    private readonly TaskWarnings warnings;
    private readonly long? maxAheadMs;
    private long uncommittedRecords;
    private long attachedBytes;
    private long reportedDrops;
    private long idleSinceMs;
    private long nextIdleStepMs;
    private bool hasNewRecords;

    /// <summary>Initially true, because processors can write while they initialize.</summary>
    private bool hasRunCallbacks = true;

    /// <param name="offsets">The input partitions, with their start offsets and committed metadata.</param>
    public StreamTask(
        TaskEnvironment environment, SubtopologyDefinition subtopology, int partition, ITaskState state,
        IEnumerable<KeyValuePair<TopicPartition, OffsetAndMetadata>> offsets)
        : base(environment.Options.ApplicationId, partition)
    {
        (Environment, this.subtopology, this.state) = (environment, subtopology, state);
        errors = new StreamErrorHandler(environment.Options, environment.Output);
        warnings = new TaskWarnings(this);
        maxAheadMs = (long?)environment.Options.MaxTimestampAhead?.TotalMilliseconds;
        graph = new ProcessorGraph(environment.Topology, subtopology, this);
        asyncProcessors = [.. graph.Processors.OfType<IAsyncProcessor>()];
        Inputs = [.. offsets.Select(offset => CreateInput(offset.Key, offset.Value))];
        StreamTimeMs = RecordTimeMs;
        idleSinceMs = WallClockMs;
    }

    public TaskEnvironment Environment { get; }

    public StreamTaskId Id => new(subtopology.Id, Partition);

    public TaskInput[] Inputs { get; }

    public long DroppedRecords { get; private set; }

    public bool IsCommitRequested { get; private set; }

    public bool NeedsCommit => hasRunCallbacks || Array.Exists(Inputs, static input => input.Next != input.Committed);

    public long NextPunctuationMs => clockPunctuations.NextDueMs;

    public override long WallClockMs => Environment.WallClockMs();

    public override bool HasDeadLetters => Environment.Options.DeadLetterTopic is not null;

    public override Partitioner Partitioner => Environment.Options.Partitioner;

    public bool HasAsyncProcessors => asyncProcessors.Length > 0;

    private long RecordTimeMs => Inputs.Max(static input => (long?)input.TimeMs) ?? -1;

    public void Initialize()
    {
        state.Activate(this);
        graph.Initialize();
    }

    /// <summary>Processes the buffered record with the lowest timestamp. Returns false if the task needs more input.</summary>
    public bool ProcessNext()
    {
        TaskInput? next = null;
        var hasEmptyInput = false;
        foreach (var input in Inputs)
        {
            if (input.HeadTimeMs < 0 && !TryDecodeHead(input))
            {
                hasEmptyInput = true;
            }
            else if (next is null || input.HeadTimeMs < next.HeadTimeMs)
            {
                next = input;
            }
        }

        if (next is null || (hasEmptyInput && MustWaitForInput()))
        {
            return false;
        }

        Drain(next.Barriers);
        Process(next);
        if (streamPunctuations.NextDueMs <= StreamTimeMs)
        {
            Drain(asyncProcessors);
            Punctuate(streamPunctuations, StreamTimeMs);
        }

        return true;
    }

    /// <summary>Runs what no record triggers: asynchronous results, wall-clock punctuations and the idle timeout.</summary>
    public void Tick()
    {
        foreach (var processor in asyncProcessors)
        {
            processor.ForwardResults(int.MaxValue);
        }

        var nowMs = WallClockMs;
        Punctuate(clockPunctuations, nowMs);
        if (Environment.Options.IdleTimeout is { } timeout)
        {
            AdvanceIfIdle(nowMs, (long)timeout.TotalMilliseconds);
        }
    }

    /// <summary>Sends all results of the processed records to the output, and adds the offsets to commit with them.</summary>
    public void PrepareCommit(Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        // An asynchronous map can both feed a cache and be fed by a cache.
        do
        {
            Drain(asyncProcessors);
            state.FlushCaches();
        }
        while (Array.Exists(asyncProcessors, static processor => processor.HasPendingCalls));

        graph.PrepareCommit();
        foreach (var input in Inputs)
        {
            input.Committed = input.Next;
            offsets[input.Partition] = OffsetAndMetadata.Of(input.Next, CommitMetadataCodec.Encode(input.TimeMs, Clocks, out var isExact));
            if (!isExact)
            {
                Warn(input.Node.Name, "Too many operators have different stream times, so a restart may reopen some closed windows.");
            }
        }
    }

    /// <summary>Commits the stores, after the output and the offsets are committed.</summary>
    public void CompleteCommit(IReadOnlyDictionary<string, long> changelogOffsets)
    {
        state.Commit(changelogOffsets);
        attachedBytes = 0;
        var tags = StreamsTelemetry.Tags(ApplicationId, Id);
        StreamsTelemetry.Processed.Add(uncommittedRecords, tags);
        StreamsTelemetry.Dropped.Add(DroppedRecords - reportedDrops, tags);
        (uncommittedRecords, reportedDrops, hasRunCallbacks, IsCommitRequested) = (0, DroppedRecords, false, false);
    }

    /// <summary>Closes the processors. The owner then deactivates or disposes the state.</summary>
    public void Dispose() => graph.Dispose();

    public IRecordWriter ChangelogOf(string store) =>
        new ChangelogOutput(Environment.Output, Environment.Topology.Stores[store].Changelog.Resolve(ApplicationId), Partition);

    public override object GetStore(string name) =>
        subtopology.Stores.Any(store => store.Name == name) ? state.GetStore(name) : Environment.OpenGlobalStore(name);

    public override IDisposable Schedule(string nodeName, long intervalMs, PunctuationType type, Action<long> punctuate) =>
        type == PunctuationType.StreamTime
            ? streamPunctuations.Add(new Punctuation(nodeName, intervalMs, punctuate), 0)
            : clockPunctuations.Add(new Punctuation(nodeName, intervalMs, punctuate), Milliseconds.Add(WallClockMs, intervalMs));

    public override void RequestCommit() => IsCommitRequested = true;

    public override void RecordDropped(string nodeName, DropReason reason)
    {
        DroppedRecords++;
        LogDrop(nodeName, reason);
    }

    public override void LogDrop(string nodeName, DropReason reason) => warnings.Dropped(nodeName, reason, CurrentRecord, TimestampMs);

    public override void Warn(string nodeName, string problem) => warnings.LimitReached(nodeName, problem);

    public override int GetPartitionCount(string topic) => Environment.Output.GetPartitionCount(topic);

    public override void Send(string nodeName, in ProducerRecord record)
    {
        // The producer's own check would fail the transaction, so that the error handler could not skip the record.
        var size = RecordBatchBuilder.MaximumSizeOf(OptionalBytes.From(record.Key), OptionalBytes.From(record.Value), record.Headers);
        if (size > Environment.Output.MaxRecordBytes)
        {
            throw new InvalidDataException($"A record of {size} bytes for topic {record.Topic} exceeds max.request.size.");
        }

        Environment.Output.Send(record, this, nodeName);
    }

    public override bool IsProcessingError(Exception error) =>
        error is not (StreamsException or OutOfMemoryException) && !Environment.Aborted.IsCancellationRequested;

    public override void HandleProcessingError(string nodeName, Exception error)
    {
        var isSink = subtopology.Nodes.Any(node => node.IsSink && node.Name == nodeName);
        errors.Handle(new(isSink ? StreamErrorKind.Production : StreamErrorKind.Processing, error, Id, nodeName, CurrentRecord));
        DroppedRecords++;
    }

    private static void Drain(IAsyncProcessor[] processors)
    {
        foreach (var processor in processors)
        {
            processor.ForwardResults(0);
        }
    }

    private TaskInput CreateInput(TopicPartition partition, OffsetAndMetadata start)
    {
        var node = subtopology.Nodes.First(node => node.SourceTopics.Any(topic => topic.Resolve(ApplicationId) == partition.Topic));
        var isKeyed = Environment.PartitionCountOf is not null && !node.SourceTopics[0].IsInternal
            && subtopology.StoresOf(subtopology.Reachable(node.Name)).Any();
        var input = new TaskInput(partition, node, graph.Inputs[partition.Topic])
        {
            Barriers = new AsyncBarriers(subtopology, graph).Before(node),
            Committed = start.Position,
            TimeMs = CommitMetadataCodec.Decode(start.Metadata, Clocks),
            NextKeyCheckOffset = isKeyed ? 0 : long.MaxValue,
        };
        input.Follow(start.Position);
        return input;
    }

    private bool TryDecodeHead(TaskInput input)
    {
        while (!input.IsEmpty)
        {
            var record = input.Head;
            try
            {
                RecordHeader[]? headers = record.Headers.Count == 0 ? null : [.. record.Headers];
                input.HeadTimeMs = input.Source.Decode(record.Key, record.Value, record.TimestampMs, headers);
                if (maxAheadMs is { } aheadMs && input.HeadTimeMs > WallClockMs + aheadMs)
                {
                    throw new InvalidDataException($"The timestamp {input.HeadTimeMs} is further in the future than MaxTimestampAhead.");
                }

                if (input.HeadTimeMs >= 0)
                {
                    return true;
                }

                if (!input.Node.HasTimestampExtractor)
                {
                    throw new InvalidDataException("The record has no timestamp. Give the source a timestamp extractor.");
                }

                warnings.Dropped(input.Node.Name, DropReason.NegativeTimestamp, record, input.HeadTimeMs);
            }
            catch (Exception error) when (IsProcessingError(error))
            {
                errors.Handle(new StreamError(StreamErrorKind.Deserialization, error, Id, input.Node.Name, record));
            }

            DroppedRecords++;
            input.RemoveHead();
        }

        return false;
    }

    private bool MustWaitForInput()
    {
        if (Environment.MaxInputWaitMs is not { } maxWaitMs)
        {
            return false;
        }

        var mustWait = false;
        foreach (var input in Inputs)
        {
            mustWait |= input.IsEmpty
                && (!input.IsCaughtUp || (maxWaitMs > 0 && WallClockMs - (input.WaitingSinceMs ??= WallClockMs) < maxWaitMs));
        }

        return mustWait;
    }

    private void Process(TaskInput input)
    {
        var record = input.Head;
        using var activity = StreamsTelemetry.StartProcessing(record, ApplicationId, Id);
        (CurrentRecord, TimestampMs) = (record, input.HeadTimeMs);
        input.TimeMs = Math.Max(input.TimeMs, TimestampMs);
        StreamTimeMs = Math.Max(StreamTimeMs, TimestampMs);
        if (StreamTimeMs > warnings.PlausibleTimeMs)
        {
            warnings.CheckStreamTime(record, subtopology.Stores.Count > 0);
        }

        if (record.Offset >= input.NextKeyCheckOffset)
        {
            warnings.CheckKey(input, record);
        }

        IsCommitRequested |= Environment.CommitsAfter?.Invoke(record) == true;
        input.RemoveHead();
        input.Source.Process();
        CurrentRecord = null;
        uncommittedRecords++;
        hasNewRecords = true;
        attachedBytes += record.PayloadBytes();
        if (attachedBytes > MaxAttachedBytes)
        {
            state.DetachInputs();
            attachedBytes = 0;
        }
    }

    private void Punctuate(PunctuationQueue queue, long timeMs)
    {
        while (queue.TryTake(timeMs, out var due))
        {
            (TimestampMs, hasRunCallbacks) = (timeMs, true);
            try
            {
                due.Callback(timeMs);
            }
            catch (Exception error) when (IsProcessingError(error))
            {
                HandleProcessingError(due.NodeName, error);
            }
        }
    }

    private void AdvanceIfIdle(long nowMs, long timeoutMs)
    {
        if (hasNewRecords)
        {
            (idleSinceMs, hasNewRecords) = (nowMs, false);
        }

        var isIdle = nowMs - idleSinceMs >= timeoutMs && Array.TrueForAll(Inputs, static input => input.IsEmpty && input.IsCaughtUp);
        if (isIdle && nowMs >= nextIdleStepMs && StreamTimeMs >= 0)
        {
            // The base is the records' time, so that successive idle periods do not add up.
            StreamTimeMs = Math.Max(StreamTimeMs, Milliseconds.Add(RecordTimeMs, nowMs - idleSinceMs));
            (nextIdleStepMs, hasRunCallbacks) = (nowMs + Math.Min(timeoutMs, IdleStepMs), true);
            state.FlushCaches();
            graph.AdvanceTime(StreamTimeMs);
            Punctuate(streamPunctuations, StreamTimeMs);
        }
    }
}
