using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;
using ActorBroker.Connect.Store;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.Herding;

/// <summary>Runs a connector or task on this worker, and restarts it after a change, a request or a transient failure.</summary>
internal abstract class SupervisedUnit(ConnectWorker worker, UnitId id)
{
    private const int MaxTraceLength = 16 * 1024;
    private const string HaltNotice = "There is no automatic restart. Fix the cause and restart it, or change the connector's settings.";

    private readonly ChangeSignal restartRequested = new();
    private Func<string, string> redact = static text => text;
    private volatile string? state;
    private string? version;
    private bool hasStarted;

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
            var running = InheritFailure(started)
                ? Task.CompletedTask
                : Task.Run(() => SuperviseAsync(started, cancellation.Token), CancellationToken.None);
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

    protected void Report(string next, string? trace = null, long? haltedAt = null)
    {
        if (Interlocked.Exchange(ref state, next) != next && next is not (UnitStatus.Unassigned or UnitStatus.Failed))
        {
            var name = id.ToString();
            HerderTrace.StateChanged(worker.Logger, name, next);
        }

        trace = trace?[..Math.Min(trace.Length, MaxTraceLength)];
        worker.Store.Statuses.Report(id, new(next, worker.Store.Statuses.WorkerId, version, trace) { HaltedAt = haltedAt });
    }

    /// <summary>Keeps a task failed that has failed permanently before it moved here, or before this worker restarted.</summary>
    private bool InheritFailure(StoredConnector connector)
    {
        var previous = hasStarted ? null : worker.Store.Statuses.StatusesOf(id.Connector).GetValueOrDefault(id);
        hasStarted = true;
        if (previous?.HaltedAt is not { } haltedAt || haltedAt < connector.StartVersion)
        {
            return false;
        }

        Report(UnitStatus.Failed, previous.Trace, haltedAt);
        return true;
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
            IsPermanent = error => RestartPolicy.IsPermanent(error) || options.RestartBackoffMs == 0 || options.RestartBackoffMaxMs == 0,
        };
        return supervisor.RunAsync(
            token =>
            {
                (Restarts, NextRestartMs, isRestart) = (Restarts + (isRestart ? 1 : 0), null, true);
                return AttemptAsync(connector, token);
            },
            failure => OnFailure(failure, connector),
            cancellation);
    }

    private void OnFailure(WorkFailure failure, StoredConnector started)
    {
        Failures++;
        NextRestartMs = (Time.GetUtcNow() + failure.RestartDelay)?.ToUnixTimeMilliseconds();
        var trace = redact(failure.Error is PluginSettingsException ? failure.Error.Message : failure.Error.ToString());
        HerderTrace.UnitFailed(worker.Logger, id.ToString(), redact(failure.Error.Message));
        if (!RestartPolicy.IsPermanent(failure.Error))
        {
            Report(UnitStatus.Failed, trace);
            return;
        }

        // A request to restart only the failed tasks did not concern this task while it ran.
        var haltedAt = Math.Max(started.StartVersion, worker.Find(id)?.TaskRestarts.IfFailed ?? 0);
        var lines = trace.Split('\n', 2);
        Report(UnitStatus.Failed, string.Join('\n', [lines[0], HaltNotice, .. lines[1..]]), id.Task is null ? null : haltedAt);
    }
}
