using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http;

/// <summary>A service with an HTTP API.</summary>
internal interface IHttpService : INodeService
{
    /// <summary>Gets the routes. They are read before the service starts.</summary>
    IEnumerable<ServiceRoute> Routes { get; }

    /// <summary>Writes the body of an error response. It is also called before the start and after a failure.</summary>
    Task WriteErrorAsync(HttpContext http, ServiceException problem);
}
