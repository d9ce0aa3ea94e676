using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>
/// Runs all tasks of a push query on the reader's thread. Repartitioning happens in memory and changelogs are
/// discarded, so the query needs no group or internal topic, and leaves nothing behind.
/// </summary>
internal sealed class SqlPushTasks(SqlQueryContext context, SqlQueryProgress progress) : ITaskOutput, IDisposable
{
    private const string ApplicationId = "sql-push-query";

    /// <summary>Stores report their size when they commit, so this is how far they can overshoot the memory limit.</summary>
    private const int MaxUncommittedBytes = 1 << 20;

    private readonly List<(StreamTask Task, ITaskState State)> tasks = [];
    private readonly Dictionary<TopicPartition, (StreamTask Task, TaskInput Input)> inputs = [];
    private readonly Dictionary<string, int> partitionCounts = [];
    private readonly Queue<ConsumeResult> repartitioned = [];
    private readonly Queue<SqlResultRow> rows = [];
    private readonly SqlQueryMemory memory = new(context.Limits, context.OnResize);
    private long uncommittedBytes;
    private long nextOffset;

    public int MaxRecordBytes => int.MaxValue;

    public void Open(SqlQueryPlan plan, Dictionary<string, int> sourcePartitions)
    {
        var topology = SqlTopology.Build(plan, new(context.Limits)
        {
            Registry = context.Registry, Functions = context.Functions, OnError = progress.Report, OnRow = Emit,
        }).Topology;
        var options = new StreamsOptions { ApplicationId = ApplicationId, OnError = Handle, IdleTimeout = context.IdleTimeout };
        var environment = new TaskEnvironment(
            topology,
            options,
            this,
            () => context.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            static store => throw new InvalidOperationException($"The task has no store {store}."));
        var engine = new MemoryStoreEngine(memory.Resize);
        foreach (var part in topology.Subtopologies)
        {
            List<string> topics = [.. part.SourceTopics.Select(static topic => topic.Resolve(ApplicationId))];
            var count = topics.Max(sourcePartitions.GetValueOrDefault) is > 0 and var own ? own : sourcePartitions.Values.Max();
            topics.ForEach(topic => partitionCounts[topic] = count);
            foreach (var number in Enumerable.Range(0, count))
            {
                var state = TaskStores.Open(part.Stores, engine, "", cacheBytes: 0);
                var offsets = topics.ToDictionary(topic => new TopicPartition(topic, number), static _ => new OffsetAndMetadata(0));
                var task = new StreamTask(environment, part, number, state, offsets);
                tasks.Add((task, state));
                Array.ForEach(task.Inputs, input => inputs[input.Partition] = (task, input));
            }
        }

        tasks.ForEach(static entry => entry.Task.Initialize());
    }

    /// <summary>Returns the rows that the records and the passage of time cause. An empty list means that the input is idle.</summary>
    public IEnumerable<SqlResultRow> Process(List<ConsumeResult> records, CancellationToken cancellation)
    {
        foreach (var record in records.Append(null))
        {
            cancellation.ThrowIfCancellationRequested();
            Step(record, isIdle: records.Count == 0);
            while (rows.TryDequeue(out var row))
            {
                memory.Release(row.Values);
                yield return row;
            }
        }
    }

    public int GetPartitionCount(string topic) => partitionCounts[topic];

    public void Send(in ProducerRecord record)
    {
        if (!partitionCounts.TryGetValue(record.Topic, out var count))
        {
            uncommittedBytes += SizeOf(record.Key, record.Value);
            context.Limits.QueryMemory.Check(uncommittedBytes - MaxUncommittedBytes, "The state that one record changes");
            return;
        }

        memory.Resize(SizeOf(record.Key, record.Value));
        var copy = record.Copy();
        var number = copy.Partition ?? (copy.Key is { } key ? Murmur2.PartitionOf(key.Span, count) : 0);
        repartitioned.Enqueue(
            new(new(copy.Topic, number), nextOffset++, copy.TimestampMs ?? 0, copy.Key, copy.Value, copy.Headers ?? [], -1));
    }

    public void Dispose()
    {
        foreach (var (task, state) in tasks)
        {
            task.Dispose();
            state.Dispose();
        }
    }

    private static long SizeOf(ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value) =>
        SqlQueryMemory.EntryBytes + (key?.Length ?? 0L) + (value?.Length ?? 0L);

    /// <param name="record">The next record, or null at the end of a batch.</param>
    private void Step(ConsumeResult? record, bool isIdle)
    {
        try
        {
            if (record is null)
            {
                Commit(isIdle);
            }
            else
            {
                progress.Advance(record);
                Feed(record);
            }

            while (repartitioned.TryDequeue(out var next))
            {
                memory.Resize(-SizeOf(next.Key, next.Value));
                Feed(next);
            }
        }
        catch (StreamsException error) when (error.InnerException is SqlException cause)
        {
            throw cause;
        }
    }

    private void Feed(ConsumeResult record)
    {
        var (task, input) = inputs[record.Partition];
        input.Records.Add(record);
        input.Position = record.Offset + 1;
        task.ProcessNext();
        if (uncommittedBytes > MaxUncommittedBytes)
        {
            Commit(isIdle: false);
        }
    }

    private void Commit(bool isIdle)
    {
        uncommittedBytes = 0;
        foreach (var (task, _) in tasks)
        {
            Array.ForEach(task.Inputs, input => input.IsCaughtUp = isIdle);
            task.Tick();
            if (task.NeedsCommit)
            {
                task.PrepareCommit([]);
                task.CompleteCommit(new Dictionary<string, long>());
            }
        }
    }

    private void Emit(object?[] values, bool isTombstone)
    {
        memory.Hold(values);
        rows.Enqueue(new(values, isTombstone));
    }

    private StreamErrorAction Handle(StreamError error)
    {
        if (error.Exception is not FormatException)
        {
            return StreamErrorAction.Fail;
        }

        progress.Report(error.Exception);
        return StreamErrorAction.Skip;
    }
}
