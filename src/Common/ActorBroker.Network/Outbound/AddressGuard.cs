using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Network.Outbound;

/// <summary>Restricts the addresses that a client connects to. It checks resolved addresses, so DNS cannot bypass it.</summary>
internal sealed class AddressGuard
{
    public static readonly string[] LocalRanges = ["127.0.0.0/8", "0.0.0.0/8", "169.254.0.0/16", "::/127", "fe80::/10"];
    public static readonly string[] PrivateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"];

    /// <summary>The ranges in which clouds may serve an instance's credentials.</summary>
    public static readonly string[] MetadataRanges = ["169.254.0.0/16", "fd00:ec2::/32"];

    /// <summary>The parts of those ranges that clouds are known to use. Podman, for example, puts the host at 169.254.1.2.</summary>
    public static readonly string[] KnownMetadataRanges = ["169.254.0.0/24", "169.254.169.0/24", "169.254.170.0/24", "fd00:ec2::/32"];

    private readonly List<(IPNetwork Range, string? Reason)> rules = [];

    /// <summary>Adds rules. The first rule that contains an address decides.</summary>
    /// <param name="reason">Why the ranges are forbidden; null allows them.</param>
    /// <exception cref="FormatException">A range is not in CIDR notation.</exception>
    public AddressGuard Add(IEnumerable<string> ranges, string? reason)
    {
        rules.AddRange(ranges.Select(text => (IPNetwork.Parse(text), reason)));
        return this;
    }

    /// <summary>Returns why an address is forbidden, or null.</summary>
    public string? Check(IPAddress address)
    {
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return rules.Where(rule => rule.Range.Contains(address)).Select(static rule => rule.Reason).FirstOrDefault();
    }

    /// <summary>Keeps a request for a forbidden IP address from the proxy, so that <see cref="ConnectAsync"/> rejects it.</summary>
    public IWebProxy Protect(IWebProxy proxy) => new GuardedProxy(proxy, this);

    /// <exception cref="UnauthorizedAccessException">All addresses of the host are forbidden.</exception>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var host = context.DnsEndPoint.Host;
        var resolved = IPAddress.TryParse(host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false);
        var allowed = Array.FindAll(resolved, address => Check(address) is null);
        if (allowed is [] && resolved is [var first, ..])
        {
            throw new UnauthorizedAccessException($"The address {first} is not allowed: {Check(first)}.");
        }

        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, context.DnsEndPoint.Port, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private sealed class GuardedProxy(IWebProxy proxy, AddressGuard guard) : IWebProxy
    {
        public ICredentials? Credentials { get => proxy.Credentials; set => proxy.Credentials = value; }

        public Uri? GetProxy(Uri destination) => proxy.GetProxy(destination);

        public bool IsBypassed(Uri host) =>
            (IPAddress.TryParse(host.IdnHost, out var address) && guard.Check(address) is not null) || proxy.IsBypassed(host);
    }
}
