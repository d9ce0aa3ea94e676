using System.Net;
using ActorBroker.Model.Services;

namespace ActorBroker.Http.Connections;

/// <summary>The state of an HTTP/1.1 connection, which has one request at a time.</summary>
/// <param name="port">Null for a channel from another node.</param>
internal sealed class HttpPeer(HttpPort? port, IPAddress address)
{
    public HttpPort? Port => port;

    public IPAddress Address { get; } = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>Gets whether the connection was accepted only to report that there are too many.</summary>
    public bool IsOverLimit { get; init; }

    public string? CertificatePrincipal { get; set; }

    /// <summary>Gets or sets whether Kestrel has passed a request to the host.</summary>
    public bool IsInRequest { get; set; }

    /// <summary>Gets or sets whether a request was rejected without reading it to its end.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>Gets or sets the last verified Authorization header, and the tick count at which to verify it again.</summary>
    public (string Header, VerifiedCredential Credential, long UntilMs)? LastLogin { get; set; }
}
