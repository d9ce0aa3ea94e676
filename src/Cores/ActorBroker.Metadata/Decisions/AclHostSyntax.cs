using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Validates the host of a new ACL, so that a mistyped range does not become a rule that never matches.</summary>
internal static class AclHostSyntax
{
    /// <summary>Returns why the host is invalid, or null. A host without a slash may be any text.</summary>
    public static string? Validate(string host) => host.Split('/', 2) switch
    {
        [""] => "The host must not be empty. Use * for all hosts.",
        [var address, var prefix] when ValidateRange(address, prefix) is { } reason => $"Invalid CIDR notation in the host: {reason}.",
        _ => null,
    };

    /// <summary>Returns the ACL as Kafka 4.4 reads it: the octets of <c>010.0.0.0/8</c> are decimal numbers.</summary>
    public static Acl WithDecimalRange(Acl acl) =>
        acl.Host.Contains('/') && !acl.Host.Contains(':')
        && Regex.Replace(acl.Host, @"\b(?=[0-9]{2,3}[./])0+(?=[0-9])", "") is var range && range != acl.Host
            ? acl with { DecimalRange = range }
            : acl;

    private static string? ValidateRange(string text, string prefix)
    {
        if (!text.All(static c => char.IsAsciiHexDigit(c) || c is '.' or ':') || !IPAddress.TryParse(text, out var address))
        {
            return "expected a range such as 10.0.0.0/8 or 2001:db8::/32";
        }

        var isIPv4 = address.AddressFamily == AddressFamily.InterNetwork;
        var maxBits = isIPv4 ? 32 : 128;
        return isIPv4 && address.ToString() != text ? "write four decimal octets"
            : address.IsIPv4MappedToIPv6 ? "write an IPv4-mapped range in IPv4 notation"
            : int.TryParse(prefix, NumberStyles.None, CultureInfo.InvariantCulture, out var bits) && bits <= maxBits ? null
            : $"the prefix length must be between 0 and {maxBits}";
    }
}
