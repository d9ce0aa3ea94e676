using System.Net;
using ActorBroker.Model.Services;

namespace ActorBroker.Http.Connections;

/// <summary>The state of a connection. With HTTP/2, concurrent requests share it.</summary>
/// <param name="port">Null for a channel from another node.</param>
internal sealed class HttpPeer(HttpPort? port, IPAddress address)
{
    public HttpPort? Port => port;

    public IPAddress Address { get; } = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>Gets whether the connection was accepted only to report that there are too many.</summary>
    public bool IsOverLimit { get; init; }

    public string? CertificatePrincipal { get; set; }

    /// <summary>Gets or sets whether Kestrel has passed a request to the host. It is meaningful only for HTTP/1.1.</summary>
    public bool IsInRequest { get; set; }

    /// <summary>Gets or sets whether a request was rejected without reading it to its end.</summary>
    public bool IsCutOff { get; set; }

    public VerifiedHeader? LastLogin { get; set; }
}

/// <summary>An accepted Authorization header. It is a class so that concurrent requests replace it atomically.</summary>
/// <param name="UntilMs">The tick count at which to verify it again.</param>
internal sealed record VerifiedHeader(string Header, VerifiedCredential Credential, long UntilMs);
