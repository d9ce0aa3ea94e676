using System.Net;

namespace ActorBroker.Client.Serdes;

/// <summary>The schema registry rejected a request, or could not be reached.</summary>
public sealed class SchemaRegistryException(string message, Exception? inner = null) : Exception(message, inner), IServiceFailure
{
    /// <summary>Gets the HTTP status; null if there was no response.</summary>
    public HttpStatusCode? StatusCode { get; init; }

    /// <summary>Gets the registry's error code, such as 40401 for an unknown subject; null if the response had none.</summary>
    public int? ErrorCode { get; init; }

    /// <summary>Gets whether the request may succeed if it is retried.</summary>
    public bool IsRetriable => (int?)StatusCode is null or 408 or 429 or 500 or 502 or 503 or 504
        && InnerException is not HttpRequestException { InnerException: UnauthorizedAccessException };

    internal bool IsNotFound => StatusCode == HttpStatusCode.NotFound;

    bool IServiceFailure.AffectsAllRecords => ErrorCode is null || (int?)StatusCode is not (400 or 404 or 409 or 422);
}
