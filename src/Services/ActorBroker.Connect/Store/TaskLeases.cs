using ActorBroker.Connect.State;
using ActorBroker.Model;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.Store;

/// <summary>Another worker may be running the task.</summary>
internal sealed class LeaseLostException() : Exception(
    "The task's lease has ended: another worker has claimed the task, or this worker could not read the config topic in time.");

/// <summary>Claims, renews and releases the leases of a worker's tasks, which share reads and batches. It is thread-safe.</summary>
internal sealed class TaskLeases(WorkerStore store, int node, TimeProvider time)
{
    private const int ReleaseTimeoutMs = 1000;

    private readonly Lock gate = new();
    private readonly Dictionary<WorkLease, UnitId> held = [];
    private readonly Dictionary<LeaseClaim, UnitId> released = [];

    /// <summary>Raised after each renewal, and periodically while a renewal is overdue.</summary>
    private readonly ChangeSignal changed = new();

    /// <summary>Gets or sets the test for whether a node's process has just ended.</summary>
    public Func<int, bool> HasExited { get; set; } = static _ => false;

    /// <summary>Gets or sets the source of the time for which the cluster cannot remove this worker.</summary>
    public Func<TimeSpan> FindTimeUntilRemoval { get; set; } = static () => TimeSpan.Zero;

    /// <summary>Gets or sets the source of the cluster's <c>services.version</c>.</summary>
    public Func<int>? ReadServicesVersion { get; set; }

    /// <summary>Takes a task's lease, and waits until its previous holder can no longer write.</summary>
    /// <exception cref="LeaseLostException">Another worker claimed the task meanwhile.</exception>
    public async Task<TaskLease> AcquireAsync(UnitId task, CancellationToken cancellation)
    {
        var core = new WorkLease(node, Guid.NewGuid().ToString("N")) { IsLong = () => ReadServicesVersion?.Invoke() >= 2 };
        var lease = new TaskLease(this, core);
        lock (gate)
        {
            held[core] = task;
        }

        try
        {
            while (lease.State == LeaseState.Claiming)
            {
                await store.WriteAsync(Decide, cancellation).ConfigureAwait(false);
                await RenewAsync(cancellation).ConfigureAwait(false);
            }

            await lease.ConfirmAsync(cancellation).ConfigureAwait(false);
            return lease;
        }
        catch
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Waits until a task's holder has released it, for at most the time of a takeover.</summary>
    /// <returns>Whether the task is free.</returns>
    public async Task<bool> WaitForReleaseAsync(UnitId task, CancellationToken cancellation)
    {
        using var timeout = time.Timeout(WorkLease.TakeoverMs, cancellation);
        await store.Changed.UntilAsync(() => !store.State.Leases.ContainsKey(task), timeout.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return !store.State.Leases.ContainsKey(task);
    }

    /// <summary>Renews the leases until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        for (var renewal = Task.CompletedTask; ;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(WorkLease.RenewIntervalMs), time, stopping).ConfigureAwait(false);
            if (!renewal.IsCompleted)
            {
                changed.Raise();
            }
            else if (held.Count > 0)
            {
                renewal = RenewAsync(stopping);
            }
        }
    }

    private ConfigRecord[] Decide(ConfigState state)
    {
        lock (gate)
        {
            var claims = from entry in held
                         let current = state.Leases.GetValueOrDefault(entry.Value)
                         let claim = entry.Key.Claim(current, current is not null && HasExited(current.Node))
                         where claim is not null
                         select ConfigRecord.Lease(entry.Value, claim);
            var releases = released.Where(entry => entry.Key == state.Leases.GetValueOrDefault(entry.Value))
                .Select(static entry => ConfigRecord.Lease(entry.Value, null));
            return [.. releases, .. claims];
        }
    }

    private async Task RenewAsync(CancellationToken cancellation)
    {
        var sentMs = time.NowMs();
        var unclaimedMs = (long)FindTimeUntilRemoval().TotalMilliseconds;
        await store.ReadAsync(cancellation).ConfigureAwait(false);
        lock (gate)
        {
            foreach (var (lease, task) in held)
            {
                lease.Observe(store.State.Leases.GetValueOrDefault(task), sentMs, time.NowMs(), unclaimedMs);
            }
        }

        changed.Raise();
    }

    private LeaseState StateOf(WorkLease lease)
    {
        lock (gate)
        {
            return lease.StateAt(time.NowMs());
        }
    }

    /// <summary>If the release fails, the successor waits as it would after a failure of this worker.</summary>
    private async Task ReleaseAsync(WorkLease lease)
    {
        LeaseClaim? claim;
        lock (gate)
        {
            claim = lease.Release(time.NowMs());
            if (!held.Remove(lease, out var task) || claim is null)
            {
                return;
            }

            released[claim] = task;
        }

        using var timeout = time.Timeout(ReleaseTimeoutMs, CancellationToken.None);
        await store.WriteAsync(Decide, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            released.Remove(claim);
        }
    }

    /// <summary>The right to write for one task. Disposal releases it.</summary>
    internal sealed class TaskLease(TaskLeases leases, WorkLease core) : IAsyncDisposable
    {
        public LeaseState State => leases.StateOf(core);

        /// <summary>Completes when a write may start, which is immediately unless the renewal is overdue.</summary>
        /// <exception cref="LeaseLostException">The lease has ended.</exception>
        public async Task ConfirmAsync(CancellationToken cancellation)
        {
            await UntilAsync(static state => state is LeaseState.Valid or LeaseState.Lost, cancellation).ConfigureAwait(false);
            if (State == LeaseState.Lost)
            {
                throw new LeaseLostException();
            }
        }

        public Task UntilAsync(Func<LeaseState, bool> condition, CancellationToken cancellation) =>
            leases.changed.UntilAsync(() => condition(State), cancellation);

        public ValueTask DisposeAsync() => new(leases.ReleaseAsync(core));
    }
}
