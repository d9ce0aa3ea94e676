namespace ActorBroker.Client.Hosting;

/// <summary>
/// Runs the batches that the scheduler selects on the thread pool. The caller must hold <see cref="Gate"/>, except for
/// the asynchronous methods.
/// </summary>
internal sealed class HandlerDispatcher : IDisposable
{
    private readonly HandlerScheduler scheduler;
    private readonly HandlerRunner runner;
    private readonly Action<Exception> onFatalError;
    private readonly HashSet<Worker> workers = [];
    private readonly Dictionary<PendingRecord, PartitionBacklog> failing = [];
    private readonly Timer timer;
    private long timerDueAtMs = long.MaxValue;

    public HandlerDispatcher(HandlerScheduler scheduler, HandlerRunner runner, Action<Exception> onFatalError)
    {
        (this.scheduler, this.runner, this.onFatalError) = (scheduler, runner, onFatalError);
        timer = new Timer(_ => OnTimer(), null, Timeout.Infinite, Timeout.Infinite);
    }

    /// <summary>Gets the lock for the scheduler and for the state that the sources keep for their records.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Gets or sets whether the consumer is stopping, so that no batch may start.</summary>
    public bool IsStopped { get; set; }

    public HandlerScheduler Scheduler => scheduler;

    /// <summary>Gets the number of records that wait for a retry or are being retried.</summary>
    public int FailingCount => failing.Count;

    /// <summary>Gets the unfinished record whose first attempt started earliest.</summary>
    public PendingRecord? OldestStarted =>
        workers.Select(static worker => worker.Batch.Records[0]).Concat(failing.Keys).MinBy(static record => record.StartedAtMs);

    /// <summary>Starts every batch that can start now.</summary>
    public void Dispatch()
    {
        var (nowMs, wakeAtMs) = (Environment.TickCount64, long.MaxValue);
        while (!IsStopped && scheduler.TryStart(nowMs, out wakeAtMs) is { } batch)
        {
            var worker = new Worker(batch, new CancellationTokenSource());
            workers.Add(worker);
            worker.Completion = Task.Run(() => RunAsync(worker));
        }

        if (wakeAtMs < timerDueAtMs)
        {
            timerDueAtMs = wakeAtMs;
            timer.Change(Math.Clamp(wakeAtMs - nowMs, 1, int.MaxValue), Timeout.Infinite);
        }
    }

    /// <summary>Discards the records of partitions, and cancels their handlers.</summary>
    public void Remove(IEnumerable<PartitionBacklog> backlogs)
    {
        scheduler.Remove(backlogs);
        Cancel(static batch => batch.Backlog.IsRemoved);
        foreach (var (record, backlog) in failing)
        {
            if (backlog.IsRemoved)
            {
                failing.Remove(record);
            }
        }
    }

    public void Cancel(Func<ScheduledBatch, bool> isSelected)
    {
        foreach (var worker in workers.Where(worker => isSelected(worker.Batch)))
        {
            // The handler's continuations must not run under the lock.
            _ = worker.Cancellation.CancelAsync();
        }
    }

    /// <summary>Waits for running batches, and cancels them after a time.</summary>
    /// <param name="abandon">Cancels the batches and ends the wait, even if they ignore the cancellation.</param>
    /// <returns>The number of batches that are still running.</returns>
    public async Task<int> DrainAsync(Func<ScheduledBatch, bool> isSelected, TimeSpan cancelAfter, CancellationToken abandon)
    {
        List<Task> running;
        lock (Gate)
        {
            running = [.. workers.Where(worker => isSelected(worker.Batch)).Select(static worker => worker.Completion)];
        }

        Task all = Task.WhenAll(running);
        var timeout = TimeSpan.FromMilliseconds(Math.Min(cancelAfter.TotalMilliseconds, int.MaxValue));
        await all.WaitAsync(timeout, abandon).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (Gate)
        {
            Cancel(isSelected);
        }

        await all.WaitAsync(abandon).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return running.Count(static task => !task.IsCompleted);
    }

    public void Dispose() => timer.Dispose();

    private async Task RunAsync(Worker worker)
    {
        var (backlog, records) = worker.Batch;
        var finished = 0;
        Exception? fatalError = null;
        try
        {
            finished = await runner.RunAsync(records, worker.Cancellation.Token).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            fatalError = error;
        }

        lock (Gate)
        {
            IsStopped |= fatalError is not null;
            workers.Remove(worker);
            scheduler.Complete(worker.Batch, finished, Environment.TickCount64);
            for (var i = 0; i < records.Count && !backlog.IsRemoved; i++)
            {
                if (i < finished)
                {
                    failing.Remove(records[i]);
                    records[i].OnFinished();
                }
                else if (records[i].HasFailed)
                {
                    failing[records[i]] = backlog;
                }
            }

            Dispatch();
        }

        if (fatalError is not null)
        {
            onFatalError(fatalError);
        }
    }

    private void OnTimer()
    {
        lock (Gate)
        {
            timerDueAtMs = long.MaxValue;
            Dispatch();
        }
    }

    /// <param name="cancellation">It has no timer, so it needs no disposal.</param>
    private sealed class Worker(ScheduledBatch batch, CancellationTokenSource cancellation)
    {
        public ScheduledBatch Batch => batch;

        public CancellationTokenSource Cancellation => cancellation;

        public Task Completion { get; set; } = Task.CompletedTask;
    }
}
