namespace ActorBroker.Services.Runtime;

/// <summary>A service that runs inside a node, whatever its protocols. See docs/internals/services.md.</summary>
/// <remarks>The constructor must be cheap. A restart disposes the instance and creates another.</remarks>
internal interface INodeService : IAsyncDisposable
{
    /// <summary>Gets the reason why the running service cannot work, for the <see cref="HealthBoard"/>; null if it is healthy.</summary>
    string? Problem => null;

    /// <summary>Gets whether the service keeps serving reads while it is dormant, and rejects changes itself.</summary>
    bool ServesWhileDormant => false;

    /// <summary>Starts the service while its first requests wait. An exception restarts it with backoff.</summary>
    Task StartAsync(ServiceContext context, CancellationToken stopping);

    /// <summary>Runs background work. An exception restarts the service with backoff; completion does not.</summary>
    Task RunAsync(CancellationToken stopping) => Task.CompletedTask;
}
