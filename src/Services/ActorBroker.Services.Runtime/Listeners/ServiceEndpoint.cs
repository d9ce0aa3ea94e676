using System.Net;

namespace ActorBroker.Services.Runtime.Listeners;

/// <summary>A listening port.</summary>
/// <param name="Service">The service that has this port to itself; null for the console's port, which all HTTP services share.</param>
/// <param name="Handshake">Performs the TLS handshake and returns the client certificate's principal; null for plaintext.</param>
internal sealed record ServiceEndpoint(
    IPEndPoint Address, string? Service, Func<Stream, Task<(Stream Stream, string? Principal)>>? Handshake)
{
    /// <summary>Gets the setting that configures the port of an <see cref="IConnectionService"/>.</summary>
    public string? Setting { get; init; }
}
