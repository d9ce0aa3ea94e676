namespace ActorBroker.Model.Services;

/// <summary>Runs every listed unit in this process. A unit that is listed again first waits for its previous run.</summary>
internal sealed class LocalWorkGroup(WorkKind kind) : IWorkGroup
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, (CancellationTokenSource Stop, Task Run)> running = [];
    private readonly Dictionary<string, Task> stopping = [];
    private bool isDisposed;

    public void Set(IEnumerable<string> units)
    {
        var wanted = units.ToHashSet();
        lock (gate)
        {
            foreach (var unit in running.Keys.Except(wanted).ToList())
            {
                _ = StopAsync(unit);
            }

            foreach (var unit in wanted)
            {
                Start(unit);
            }
        }
    }

    /// <summary>Starts a unit unless it is running.</summary>
    public void Start(string unit)
    {
        lock (gate)
        {
            if (!isDisposed && !running.ContainsKey(unit))
            {
                var stop = new CancellationTokenSource();
                var previous = stopping.GetValueOrDefault(unit, Task.CompletedTask);
                using var detached = ExecutionContext.SuppressFlow();
                running[unit] = (stop, Task.Run(() => RunAsync(unit, previous, stop.Token)));
            }
        }
    }

    /// <summary>Cancels a unit, and completes when it has stopped or is abandoned.</summary>
    public Task StopAsync(string unit)
    {
        lock (gate)
        {
            foreach (var (stopped, _) in stopping.Where(static entry => entry.Value.IsCompleted).ToList())
            {
                stopping.Remove(stopped);
            }

            return running.Remove(unit, out var found)
                ? stopping[unit] = CancelAsync(unit, found.Stop, found.Run)
                : stopping.GetValueOrDefault(unit, Task.CompletedTask);
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            isDisposed = true;
            Set([]);
            return new(Task.WhenAll(stopping.Values));
        }
    }

    private async Task RunAsync(string unit, Task previous, CancellationToken stop)
    {
        await previous.ConfigureAwait(false);
        try
        {
            stop.ThrowIfCancellationRequested();
            await kind.RunAsync(unit, stop).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            if (error is not OperationCanceledException || !stop.IsCancellationRequested)
            {
                kind.OnFailure(unit, error);
            }
        }
    }

    private async Task CancelAsync(string unit, CancellationTokenSource stop, Task run)
    {
        try
        {
            await Task.WhenAll(stop.CancelAsync(), run).WaitAsync(kind.StopTimeout, kind.Time).ConfigureAwait(false);
            stop.Dispose();
        }
        catch (TimeoutException)
        {
            kind.OnFailure(unit, new TimeoutException($"It did not stop within {kind.StopTimeout.TotalSeconds} s and was abandoned."));
        }
        catch (Exception error)
        {
            kind.OnFailure(unit, error);
        }
    }
}
