using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Network;

namespace ActorBroker.Server.Network;

/// <summary>An address that cannot be listened at; the message says why and what to do.</summary>
public sealed class ListenerException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>A listener that has its port.</summary>
/// <param name="Name">Kafka's listener name.</param>
/// <param name="Address">What is listened at.</param>
/// <param name="AdvertisedHost">What clients are told.</param>
/// <param name="AdvertisedPort">What clients are told.</param>
/// <param name="Protocol">How clients have to speak.</param>
public sealed record BoundListener(string Name, IPEndPoint Address, string AdvertisedHost, int AdvertisedPort, SecurityProtocol Protocol);

/// <summary>One listening socket.</summary>
internal sealed class Listener
{
    /// <exception cref="ListenerException">The address cannot be listened at.</exception>
    public Listener(ListenerOptions options, int backlog)
    {
        Options = options;
        try
        {
            Socket = ListeningSocket.Open(new IPEndPoint(Resolve(options.Host), options.Port), backlog);
        }
        catch (SocketException exception)
        {
            throw new ListenerException(Explain(options, exception), exception);
        }

        var address = (IPEndPoint)Socket.LocalEndPoint!;
        var host = options.AdvertisedHost ?? (IsWildcard(options.Host) ? Dns.GetHostName() : options.Host);
        Bound = new BoundListener(options.Name, address, host, options.AdvertisedPort ?? address.Port, options.Protocol);
    }

    public ListenerOptions Options { get; }

    public Socket Socket { get; }

    public BoundListener Bound { get; }

    /// <summary>Null where connections are not encrypted.</summary>
    public ListenerTls? Tls { get; set; }

    /// <summary>Takes no more connections; those that are there stay.</summary>
    public void Close()
    {
        Socket.Dispose();
        Tls?.Dispose();
    }

    private static bool IsWildcard(string host) => host is "" or "0.0.0.0" or "::";

    private static IPAddress Resolve(string host)
    {
        if (host.Length == 0)
        {
            return System.Net.Sockets.Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        }

        if (IPAddress.TryParse(host, out var address))
        {
            return address;
        }

        var addresses = Dns.GetHostAddresses(host);
        return addresses.FirstOrDefault(found => found.AddressFamily == AddressFamily.InterNetwork)
            ?? addresses.FirstOrDefault()
            ?? throw new SocketException((int)SocketError.HostNotFound);
    }

    private static string Explain(ListenerOptions options, SocketException exception)
    {
        var host = options.Host.Length == 0 ? "*" : options.Host;
        var where = $"listener {options.Name} cannot listen on {host}:{options.Port}";
        return exception.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse =>
                $"{where}: the port is in use by another process; stop that process, or give this listener another port (--listener HOST:PORT, Kafka: listeners)",
            SocketError.AddressNotAvailable =>
                $"{where}: this machine has no such address; listen on a local address or on all interfaces (empty host), and "
                + "advertise the external address (Kafka: advertised.listeners)",
            SocketError.AccessDenied =>
                $"{where}: ports below 1024 need a privilege that this process does not have; choose a higher port",
            SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain =>
                $"{where}: the name {host} cannot be resolved; correct the host of the listener (Kafka: listeners)",
            _ => $"{where}: {exception.Message}",
        };
    }
}
