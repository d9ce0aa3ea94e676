namespace ActorBroker.Services.Runtime.Hosting;

/// <summary>A service from its creation until it fails or the node stops.</summary>
/// <param name="close">Disposes a resource without throwing.</param>
internal sealed class ServiceInstance(INodeService service, ServiceContext context, Func<IAsyncDisposable, Task> close)
{
    private readonly Lock gate = new();
    private List<IAsyncDisposable>? resources = [];

    public INodeService Service => service;

    public ServiceContext Context => context;

    public CancellationToken Stopping => context.Stopping;

    /// <summary>Gets the source that completes when the start succeeds or fails. A failure also cancels <see cref="Stopping"/>.</summary>
    public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Takes ownership of a protocol's resource, which is disposed after the service.</summary>
    public T Own<T>(T resource)
        where T : IAsyncDisposable
    {
        lock (gate)
        {
            if (resources is not null)
            {
                resources.Add(resource);
                return resource;
            }
        }

        _ = close(resource);
        return resource;
    }

    /// <summary>Disposes the service and then the resources, without throwing.</summary>
    public async Task CloseAsync()
    {
        Started.TrySetResult();
        await close(service).ConfigureAwait(false);
        List<IAsyncDisposable> owned;
        lock (gate)
        {
            (owned, resources) = (resources!, null);
        }

        await Task.WhenAll(owned.Select(close)).ConfigureAwait(false);
    }
}
