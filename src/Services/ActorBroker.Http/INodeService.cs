using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http;

/// <summary>A service with an HTTP API that runs inside a node. See docs/internals/services.md.</summary>
/// <remarks>The constructor must be cheap. A restart disposes the instance and creates another.</remarks>
internal interface INodeService : IAsyncDisposable
{
    /// <summary>Gets the routes. They are read before the service starts.</summary>
    IEnumerable<ServiceRoute> Routes { get; }

    /// <summary>Gets the reason why the running service is unhealthy, for <c>doctor</c>; null if it is healthy.</summary>
    string? Problem => null;

    /// <summary>Starts the service while its first requests wait. An exception restarts it with backoff.</summary>
    Task StartAsync(ServiceContext context, CancellationToken stopping);

    /// <summary>Runs background work. An exception restarts the service with backoff; completion does not.</summary>
    Task RunAsync(CancellationToken stopping) => Task.CompletedTask;

    /// <summary>Writes the body of an error response. It is also called before the start and after a failure.</summary>
    Task WriteErrorAsync(HttpContext http, HttpProblem problem);
}
