using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;
using ActorBroker.Connect.Store;
using ActorBroker.Model;

namespace ActorBroker.Connect.Herding;

/// <summary>Runs one task, once its settings are current, and its predecessors are fenced or their leases have ended.</summary>
internal sealed class TaskUnit(ConnectWorker worker, UnitId id) : SupervisedUnit(worker, id), IAsyncDisposable
{
    /// <summary>How long a restarted task must run before it is no longer reported as failed, so that its status does not flap.</summary>
    /// <remarks>It exceeds a group's initial rebalance delay of 3 s, during which a sink receives no record to fail on.</remarks>
    private const int MaxProbationMs = 5000;

    private readonly Lock gate = new();
    private volatile TaskHandle? handle;
    private volatile TaskCompletionSource started = new();
    private (long Version, Dictionary<string, string> Placeholders) createdFrom;
    private (long TimeMs, long Records) sample = (worker.Host.Time.NowMs(), 0);
    private volatile TaskLeases.TaskLease? lease;
    private double recordsPerSecond;

    /// <summary>The state to report unless the connector is paused; null while the task is starting, failed or stopping.</summary>
    private string? steadyState;

    public TaskRun? CurrentRun => handle?.Current;

    public void ResetTopics() => handle?.ResetTopics();

    public void SampleRate()
    {
        var next = (TimeMs: Time.NowMs(), Records: handle?.Snapshot().RecordsWritten ?? 0);
        recordsPerSecond = Math.Max(0, next.Records - sample.Records) * 1000.0 / Math.Max(1000, next.TimeMs - sample.TimeMs);
        sample = next;
    }

    public JsonObject Describe(bool includeErrors)
    {
        var snapshot = handle?.Snapshot();
        var task = new JsonObject
        {
            ["connector"] = Id.Connector,
            ["id"] = Id.Task,
            ["records_total"] = snapshot?.RecordsWritten ?? 0,
            ["records_per_second"] = Math.Round(recordsPerSecond, 1),
            ["errors_total"] = (snapshot?.RecordsSkipped ?? 0) + Failures,
            ["skipped_total"] = snapshot?.RecordsSkipped ?? 0,
            ["dead_letters_total"] = snapshot?.DeadLetters ?? 0,
            ["restarts"] = Restarts,
            ["next_restart_ms"] = NextRestartMs,
            ["errors"] = includeErrors ? new JsonArray([.. (snapshot?.Errors ?? []).Select(Describe)]) : null,
        };
        return task.WithoutNulls();
    }

    public async ValueTask DisposeAsync()
    {
        await (handle?.Retained.DisposeAsync().AsTask() ?? Task.CompletedTask).ConfigureAwait(false);
        handle?.Dispose();
        await (lease?.DisposeAsync().AsTask() ?? Task.CompletedTask).ConfigureAwait(false);
    }

    protected override bool IsOutdated(StoredConnector known, StoredConnector current) =>
        known.TasksVersion != current.TasksVersion || known.IsFenced != current.IsFenced;

    protected override void OnChanged()
    {
        lock (gate)
        {
            var isPaused = Worker.Find(Id)?.Target == TargetState.Paused;
            handle?.IsPaused = isPaused;
            if (steadyState is not null)
            {
                Report(isPaused ? UnitStatus.Paused : steadyState, steadyState == UnitStatus.Running ? handle?.Problems : null);
            }
        }
    }

    protected override void OnStopping(bool isMoving) =>
        handle?.KeepsMembership = isMoving && !Worker.Host.IsStandalone && !Worker.Host.IsDormant();

    protected override async Task AttemptAsync(StoredConnector connector, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await RunTaskAsync(connector, cancellation).ConfigureAwait(false);
                return;
            }
            catch (LeaseLostException error) when (!cancellation.IsCancellationRequested)
            {
                // If the task has moved, this worker learns that during the wait. Otherwise it takes the task back.
                HerderTrace.LeaseLost(Worker.Logger, Id.ToString(), error.Message);
                Report(UnitStatus.Unassigned);
                if (Interlocked.Exchange(ref lease, null) is { } lost)
                {
                    await lost.DisposeAsync().ConfigureAwait(false);
                }

                await Worker.Store.Leases!.WaitForReleaseAsync(Id, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task RunTaskAsync(StoredConnector connector, CancellationToken cancellation)
    {
        try
        {
            if (!connector.HasCurrentTasks || Worker.NeedsFencing(connector))
            {
                Enter(UnitStatus.Unassigned);
                await Task.Delay(Timeout.InfiniteTimeSpan, Time, cancellation).ConfigureAwait(false);
            }

            // The transactional id fences an exactly-once source, without a wait.
            var isLeased = Worker.Store.Leases is not null && !Worker.IsExactlyOnce(connector);
            await (isLeased ? TakeLeaseAsync(Worker.Store.Leases!, connector, cancellation) : Task.CompletedTask).ConfigureAwait(false);
            var task = await new TaskThreads(connector.Name).RunAsync(() => Task.FromResult(Open(connector))).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            task.Lease = isLeased ? lease : null;
            started = new(TaskCreationOptions.RunContinuationsAsynchronously);
            OnChanged();
            var running = task.RunAsync(cancellation);
            await Task.WhenAny(running, started.Task).ConfigureAwait(false);
            var probationMs = State == UnitStatus.Failed ? Math.Min(Worker.Host.Options.RestartBackoffMs * 5L, MaxProbationMs) : 0;
            var probation = Task.Delay(TimeSpan.FromMilliseconds(probationMs), Time, CancellationToken.None);
            if (await Task.WhenAny(running, probation).ConfigureAwait(false) != running)
            {
                Enter(UnitStatus.Running);
            }

            await running.ConfigureAwait(false);
        }
        finally
        {
            Enter(null);
        }
    }

    private async Task TakeLeaseAsync(TaskLeases leases, StoredConnector connector, CancellationToken cancellation)
    {
        lease ??= await leases.AcquireAsync(Id, cancellation).ConfigureAwait(false);

        // Task 0 hands the partitions of removed tasks to the others, so it first ends the leases that those tasks still hold.
        var removed = Worker.Store.State.Leases.Keys
            .Where(task => Id.Task == 0 && task.Connector == Id.Connector && task.Task >= connector.Tasks.Count);
        await Task.WhenAll(removed.Select(async task =>
        {
            if (!await leases.WaitForReleaseAsync(task, cancellation).ConfigureAwait(false))
            {
                await (await leases.AcquireAsync(task, cancellation).ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
            }
        })).ConfigureAwait(false);
    }

    private static JsonNode? ParsePosition(string? text)
    {
        try
        {
            return JsonNode.Parse(text ?? "null");
        }
        catch (JsonException)
        {
            // The text was truncated, or a number in it was masked.
            return new JsonObject { ["offset"] = text };
        }
    }

    private void Enter(string? state)
    {
        lock (gate)
        {
            steadyState = state;
            OnChanged();
        }
    }

    /// <summary>Reuses the handle, with its counters and errors, while the settings stay the same.</summary>
    private TaskHandle Open(StoredConnector connector)
    {
        var (prepared, task) = (Prepare(connector), Id.Task!.Value);
        var stored = Worker.Store.State.Protections.GetValueOrDefault(connector.Name, []);
        if (stored.GetValueOrDefault($"{ConfigRecord.TaskPrefix}{connector.Name}-{task}").Error is { } error)
        {
            throw new PluginSettingsException("name", error);
        }

        if (handle is { } known && createdFrom.Version == connector.TasksVersion
            && StoredConnector.AreEqual(createdFrom.Placeholders, prepared.Resolved.Placeholders))
        {
            return known;
        }

        Interlocked.Exchange(ref handle, null)?.Dispose();
        createdFrom = (connector.TasksVersion, prepared.Resolved.Placeholders);
        return handle = Worker.Runtime.CreateTask(new TaskSetup(prepared.Setup, task, connector.Tasks.Count, prepared.AssignmentOf(task))
        {
            OnStarted = () => started.TrySetResult(),
            OnProblems = OnChanged,
            OnTopic = Worker.Host.Options.TopicTracking ? topic => Worker.Store.Statuses.AddTopic(Id, topic, Time.GetUtcNow()) : null,
            IsCurrentAsync = async cancellation =>
                (await Worker.Store.ReadAsync(cancellation).ConfigureAwait(false))
                    .Find(connector.Name)?.TasksVersion == connector.TasksVersion,
        });
    }

    private JsonObject Describe(TaskErrorEntry error)
    {
        var position = ParsePosition(error.SourcePosition);
        var entry = new JsonObject
        {
            ["time_ms"] = error.TimestampMs,
            ["task"] = Id.Task,
            ["stage"] = error.Stage,
            ["message"] = error.Message,
            ["outcome"] = error.IsSkipped ? "skipped" : "failed",
            ["topic"] = error.Topic,
            ["partition"] = error.Partition,
            ["offset"] = error.Offset,
            ["source_partition"] = position?["partition"]?.DeepClone(),
            ["source_offset"] = position?["offset"]?.DeepClone(),
        };
        return entry.WithoutNulls();
    }
}
