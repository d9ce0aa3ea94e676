using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Services.Runtime.Listeners;

/// <summary>A listening port.</summary>
/// <param name="Service">The service that has this port to itself; null for the console's port, which all HTTP services share.</param>
/// <param name="Handshake">Performs the TLS handshake and returns the client certificate's principal; null for plaintext.</param>
internal sealed record ServiceEndpoint(
    IPEndPoint Address, string? Service, Func<Stream, Task<(Stream Stream, string? Principal)>>? Handshake)
{
    /// <summary>Gets the setting that configures the port.</summary>
    public string? Setting { get; init; }

    /// <summary>Gets the function that finds a client's address and applies its limits. It returns null to close the connection.</summary>
    public Func<Socket, Task<(IPEndPoint Client, Action? Release)?>> AdmitAsync { get; init; } =
        static socket => Task.FromResult<(IPEndPoint, Action?)?>(((IPEndPoint)socket.RemoteEndPoint!, null));
}
