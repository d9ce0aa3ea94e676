using System.Text.RegularExpressions;
using ActorBroker.Model.Patterns;

namespace ActorBroker.Model.Configs;

/// <summary>Which clients a subscription to metrics is for: <c>client_id=payments-.*,client_software_name=librdkafka</c>. Each selector's value has to match as a whole. Patterns take time that grows with the value alone.</summary>
public sealed class ClientMatch
{
    public const string InstanceId = "client_instance_id";
    public const string ClientId = "client_id";
    public const string SoftwareName = "client_software_name";
    public const string SoftwareVersion = "client_software_version";
    public const string SourceAddress = "client_source_address";
    public const string SourcePort = "client_source_port";

    private static readonly string[] Selectors = [InstanceId, ClientId, SoftwareName, SoftwareVersion, SourceAddress, SourcePort];

    private readonly Dictionary<string, Regex> patterns = [];

    private ClientMatch()
    {
    }

    /// <param name="illegal">The first element that cannot be read; null when all can.</param>
    /// <returns>Null when one cannot be read. No element: all clients.</returns>
    public static ClientMatch? Parse(IEnumerable<string> elements, out string? illegal)
    {
        var match = new ClientMatch();
        foreach (var element in elements)
        {
            if (element.Split('=', StringSplitOptions.TrimEntries) is not [var selector, { Length: > 0 } pattern] || !Selectors.Contains(selector) || !match.TryAdd(selector, pattern))
            {
                illegal = element;
                return null;
            }
        }

        illegal = null;
        return match;
    }

    /// <param name="valueOf">What is known of a client, by the selectors' names; null for unknown, which matches nothing.</param>
    public bool Matches(Func<string, string?> valueOf)
    {
        foreach (var (selector, pattern) in patterns)
        {
            if (valueOf(selector) is not { } value || !pattern.IsMatch(value))
            {
                return false;
            }
        }

        return true;
    }

    private bool TryAdd(string selector, string pattern)
    {
        try
        {
            patterns[selector] = new Regex(
                $@"\A(?:{RegexDialect.FromJava(pattern)})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
            return true;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }
}
