using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Network;

namespace ActorBroker.Services;

/// <summary>A listening socket for the clients of services.</summary>
internal sealed class ServicePort : IDisposable
{
    private const int Backlog = 1024;

    private readonly Socket listener;

    /// <exception cref="SocketException">The address is in use, or does not belong to this machine.</exception>
    public ServicePort(HostPort address)
    {
        listener = ListeningSocket.Open(address, Backlog);
        Address = (IPEndPoint)listener.LocalEndPoint!;
    }

    public IPEndPoint Address { get; }

    /// <summary>Gets the service that has this port to itself; null for the console's port.</summary>
    public string? Service { get; init; }

    /// <summary>Gets the service's own protocol; null for HTTP.</summary>
    public ServiceProtocol? Protocol { get; init; }

    /// <summary>Gets the setting that configures the port.</summary>
    public string? Setting { get; init; }

    public PortEncryption? Encryption { get; init; }

    /// <summary>Gets the URL for an HTTP client on this machine.</summary>
    public string Url => (Encryption is null ? "http://" : "https://")
        + (Address.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, Address.Port) : Address);

    /// <summary>Accepts connections until the port is disposed.</summary>
    public Task ListenAsync(Func<Socket, Task> serve) => AcceptLoop.RunAsync(listener, serve, CancellationToken.None);

    public void Dispose() => listener.Dispose();
}
