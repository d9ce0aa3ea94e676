using System.Net;
using System.Net.Sockets;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Http.Common;

/// <summary>Restricts the addresses that a connector connects to. It checks resolved addresses, so DNS cannot bypass it.</summary>
internal sealed class AddressGuard(bool allowsInstanceMetadata)
{
    public static readonly string[] LocalRanges = ["127.0.0.0/8", "0.0.0.0/8", "169.254.0.0/16", "::/127", "fe80::/10"];
    public static readonly string[] PrivateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"];

    private static readonly IPNetwork[] InstanceMetadata = [IPNetwork.Parse("169.254.0.0/16"), IPNetwork.Parse("fd00:ec2::/32")];

    private readonly List<(IPNetwork Range, string? Reason)> rules = [];

    /// <summary>Adds rules. The first rule that contains an address decides.</summary>
    public AddressGuard Add(string setting, IEnumerable<string> ranges, bool allow = false)
    {
        rules.AddRange(ranges.Select(text => IPNetwork.TryParse(text, out var range)
            ? (range, allow ? null : $"{setting} forbids it")
            : throw new PluginSettingsException(setting, "Expected address ranges, such as 10.1.0.0/16.")));
        return this;
    }

    /// <summary>Returns why an address is forbidden, or null.</summary>
    public string? Check(IPAddress address)
    {
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return !allowsInstanceMetadata && InstanceMetadata.Any(range => range.Contains(address))
            ? "it may serve the worker's cloud credentials, and connect.allow-ambient-credentials is off"
            : rules.Where(rule => rule.Range.Contains(address)).Select(static rule => rule.Reason).FirstOrDefault();
    }

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var host = context.DnsEndPoint.Host;
        var resolved = IPAddress.TryParse(host, out var literal) ? [literal] : await Dns.GetHostAddressesAsync(host, cancellationToken);
        var allowed = Array.FindAll(resolved, address => Check(address) is null);
        if (allowed is [] && resolved is [var first, ..])
        {
            throw new UnauthorizedAccessException($"The address {first} is not allowed: {Check(first)}.");
        }

        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, context.DnsEndPoint.Port, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
