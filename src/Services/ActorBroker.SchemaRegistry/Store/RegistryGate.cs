using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>Limits how many operations run concurrently.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and requests may outlive the service.")]
internal sealed class RegistryGate(int concurrency)
{
    private readonly SemaphoreSlim slots = new(concurrency);

    public Task<T> ComputeAsync<T>(Func<T> operation, CancellationToken cancellation) =>
        RunAsync(() => Task.FromResult(operation()), cancellation);

    public async Task<T> RunAsync<T>(Func<Task<T>> operation, CancellationToken cancellation)
    {
        await slots.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await operation().ConfigureAwait(false);
        }
        finally
        {
            slots.Release();
        }
    }
}
