using System.Net;

namespace ActorBroker.Http.Connections;

/// <summary>A listening port of the host.</summary>
/// <param name="Service">The service that has this port to itself; null for the console's port, which all services share.</param>
/// <param name="Handshake">Performs the TLS handshake and returns the client certificate's principal; null for plaintext.</param>
internal sealed record HttpPort(IPEndPoint Address, string? Service, Func<Stream, Task<(Stream Stream, string? Principal)>>? Handshake);
