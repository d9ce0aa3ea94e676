using System.Net;
using ActorBroker.Model.Services;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Http.Connections;

/// <summary>The state of a connection. With HTTP/2, concurrent requests share it.</summary>
/// <param name="client">Null for a channel from another node.</param>
internal sealed class HttpPeer(AcceptedConnection? client)
{
    public ServiceEndpoint? Port => client?.Endpoint;

    public IPAddress Address { get; } = client?.Address ?? IPAddress.None;

    /// <summary>Gets whether the connection was accepted only to report that there are too many.</summary>
    public bool IsOverLimit => client?.IsOverLimit == true;

    /// <inheritdoc cref="AcceptedConnection.Shortage"/>
    public string? Shortage => client?.Shortage;

    public string? CertificatePrincipal => client?.CertificatePrincipal;

    /// <summary>Gets or sets whether Kestrel has passed a request to the host. It is meaningful only for HTTP/1.1.</summary>
    public bool IsInRequest { get; set; }

    /// <summary>Gets or sets whether a request was rejected without reading it to its end.</summary>
    public bool IsCutOff { get; set; }

    public ConnectionUsers? Users => client?.Users;

    public VerifiedHeader? LastLogin { get; set; }
}

/// <summary>An accepted Authorization header. It is a class so that concurrent requests replace it atomically.</summary>
/// <param name="UntilMs">The time at which to verify it again.</param>
internal sealed record VerifiedHeader(string Header, VerifiedCredential Credential, long UntilMs);
