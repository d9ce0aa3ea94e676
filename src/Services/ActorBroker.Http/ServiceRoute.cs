using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Http;

/// <summary>An HTTP route of a service.</summary>
/// <param name="Pattern">An ASP.NET Core route pattern, without the service's prefix.</param>
/// <param name="Summary">The description in the OpenAPI document.</param>
internal sealed record ServiceRoute(string Method, string Pattern, string Summary, Func<ServiceRequest, Task> Handle)
{
    /// <summary>Gets whether the route changes state. The port of a read-only or masking console rejects it.</summary>
    public bool Changes { get; init; } = Method != "GET";

    /// <summary>Gets whether the route returns record data. The port of a masking console rejects it.</summary>
    public bool ReturnsRecords { get; init; }

    /// <summary>Gets whether the body may have a content type other than JSON.</summary>
    public bool AcceptsAnyBody { get; init; }

    /// <summary>Gets whether the body is exempt from the size and rate limits. The handler must bound what it buffers.</summary>
    public bool StreamsBody { get; init; }

    /// <summary>Gets whether the route needs no authentication. Its requests have no caller.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Gets the names of the query parameters.</summary>
    public IReadOnlyList<string> Query { get; init; } = [];

    /// <summary>Gets the media types of the body, if they differ from <c>application/json</c>.</summary>
    public IReadOnlyList<string> BodyTypes { get; init; } = [];

    public Func<JsonTypeInfo>? Body { get; init; }

    public Func<JsonTypeInfo>? Response { get; init; }

    /// <summary>Gets the type of the data in the route's server-sent events.</summary>
    public Func<JsonTypeInfo>? Event { get; init; }

    /// <summary>Gets the type of an error response.</summary>
    public Func<JsonTypeInfo>? Error { get; init; }
}
