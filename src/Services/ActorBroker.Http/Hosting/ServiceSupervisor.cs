using Microsoft.Extensions.Logging;

namespace ActorBroker.Http.Hosting;

/// <summary>Creates a service on demand, and restarts it with exponential backoff when it throws.</summary>
internal sealed class ServiceSupervisor(
    ServiceMount mount, IServiceNode node, IServiceDirectory directory, ILoggerFactory loggers, CancellationToken stopping)
{
    private const int MinBackoffMs = 250;
    private const int MaxBackoffMs = 30_000;

    /// <summary>The time after which a failure is no longer reported, and the backoff is reset.</summary>
    private const int StableMs = 60_000;

    /// <summary>Exceeds the time that tasks have to flush and commit.</summary>
    public static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(15);

    private readonly Lock gate = new();
    private readonly TaskCompletionSource activated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ILogger logger = loggers.CreateLogger("ActorBroker.Http");
    private volatile Task? supervising;
    private volatile ServiceInstance? current;
    private volatile string? lastFailure;
    private long failedAtMs;
    private int failures;

    public ServiceMount Mount => mount;

    /// <summary>Gets the latest instance without creating one.</summary>
    public ServiceInstance? Current => current;

    public int Failures => Volatile.Read(ref failures);

    /// <summary>Gets the number of responses, indexed by the first digit of the status code.</summary>
    public long[] Responses { get; } = new long[10];

    public Task Completion => supervising ?? Task.CompletedTask;

    /// <summary>Gets a sentence that describes what is wrong with the service; null if it is healthy or unused.</summary>
    public string? Problem => lastFailure is { } failure && (!IsRunning || FailedRecently)
        ? $"the {mount.Name} service has failed {Failures} time(s) and {(IsRunning ? "was restarted" : "is restarting")}: {failure}"
        : IsRunning && current!.Service.Problem is { } problem ? $"the {mount.Name} service is unhealthy: {problem}" : null;

    private bool IsRunning => current is { Started.Task.IsCompleted: true, Stopping.IsCancellationRequested: false };

    private bool FailedRecently => lastFailure is not null && Environment.TickCount64 - Volatile.Read(ref failedAtMs) < StableMs;

    /// <summary>Returns the latest instance, which may not have started; null if the service's constructor fails.</summary>
    public ServiceInstance? Load()
    {
        if (supervising is null)
        {
            lock (gate)
            {
                supervising ??= SuperviseAsync();
            }
        }

        return current;
    }

    /// <summary>Lets a loaded service start. Loading alone does not, so that an unauthenticated request creates no state.</summary>
    public void Activate() => activated.TrySetResult();

    /// <summary>Returns the running service, and starts it if necessary.</summary>
    public async ValueTask<INodeService> GetAsync(CancellationToken cancellation)
    {
        var instance = Load() ?? throw Unavailable();
        if (!instance.Started.Task.IsCompleted)
        {
            if (node.Health is (false, var state))
            {
                throw HttpProblem.NotServing(state);
            }

            Activate();
            await instance.Started.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }

        return instance.Stopping.IsCancellationRequested ? throw Unavailable() : instance.Service;
    }

    public HttpProblem Unavailable() => new(
        503, "SERVICE_UNAVAILABLE", $"The {mount.Name} service is {(stopping.IsCancellationRequested ? "stopping" : "restarting")}.",
        "Retry, or use another node. The node's log has the details.");

    private async Task SuperviseAsync()
    {
        var backoffMs = MinBackoffMs;
        while (!stopping.IsCancellationRequested)
        {
            using var lifetime = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var resources = new Stack<IAsyncDisposable>();
            try
            {
                await RunAsync(resources, lifetime.Token).ConfigureAwait(false);
            }
            catch (Exception) when (stopping.IsCancellationRequested)
            {
                // The node is stopping.
            }
            catch (Exception error)
            {
                backoffMs = FailedRecently ? Math.Min(backoffMs * 2, MaxBackoffMs) : MinBackoffMs;
                Volatile.Write(ref failedAtMs, Environment.TickCount64);
                Interlocked.Increment(ref failures);
                lastFailure = error.Message.TrimEnd('.');
                HttpTrace.ServiceFailed(logger, mount.Name, backoffMs, error);
            }

            await lifetime.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            current?.Started.TrySetResult();
            foreach (var resource in resources)
            {
                await CloseAsync(resource).ConfigureAwait(false);
            }

            await Task.Delay(backoffMs, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunAsync(Stack<IAsyncDisposable> resources, CancellationToken lifetime)
    {
        var context = Own(new ServiceContext(mount.Name, node, loggers, directory));
        var callers = Own(new CallerPool(context, CloseAsync));
        var service = Own(mount.Create());
        var instance = current = new ServiceInstance(service, Own(new ServiceRouter(mount.Name, service.Routes)), callers, lifetime);
        await activated.Task.WaitAsync(lifetime).ConfigureAwait(false);
        await service.StartAsync(context, lifetime).ConfigureAwait(false);
        instance.Started.SetResult();
        var sweepMs = context.Options.Http.IdleTimeoutMs / 2;
        await using var sweep = new Timer(_ => callers.EvictIdle(), null, sweepMs, sweepMs);
        await service.RunAsync(lifetime).ConfigureAwait(false);
        await Task.Delay(Timeout.Infinite, lifetime).ConfigureAwait(false);

        T Own<T>(T resource)
            where T : IAsyncDisposable
        {
            resources.Push(resource);
            return resource;
        }
    }

    private async Task CloseAsync(IAsyncDisposable resource)
    {
        try
        {
            await resource.DisposeAsync().AsTask().WaitAsync(CleanupTimeout).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            HttpTrace.CleanupFailed(logger, mount.Name, error);
        }
    }
}
