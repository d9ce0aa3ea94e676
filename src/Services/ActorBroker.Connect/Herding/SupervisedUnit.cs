using ActorBroker.Connect.State;
using ActorBroker.Connect.Store;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.Herding;

/// <summary>Runs a connector or task on this worker, and restarts it after a change, a request or a failure.</summary>
internal abstract class SupervisedUnit(ConnectWorker worker, UnitId id)
{
    private const int MaxTraceLength = 16 * 1024;

    private readonly ChangeSignal restartRequested = new();
    private Func<string, string> redact = static text => text;
    private volatile string? state;
    private string? version;

    public UnitId Id => id;

    public string State => state ?? UnitStatus.Unassigned;

    /// <summary>Gets the number of automatic restarts.</summary>
    public int Restarts { get; private set; }

    /// <summary>Gets the time of the next automatic restart, in milliseconds since 1970.</summary>
    public long? NextRestartMs { get; private set; }

    protected int Failures { get; private set; }

    protected ConnectWorker Worker => worker;

    protected TimeProvider Time => worker.Host.Time;

    public void RequestRestart() => restartRequested.Raise();

    /// <summary>Runs until the unit is removed or moved.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var stopped = Task.Delay(Timeout.InfiniteTimeSpan, Time, stop);
        while (!stop.IsCancellationRequested)
        {
            var (changed, restart) = (worker.Store.Changed.Next, restartRequested.Next);
            if (worker.Find(id) is not { } started)
            {
                await Task.WhenAny(changed, stopped).ConfigureAwait(false);
                continue;
            }

            using var cancellation = new CancellationTokenSource();
            version = worker.FindPlugin(started)?.Version;
            var running = Task.Run(() => SuperviseAsync(started, cancellation.Token), CancellationToken.None);
            for (var known = started; await Task.WhenAny(stopped, restart, changed).ConfigureAwait(false) == changed;)
            {
                changed = worker.Store.Changed.Next;
                if (worker.Find(id) is not { } current || NeedsRestart(known, current))
                {
                    break;
                }

                known = current;
                OnChanged();
            }

            OnStopping(isMoving: stop.IsCancellationRequested && worker.Find(id) is not null);
            await Task.WhenAll(cancellation.CancelAsync(), running).WaitAsync(worker.StopTimeout, Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!stop.IsCancellationRequested)
            {
                Report(UnitStatus.Unassigned);
            }
        }
    }

    /// <summary>Runs the unit once. If it returns, the unit is idle until it is restarted.</summary>
    protected abstract Task AttemptAsync(StoredConnector connector, CancellationToken cancellation);

    protected abstract bool IsOutdated(StoredConnector known, StoredConnector current);

    protected virtual void OnChanged()
    {
    }

    protected virtual void OnStopping(bool isMoving)
    {
    }

    /// <summary>Resolves the placeholders again, so that a restart picks up a rotated secret.</summary>
    protected PreparedConnector Prepare(StoredConnector connector)
    {
        var prepared = new PreparedConnector(worker, connector);
        redact = prepared.Setup.Redact;
        return prepared.RequireResolved();
    }

    protected void Report(string next, string? trace = null)
    {
        if (Interlocked.Exchange(ref state, next) != next && next is not (UnitStatus.Unassigned or UnitStatus.Failed))
        {
            var name = id.ToString();
            HerderTrace.StateChanged(worker.Logger, name, next);
        }

        worker.Store.Statuses.Report(id, new(next, worker.Store.Statuses.WorkerId, version, trace));
    }

    private bool NeedsRestart(StoredConnector known, StoredConnector current)
    {
        var (before, after) = id.Task is null ? (known.Restarts, current.Restarts) : (known.TaskRestarts, current.TaskRestarts);
        return known.Version != current.Version || IsOutdated(known, current) || before.Always != after.Always
            || (before.IfFailed != after.IfFailed && State == UnitStatus.Failed);
    }

    private Task SuperviseAsync(StoredConnector connector, CancellationToken cancellation)
    {
        var (options, isRestart) = (worker.Host.Options, false);
        var supervisor = new Supervisor(new(options.RestartBackoffMs, options.RestartBackoffMaxMs), Time)
        {
            IsPermanent = _ => options.RestartBackoffMs == 0 || options.RestartBackoffMaxMs == 0,
        };
        return supervisor.RunAsync(
            token =>
            {
                (Restarts, NextRestartMs, isRestart) = (Restarts + (isRestart ? 1 : 0), null, true);
                return AttemptAsync(connector, token);
            },
            OnFailure,
            cancellation);
    }

    private void OnFailure(WorkFailure failure)
    {
        Failures++;
        NextRestartMs = (Time.GetUtcNow() + failure.RestartDelay)?.ToUnixTimeMilliseconds();
        var trace = redact(failure.Error is PluginSettingsException ? failure.Error.Message : failure.Error.ToString());
        HerderTrace.UnitFailed(worker.Logger, id.ToString(), redact(failure.Error.Message));
        Report(UnitStatus.Failed, trace[..Math.Min(trace.Length, MaxTraceLength)]);
    }
}
