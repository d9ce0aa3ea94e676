using System.Net;
using System.Net.Sockets;
using ActorBroker.Metadata;

namespace ActorBroker.Server.Quotas;

/// <summary>How many connections a second may come from which address (KIP-612). A quota that was set for a host's name holds for its addresses once they are known.</summary>
internal sealed class AddressQuotas
{
    private readonly Dictionary<IPAddress, double> literal = [];
    private readonly double? byDefault;
    private volatile Dictionary<IPAddress, double> resolved = [];

    private AddressQuotas(ClusterImage image)
    {
        var names = new List<(string Host, double Limit)>();
        foreach (var (entity, quotas) in image.Quotas)
        {
            if (entity.Ip is not { } host || !quotas.TryGetValue(QuotaKey.ConnectionCreationRate.Name, out var limit))
            {
                continue;
            }

            if (host == QuotaEntity.Default)
            {
                byDefault = limit;
            }
            else if (IPAddress.TryParse(host, out var address))
            {
                literal[Plain(address)] = limit;
            }
            else
            {
                names.Add((host, limit));
            }
        }

        if (names.Count > 0)
        {
            _ = ResolveAsync(names);
        }
    }

    /// <summary>Null when no address has a quota.</summary>
    public static AddressQuotas? Of(ClusterImage image) => image.Quotas.Keys.Any(static entity => entity.Ip is not null) ? new AddressQuotas(image) : null;

    /// <summary>Null for no limit.</summary>
    public double? LimitOf(IPAddress address) => literal.TryGetValue(address, out var limit) || resolved.TryGetValue(address, out limit) ? limit : byDefault;

    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private async Task ResolveAsync(List<(string Host, double Limit)> names)
    {
        await Task.Yield();
        var found = new Dictionary<IPAddress, double>();
        foreach (var (host, limit) in names)
        {
            try
            {
                foreach (var address in await Dns.GetHostAddressesAsync(host).ConfigureAwait(false))
                {
                    found[Plain(address)] = limit;
                }
            }
            catch (SocketException)
            {
                // It had an address when the quota was set; without one nobody comes from it.
            }
        }

        resolved = found;
    }
}
