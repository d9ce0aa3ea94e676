using System.Collections.Concurrent;
using ActorBroker.Connect.Plugins;
using ActorBroker.Connect.Store;

namespace ActorBroker.Connect.Runtime;

/// <summary>Runs and controls one task. Its counters and errors outlive restarts. This class is thread-safe.</summary>
internal sealed class TaskHandle(TaskRuntime runtime, TaskSetup setup) : IDisposable
{
    private readonly ConcurrentDictionary<string, bool> topics = [];
    private TaskCompletionSource? pause;
    private volatile TaskRun? current;

    public TaskSetup Setup => setup;

    public string Name { get; } = $"{setup.Connector.Context.ConnectorName}-{setup.Id}";

    /// <summary>Gets or sets whether the task is a source or a sink, which is known once it has started.</summary>
    public PluginKind Kind { get; set; }

    public TaskStatistics Statistics { get; } = new(runtime.Time);

    public RestartPolicy Restarts { get; } = new();

    public DeadLetterLedger DeadLetters { get; } = new();

    public RetainedConnection Retained { get; } = new();

    /// <summary>Gets a line for each part of the work that has failed while the task runs, or null if there is none.</summary>
    public string? Problems => current?.Problems;

    /// <summary>Gets the latest run, which may have ended.</summary>
    public TaskRun? Current => current;

    /// <summary>Gets or sets the lease that the task needs to write; null if it needs none. Set it before a run.</summary>
    public TaskLeases.TaskLease? Lease { get; set; }

    /// <summary>Gets or sets whether a stopping sink stays in its group, so that it can move without a rebalance.</summary>
    public bool KeepsMembership { get; set; }

    /// <summary>Gets or sets whether the task is paused. It finishes its batch or transaction, and still commits offsets.</summary>
    public bool IsPaused
    {
        get => Volatile.Read(ref pause) is not null;
        set
        {
            if (value)
            {
                Interlocked.CompareExchange(ref pause, new(TaskCreationOptions.RunContinuationsAsynchronously), null);
            }
            else
            {
                Interlocked.Exchange(ref pause, null)?.SetResult();
            }
        }
    }

    /// <summary>Gets a task that completes when this task is not paused.</summary>
    public Task Resumed => Volatile.Read(ref pause)?.Task ?? Task.CompletedTask;

    /// <summary>Runs the task until it is stopped, and throws if it fails. Code that ignores the stop is abandoned.</summary>
    /// <exception cref="TaskFencedException">Another instance may have replaced the task.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        for (var attempt = 1; !stop.IsCancellationRequested; attempt++)
        {
            var batches = Statistics[TaskCounter.Batches];
            var run = current = new TaskRun(runtime, this);
            try
            {
                await run.ExecuteAsync(stop).ConfigureAwait(false);
            }
            catch (RetriableConnectException error)
            {
                attempt = Statistics[TaskCounter.Batches] > batches ? 1 : attempt;
                await Task.Delay(run.PlanRetry(error, attempt), runtime.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception error) when (RestartPolicy.IsPermanent(error) || runtime.Options.RestartBackoffMaxMs == 0)
            {
                // The operator may have to remove the message that has failed the task.
                await Retained.ReleaseAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    public TaskSnapshot Snapshot() => Statistics.Snapshot();

    /// <summary>Makes the task report each topic again at its next use.</summary>
    public void ResetTopics() => topics.Clear();

    public void UseTopic(string topic)
    {
        if (!topics.ContainsKey(topic) && topics.TryAdd(topic, true))
        {
            setup.OnTopic?.Invoke(topic);
        }
    }

    public void Dispose()
    {
        runtime.Metrics.Remove(this);
        _ = Retained.DisposeAsync().AsTask();
    }
}
