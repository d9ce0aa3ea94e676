using System.Collections.Concurrent;

namespace ActorBroker.FaultHarness;

/// <summary>The clients of one protocol or service, which record what they do and see in a history.</summary>
/// <param name="name">The name of the workload, and of its topic or queue.</param>
internal abstract class Workload(string name)
{
    private readonly ConcurrentQueue<string> errors = new();
    private readonly Lock gate = new();
    private int audited;
    private volatile bool hasFailed;

    public string Name => name;

    public History History
    {
        get
        {
            lock (gate)
            {
                return field ??= new(Promise);
            }
        }
    }

    /// <summary>Gets the clients' errors, which are expected during a fault.</summary>
    public IEnumerable<string> Errors => errors;

    /// <summary>Gets the number of messages that the audit has read so far.</summary>
    public int Audited => Volatile.Read(ref audited);

    /// <summary>Gets whether the workload has reported an anomaly. Its clients may have ended, so no step waits for them.</summary>
    public bool HasFailed => hasFailed;

    /// <summary>Gets what the workload has measured or checked beyond its history, for the report.</summary>
    public virtual string? Summary => null;

    protected virtual Promise Promise => Promise.AtLeastOnce;

    /// <summary>Returns the lanes that must make progress while these nodes are available.</summary>
    public abstract IEnumerable<int> LanesOf(IReadOnlyList<int> available);

    public abstract Task CreateAsync();

    /// <summary>Runs the clients until the token is canceled.</summary>
    public abstract Task RunAsync(CancellationToken stop);

    /// <summary>Reads all messages again, in the order of their partitions. Returns null if delivered messages are not retained.</summary>
    public virtual Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync() => Task.FromResult<IEnumerable<(string, long?)>?>(null);

    /// <summary>Returns the messages for which the service has lost state that deliveries do not show, such as an aggregate.</summary>
    public virtual Task<List<string>> FindLostStateAsync() => Task.FromResult<List<string>>([]);

    /// <summary>Prepares the clients for a step that is about to start.</summary>
    public virtual Task BeforeStepAsync() => Task.CompletedTask;

    /// <summary>Runs the workload's own checks on a healthy cluster. They pass their anomalies to <see cref="Fail"/>.</summary>
    /// <param name="isFinal">Whether the audit calls it. Otherwise the load continues afterwards.</param>
    /// <exception cref="TimeoutException">A check could not finish.</exception>
    public virtual Task CheckAsync(bool isFinal) => Task.CompletedTask;

    /// <summary>Records an anomaly that the history's checker cannot see, and ends the row after its current step.</summary>
    public void Fail(string anomaly)
    {
        History.Add(new(EntryKind.Reported, anomaly));
        hasFailed = true;
    }

    /// <summary>Records an error that a fault may have caused.</summary>
    public void LogError(string client, Exception error)
    {
        var reason = error.GetBaseException().Message.ReplaceLineEndings(" ");
        errors.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {name} {client}: {error.GetType().Name}: {reason}");
    }

    protected void OnAudited() => Interlocked.Increment(ref audited);

    /// <summary>Runs a client again whenever it returns or fails.</summary>
    protected async Task SuperviseAsync(string client, Func<Task> run, TimeSpan backoff, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await Task.Run(run, stop);
            }
            catch (AnomalyException anomaly)
            {
                Fail($"{client}: {anomaly.Message}");
            }
            catch (Exception error)
            {
                LogError(client, error);
            }

            await Task.Delay(backoff, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
