using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Datagen.Generators;
using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Datagen;

/// <summary>Writes random records that follow an Avro schema. It has the settings, offsets and headers of Confluent's.</summary>
[Plugin("io.confluent.kafka.connect.datagen.DatagenConnector")]
internal sealed partial class DatagenConnector : SourceConnector<DatagenOptions>
{
    private const int MaxBatchRecords = 500;

    /// <summary>How far a task may fall behind its schedule. It does not make up for a longer delay, such as a pause.</summary>
    private const double MaxLagMs = 100;

    private DatagenSchema schema = null!;

    public override bool SupportsExactlyOnce => true;

    public override IAsyncEnumerable<TaskPlan> PlanTasksAsync(int maxTasks, CancellationToken cancellationToken) =>
        AsyncEnumerable.Repeat(TaskPlan.Of(maxTasks), 1);

    public override Task<bool> AlterOffsetsAsync(IReadOnlyList<SourcePosition> positions, CancellationToken cancellationToken)
    {
        foreach (var position in positions.Where(static position => position.Offset is not null))
        {
            DatagenPosition.Check(position);
        }

        return Task.FromResult(true);
    }

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var state = new GenerationState(Context.Time, Options.TimeoutMs);
        var position = new DatagenPosition(task.TaskId, state, schema.Counters);
        position.Restore(await task.GetOffsetAsync(position.Partition, cancellationToken), Options.Seed ?? Random.Shared.NextInt64());
        var started = Context.Time.GetTimestamp();
        var dueMs = NextWaitMs();
        while (HasMore())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (dueMs - NowMs() is > 0 and var waitMs)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(Math.Ceiling(waitMs), int.MaxValue)), Context.Time, cancellationToken);
            }

            var nowMs = NowMs();
            dueMs = Math.Max(dueMs, nowMs - MaxLagMs);
            var records = new List<ConnectRecord>();
            var freeBytes = Math.Min(Context.BufferLimitBytes / 8, 1 << 20);
            do
            {
                var (key, value) = schema.Generate(state);
                records.Add(new() { Topic = Options.Topic, Key = key, Value = value, Headers = position.Advance() });
                freeBytes -= state.EstimatedBytes;
                dueMs += NextWaitMs();
            }
            while (dueMs <= nowMs && records.Count < MaxBatchRecords && freeBytes > 0 && HasMore());

            yield return new(records, position.Save());
        }

        Finished(Context.Logger, task.TaskId, position.Records);

        bool HasMore() => Options.Iterations < 1 || position.Records < Options.Iterations;

        double NowMs() => Context.Time.GetElapsedTime(started).TotalMilliseconds;
    }

    protected override void Configure() => schema = TopicName.Problem(Options.Topic) is { } problem
        ? throw new PluginSettingsException("kafka.topic", $"Invalid topic in kafka.topic: {problem}")
        : DatagenSchema.Load(Options, Context);

    [LoggerMessage(7780, LogLevel.Information, "Task {Task} has written {Count} records, and is idle because it has reached iterations")]
    private static partial void Finished(ILogger logger, int task, long count);

    private double NextWaitMs() => Math.Max(Options.MaxIntervalMs, 0) * Random.Shared.NextDouble();
}
