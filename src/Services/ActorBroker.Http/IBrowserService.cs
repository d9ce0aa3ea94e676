using ActorBroker.Model.Services;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http;

/// <summary>
/// The service that owns the web page and its login sessions. It starts before the node is ready, and it authenticates
/// its own requests.
/// </summary>
internal interface IBrowserService : IHttpService
{
    /// <summary>Responds to a path that is outside every service's prefix.</summary>
    Task ServePageAsync(HttpContext http);

    /// <summary>Returns the credential of the request's session cookie, or null if there is no valid session.</summary>
    /// <exception cref="ServiceException">The request is not a GET, and its CSRF token is missing or invalid.</exception>
    VerifiedCredential? FindSession(HttpRequest request);

    /// <summary>Returns the masks for a caller's records, or null if the service has not started.</summary>
    IRecordMasks? MasksOf(Caller caller);
}
