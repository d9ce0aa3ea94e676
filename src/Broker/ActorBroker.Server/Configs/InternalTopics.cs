using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Server.Configs;

/// <summary>How the topics that the broker makes for itself are laid out; -1 and no settings for every other topic.</summary>
internal static class InternalTopics
{
    /// <summary>What a member says of itself becomes a record of <c>__consumer_offsets</c>. This is Kafka's <c>max.message.bytes</c>: it keeps no larger one.</summary>
    public const int MaxMemberBytes = 1_048_588;

    /// <summary>What members are told who say more, with UNKNOWN_SERVER_ERROR as by Kafka.</summary>
    public const string MemberTooLarge = "The request exceeds the maximum record size of __consumer_offsets.";

    private static readonly Dictionary<string, string> Nothing = [];

    /// <summary>Whether a topic that is missing may be created because a client asks for it. The name of the cluster's metadata is not free for that.</summary>
    public static bool MayBeCreatedOnDemand(string name) =>
        TopicName.Problem(name) is null && (name != TopicName.ClusterMetadata);

    public static (int Partitions, short ReplicationFactor, IReadOnlyDictionary<string, string> Configs) LayoutOf(string name, BrokerOptions options) => name switch
    {
        TopicName.ConsumerOffsets => (options.Groups.OffsetsTopicPartitions, options.Groups.OffsetsTopicReplicationFactor, OffsetsTopic(options.Groups)),
        TopicName.TransactionState => (options.Transactions.StateTopicPartitions, options.Transactions.StateTopicReplicationFactor, TransactionsTopic(options.Transactions)),
        TopicName.ShareGroupState => (options.ShareGroups.StateTopicPartitions, options.ShareGroups.StateTopicReplicationFactor, SharesTopic(options.ShareGroups)),
        _ => (-1, -1, Nothing),
    };

    /// <summary>The setting that says how many replicas a topic of coordinators has, by Kafka's name; null for every other topic.</summary>
    public static string? ReplicationSettingOf(string name) => name switch
    {
        TopicName.ConsumerOffsets => "offsets.topic.replication.factor",
        TopicName.TransactionState => "transaction.state.log.replication.factor",
        TopicName.ShareGroupState => "share.coordinator.state.topic.replication.factor",
        _ => null,
    };

    private static Dictionary<string, string> OffsetsTopic(GroupOptions groups) => new()
    {
        [TopicConfigNames.CleanupPolicy] = "compact",
        [TopicConfigNames.CompressionType] = "producer",
        [TopicConfigNames.SegmentBytes] = groups.OffsetsTopicSegmentBytes.ToString(CultureInfo.InvariantCulture),
    };

    private static Dictionary<string, string> TransactionsTopic(TransactionOptions transactions) => new()
    {
        [TopicConfigNames.CleanupPolicy] = "compact",
        [TopicConfigNames.CompressionType] = "uncompressed",
        [TopicConfigNames.UncleanLeaderElectionEnable] = "false",
        [TopicConfigNames.MinInsyncReplicas] = transactions.StateTopicMinInSyncReplicas.ToString(CultureInfo.InvariantCulture),
        [TopicConfigNames.SegmentBytes] = transactions.StateTopicSegmentBytes.ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>Old records go when their coordinator says so: updates count only together.</summary>
    private static Dictionary<string, string> SharesTopic(ShareOptions shares) => new()
    {
        [TopicConfigNames.CleanupPolicy] = "delete",
        [TopicConfigNames.RetentionMs] = "-1",
        [TopicConfigNames.CompressionType] = "producer",
        [TopicConfigNames.MinInsyncReplicas] = shares.StateTopicMinInSyncReplicas.ToString(CultureInfo.InvariantCulture),
        [TopicConfigNames.SegmentBytes] = shares.StateTopicSegmentBytes.ToString(CultureInfo.InvariantCulture),
    };
}
