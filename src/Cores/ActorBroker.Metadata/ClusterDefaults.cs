using ActorBroker.Model.Configs;

namespace ActorBroker.Metadata;

/// <summary>
/// The defaults that depend on the release that created the cluster. A new cluster records them next to the
/// <see cref="BalancingLedger"/>, so every node agrees on them, whenever it joins and whatever release the controller runs.
/// </summary>
internal static class ClusterDefaults
{
    public const string TimestampAfterKey = "default:" + TopicConfigNames.MessageTimestampAfterMaxMs;
    private const string NoLimit = "9223372036854775807";

    public static ConfigResource Resource => BalancingLedger.Resource;

    /// <summary>Returns the default of <c>message.timestamp.after.max.ms</c> for a topic.</summary>
    /// <param name="overrides">The topic's own settings.</param>
    /// <param name="brokerDefaults">The topic defaults of the broker's static and dynamic configuration.</param>
    public static string TimestampAfterMaxMs(
        ClusterImage image, IReadOnlyDictionary<string, string> overrides, IReadOnlyDictionary<string, string> brokerDefaults)
    {
        // The older setting limits both directions, and takes precedence over a default.
        var difference = TopicConfigs.ValueOf(TopicConfigNames.MessageTimestampDifferenceMaxMs, overrides, brokerDefaults);
        return difference.Trim() == NoLimit ? image.ConfigOf(Resource).GetValueOrDefault(TimestampAfterKey, NoLimit) : NoLimit;
    }
}
