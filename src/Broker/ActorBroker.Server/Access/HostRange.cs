using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Metadata;

namespace ActorBroker.Server.Access;

/// <summary>Which clients the host of an ACL means: <c>*</c>, an address, or a range of them as <c>10.0.0.0/8</c> or <c>2001:db8::/32</c>.</summary>
internal static class HostRange
{
    private const int MostBytes = 16;

    /// <summary>What an IPv4 address in the notation of IPv6 begins with.</summary>
    private const int MappedBits = 96;

    public static bool Contains(string text, IPAddress host)
    {
        if (text == Acl.AnyHost)
        {
            return true;
        }

        var slash = text.IndexOf('/', StringComparison.Ordinal);
        var address = slash < 0 ? text.AsSpan() : text.AsSpan(0, slash);
        // "10.1" and "010.0.0.1" are addresses to the parser, and other ones than people think.
        if (!IPAddress.TryParse(address, out var first) || (first.AddressFamily == AddressFamily.InterNetwork && !address.SequenceEqual(first.ToString())))
        {
            return false;
        }

        // A client of IPv4 is known by its own address: what is denied to it in the notation of IPv6 is denied all the same.
        var mappedBits = first.IsIPv4MappedToIPv6 ? MappedBits : 0;
        first = mappedBits > 0 ? first.MapToIPv4() : first;
        if (first.AddressFamily != host.AddressFamily)
        {
            return false;
        }

        Span<byte> firstBytes = stackalloc byte[MostBytes];
        Span<byte> hostBytes = stackalloc byte[MostBytes];
        first.TryWriteBytes(firstBytes, out var length);
        host.TryWriteBytes(hostBytes, out _);
        var bits = length * 8;
        if (slash >= 0 && (!int.TryParse(text.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out bits) || (bits -= mappedBits) < 0 || bits > length * 8))
        {
            return false;
        }

        var (whole, rest) = (bits / 8, bits % 8);
        return firstBytes[..whole].SequenceEqual(hostBytes[..whole]) && (rest == 0 || (firstBytes[whole] ^ hostBytes[whole]) >> (8 - rest) == 0);
    }
}
