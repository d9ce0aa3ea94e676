using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Network;

namespace ActorBroker.Services;

/// <summary>A listening socket for HTTP clients.</summary>
internal sealed class ServicePort : IDisposable
{
    private const int Backlog = 1024;

    private readonly Socket listener;
    private volatile bool isClosed;

    /// <exception cref="SocketException">The address is in use, or does not belong to this machine.</exception>
    public ServicePort(HostPort address, string? service, PortEncryption? encryption)
    {
        listener = ListeningSocket.Open(address, Backlog);
        (Address, Service, Encryption) = ((IPEndPoint)listener.LocalEndPoint!, service, encryption);
    }

    public IPEndPoint Address { get; }

    /// <summary>Gets the service that has this port to itself; null for the console's port.</summary>
    public string? Service { get; }

    public PortEncryption? Encryption { get; }

    /// <summary>Gets the URL for a client on this machine.</summary>
    public string Url => (Encryption is null ? "http://" : "https://")
        + (Address.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, Address.Port) : Address);

    /// <summary>Accepts connections until the port is disposed.</summary>
    public async Task ListenAsync(Func<Socket, ServicePort, Task> serve)
    {
        while (!isClosed)
        {
            try
            {
                await serve(await listener.AcceptAsync().ConfigureAwait(false), this).ConfigureAwait(false);
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                // The process may be out of file descriptors, in which case an immediate retry would fail too.
                await Task.Delay(isClosed ? 0 : 1000).ConfigureAwait(false);
            }
        }
    }

    public void Dispose()
    {
        isClosed = true;
        listener.Dispose();
    }
}
