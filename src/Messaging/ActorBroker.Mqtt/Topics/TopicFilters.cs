using System.Text;
using System.Text.Unicode;
using ActorBroker.Model.Options;

namespace ActorBroker.Mqtt.Topics;

/// <summary>The syntax of topic names and filters, and how they relate.</summary>
internal static class TopicFilters
{
    public const string SharedPrefix = "$share/";

    /// <summary>A shared filter is stored with each of its deliveries.</summary>
    private const int MaxSharedBytes = 1024;

    /// <summary>Returns whether bytes can be an MQTT string. Decoding would repair ill-formed UTF-8.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) =>
        bytes.Length <= ushort.MaxValue && !bytes.Contains((byte)0) && Utf8.IsValid(bytes);

    public static bool IsName(ReadOnlySpan<byte> bytes) => !bytes.IsEmpty && !bytes.ContainsAny((byte)'+', (byte)'#') && IsText(bytes);

    public static int LevelsOf(ReadOnlySpan<char> text) => text.Count('/') + 1;

    /// <summary>Returns the bytes that a deep topic or filter counts towards a limit, for the memory of its further levels.</summary>
    public static int DepthCostOf(ReadOnlySpan<char> text) => 80 * Math.Max(0, LevelsOf(text) - 8);

    /// <summary>Returns whether a topic or a filter is below $SYS.</summary>
    public static bool IsSystem(string text) => text is ['$', 'S', 'Y', 'S'] or ['$', 'S', 'Y', 'S', '/', ..];

    /// <summary>Returns whether only the broker may publish to a topic. A bridge reports its own state below $SYS.</summary>
    public static bool IsReserved(string topic) => IsSystem(topic) && !MqttFilter.Covers(BridgeStateOf("+"), topic);

    public static string BridgeStateOf(string clientId) => $"$SYS/broker/connection/{clientId}/state";

    public static bool IsShared(string filter) => filter.StartsWith(SharedPrefix, StringComparison.Ordinal);

    /// <summary>Returns the part of a subscription's filter that matches topics; null if the filter is invalid.</summary>
    public static string? PatternOf(string filter)
    {
        if (!IsShared(filter))
        {
            return MqttRule.IsFilter(filter) ? filter : null;
        }

        return filter.Split('/', 3) is [_, not "" and var group, var pattern] && !group.AsSpan().ContainsAny('+', '#')
            && MqttRule.IsFilter(pattern) && Encoding.UTF8.GetByteCount(filter) <= MaxSharedBytes
                ? pattern
                : null;
    }

    /// <summary>Returns whether a subscription gets a topic. A leading wildcard does not match a topic that starts with $.</summary>
    public static bool Matches(string pattern, string topic) =>
        !(topic[0] == '$' && pattern[0] is '+' or '#') && MqttFilter.Covers(pattern, topic);
}
