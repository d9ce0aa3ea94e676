using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata;

/// <summary>
/// The defaults that depend on the release that created the cluster. A new cluster records them next to the
/// <see cref="BalancingLedger"/>, so every node agrees on them, whenever it joins and whatever release the controller runs.
/// </summary>
internal static class ClusterDefaults
{
    public const string TimestampAfterKey = "default:" + TopicConfigNames.MessageTimestampAfterMaxMs;

    /// <summary>The entry of a cluster whose defaults are those of hocon/cluster.conf.</summary>
    public const string ProfileKey = "default:cluster.profile";

    /// <summary>The entry of a cluster that has an audit log by default.</summary>
    public const string AuditKey = "default:audit.topic";

    /// <summary>The entry of a cluster whose deleted topics can be undeleted by default.</summary>
    public const string DeletedRetentionKey = "default:topics.deleted-retention";

    public const long DefaultDeletedRetentionMs = 24 * 60 * 60 * 1000;

    private const string NoLimit = "9223372036854775807";

    public static ConfigResource Resource => BalancingLedger.Resource;

    /// <summary>Returns whether the cluster has the built-in defaults, or is new and gets them with its first broker.</summary>
    public static bool HasProfile(ClusterImage image) =>
        image.ConfigOf(Resource).ContainsKey(ProfileKey) || (image.Brokers.IsEmpty && image.Topics.IsEmpty);

    /// <summary>Returns whether a node records to the default audit topic. In an older cluster, that name may be a user's.</summary>
    public static bool HasDefaultAudit(BrokerOptions options, ClusterImage image) =>
        options.Audit is { Topic: null, UsesDefaultTopic: true }
        && (image.ConfigOf(Resource).ContainsKey(AuditKey) || (image.Brokers.IsEmpty && image.Topics.IsEmpty));

    /// <summary>Returns the audit topic of a node; null if it has none.</summary>
    public static string? AuditTopic(BrokerOptions options, ClusterImage image) =>
        HasDefaultAudit(options, image) ? Inventory.DefaultAuditTopic : options.Audit.Topic;

    /// <summary>Returns how long a topic that is deleted now can be undeleted; 0 if it is destroyed.</summary>
    public static long DeletedRetentionMs(BrokerOptions options, ClusterImage image) =>
        !UndeleteWindow.IsSupported(image) ? 0
        : options.Topics.DeletedRetentionMs >= 0 ? options.Topics.DeletedRetentionMs
        : long.TryParse(image.ConfigOf(Resource).GetValueOrDefault(DeletedRetentionKey), out var retentionMs) ? retentionMs
        : 0;

    /// <summary>Returns the cluster's default of <c>flush.mode</c> on a node; null for that of a standalone node.</summary>
    public static string? FlushMode(BrokerOptions options, ClusterImage image) =>
        options.ClusterAkkaHocon is not null && HasProfile(image) ? "group-commit" : null;

    /// <summary>Returns whether a node's topics do not sync only because the cluster predates the built-in defaults.</summary>
    public static bool IsUnsynced(BrokerOptions options, ClusterImage image) => options.ClusterAkkaHocon is not null && !HasProfile(image)
        && !TopicConfig.From(new Dictionary<string, string>(), options.Topics.Defaults).IsFlushChosen;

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
