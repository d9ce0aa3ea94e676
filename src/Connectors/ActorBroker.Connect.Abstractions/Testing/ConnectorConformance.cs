namespace ActorBroker.Connect.Testing;

/// <summary>Use <see cref="SinkConformance{TConnector}"/> or <see cref="SourceConformance{TConnector}"/>.</summary>
public abstract class ConnectorConformance
{
    private const int MaxListed = 10;

    private protected static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private protected ConnectorConformance()
    {
    }

    /// <summary>
    /// Gets the connector's own settings. They must name a table, file or queue that is empty and used by one check
    /// only.
    /// </summary>
    public required Dictionary<string, string?> Settings { get; init; }

    /// <summary>Gets the context of the connector, or null for the default.</summary>
    public PluginContext? Context { get; init; }

    /// <summary>Gets how long a check waits for records to arrive or to be committed. The default is one minute.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets how long a cancelled call or a disposal may take. The default is 30 seconds.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets the function that makes the external system unavailable, and returns the function that ends the outage. Without it, the
    /// outage check does not apply.
    /// </summary>
    public Func<Task<Func<Task>>>? Interrupt { get; init; }

    internal static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw new ConformanceException(message);
        }
    }

    /// <summary>Fails with the first of the items that break a rule.</summary>
    internal static void RequireNone<T>(IEnumerable<T> offenders, string message)
    {
        var all = offenders.ToList();
        Require(all.Count == 0,
            $"{message}: {string.Join(", ", all.Take(MaxListed))}{(all.Count > MaxListed ? $" ({all.Count} in all)" : "")}.");
    }

    /// <summary>Runs a check that applies, and names it in every failure.</summary>
    private protected static async Task<bool> RunCheckAsync(Enum check, Func<Task>? run)
    {
        try
        {
            await (run?.Invoke() ?? Task.CompletedTask);
            return run is not null;
        }
        catch (Exception error)
        {
            throw new ConformanceException($"{check}: {error.Message}", error is ConformanceException ? error.InnerException : error);
        }
    }

    /// <summary>Returns what a call throws, or null. The call runs on another thread, in case it blocks.</summary>
    private protected static async Task<Exception?> ErrorOfAsync(Func<Task> call, TimeSpan limit, string what)
    {
        var running = Task.Run(call);
        await running.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Require(running.IsCompleted, $"{what} did not return within {limit.TotalSeconds} s. Observe the cancellation token.");
        return running.IsCanceled ? new OperationCanceledException() : running.Exception?.InnerException;
    }

    private protected async Task RequireStopAsync(Func<Task> stop)
    {
        if (await ErrorOfAsync(stop, StopTimeout, "Stopping the task") is { } error)
        {
            throw new ConformanceException($"Stopping the task failed: {error.Message}", error);
        }
    }

    /// <summary>The worker disposes of instances that only validate or plan, and a container may dispose twice.</summary>
    private protected Task DisposeUnstartedAsync(Connector connector) => RequireStopAsync(async () =>
    {
        await connector.DisposeAsync();
        await connector.DisposeAsync();
    });
}
