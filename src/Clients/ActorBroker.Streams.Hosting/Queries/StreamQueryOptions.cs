using System.Net;

namespace ActorBroker.Streams;

/// <summary>The options of <see cref="StreamQueryEndpoints.MapStreamQueries"/>.</summary>
public sealed class StreamQueryOptions
{
    /// <summary>Gets or sets the instance to query. The default is the registered <see cref="StreamsApplication"/>.</summary>
    public StreamsApplication? Application { get; set; }

    /// <summary>Gets or sets the names of the stores to serve. The default, null, serves all named stores.</summary>
    public IReadOnlyCollection<string>? Stores { get; set; }

    /// <summary>
    /// Gets or sets the client that calls other instances, with any credentials that they require. The default client
    /// has no credentials, uses no proxy, and times out after 10 seconds.
    /// </summary>
    public HttpClient? HttpClient { get; set; }

    /// <summary>
    /// Gets or sets the function that returns the address of these endpoints on another instance. The default is
    /// <c>http://host:port/prefix</c>; set it for HTTPS, a path base or a route group.
    /// </summary>
    public Func<DnsEndPoint, Uri>? PeerAddress { get; set; }
}
