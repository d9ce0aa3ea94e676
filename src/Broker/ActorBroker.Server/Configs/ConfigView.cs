using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;

namespace ActorBroker.Server.Configs;

/// <summary>
/// Settings of topics, groups and of this broker, as they are shown. Of several for one thing the first of these counts: the topic's own, one made for this broker at run
/// time, one made for all brokers at run time (KIP-226), the node's options.
/// </summary>
public sealed class ConfigView(LiveOptions live)
{
    private const string TimestampAfter = TopicConfigNames.MessageTimestampAfterMaxMs;
    private const string BrokerTimestampAfter = "log." + TimestampAfter;

    /// <summary>Settings that are internal in Kafka, which lists them only where they are set.</summary>
    private static readonly HashSet<string> InternalNames =
    [
        GroupConfigs.StreamsWarmupReplicas, GroupConfigs.StreamsTaskOffsetInterval, GroupConfigs.StreamsAcceptableRecoveryLag,
        "group.streams.num.warmup.replicas", "group.streams.max.warmup.replicas", "group.streams.acceptable.recovery.lag",
        "group.streams.task.offset.interval.ms", "group.streams.min.task.offset.interval.ms",
    ];

    /// <summary>All settings of a topic with these of its own.</summary>
    public IEnumerable<DescribedConfig> OfTopic(ClusterImage image, IReadOnlyDictionary<string, string> overrides) => DescribedConfig
        .OfTopic(
            overrides, live.Started.Topics.Defaults, BrokerConfigs.TopicDefaults(OwnSettings(image)),
            BrokerConfigs.TopicDefaults(image.ConfigOf(ConfigResource.AllBrokers)))
        .Select(config => config.Name switch
        {
            TimestampAfter => WithClusterDefault(config, image, overrides),
            TopicConfigNames.FlushMode when config.Source == ConfigSource.Default =>
                config with { Value = ClusterDefaults.FlushMode(live.Started, image) ?? config.Value },
            _ => config,
        });

    /// <summary>Returns all settings of an existing topic.</summary>
    internal IEnumerable<DescribedConfig> OfTopic(ClusterImage image, string topic)
    {
        var defaults = QueueTopicDefaults.Of(image, topic, live.In(image).Topics.Defaults);
        return OfTopic(image, image.ConfigOf(ConfigResource.Topic(topic))).Select(config =>
            config.Source != ConfigSource.DynamicTopic && defaults.TryGetValue(config.Name, out var value)
                ? config with { Value = value, Source = ConfigSource.Default, Synonyms = [new(config.Name, value, ConfigSource.Default)] }
                : config);
    }

    /// <summary>The effective settings of this broker, under Kafka's names.</summary>
    public IEnumerable<DescribedConfig> OfThisBroker(ClusterImage image) =>
        BrokerConfigs.Describe(
                ReplicationDefaults.Apply(live.Started, image), OwnSettings(image), image.ConfigOf(ConfigResource.AllBrokers))
            .Where(IsListed)
            .Select(config => config.Name == BrokerTimestampAfter
                ? WithClusterDefault(config, image, ImmutableDictionary<string, string>.Empty)
                : config);

    /// <summary>All settings of a group, which need not exist.</summary>
    public IEnumerable<DescribedConfig> OfGroup(ClusterImage image, string groupId) =>
        GroupConfigs.Describe(image.ConfigOf(ConfigResource.Group(groupId)), live.In(image)).Where(IsListed);

    /// <summary>The settings made for all brokers at run time.</summary>
    public static IEnumerable<DescribedConfig> OfAllBrokers(ClusterImage image) => BrokerConfigs.DescribeDefaults(image.ConfigOf(ConfigResource.AllBrokers));

    /// <summary>The typed settings of a topic in an image.</summary>
    public static TopicConfig TypedTopic(LiveOptions live, ClusterImage image, string topic)
    {
        var overrides = image.ConfigOf(ConfigResource.Topic(topic));
        var defaults = new Dictionary<string, string>(live.In(image).Topics.Defaults);
        defaults.TryAdd(TimestampAfter, ClusterDefaults.TimestampAfterMaxMs(image, overrides, defaults));
        if (ClusterDefaults.FlushMode(live.Started, image) is { } flushMode)
        {
            defaults.TryAdd(TopicConfigNames.FlushMode, flushMode);
        }

        foreach (var (name, value) in QueueTopicDefaults.Of(image, topic, defaults))
        {
            defaults[name] = value;
        }

        return TopicConfig.From(overrides, defaults);
    }

    /// <summary>Replaces the release's default of the timestamp limit with the cluster's.</summary>
    private DescribedConfig WithClusterDefault(DescribedConfig config, ClusterImage image, IReadOnlyDictionary<string, string> overrides)
    {
        var synonyms = config.Synonyms.Where(static one => one.Source is not (ConfigSource.StaticBroker or ConfigSource.Default)).ToList();
        if (live.Started.Topics.Defaults.TryGetValue(TimestampAfter, out var configured))
        {
            synonyms.Add(new(BrokerTimestampAfter, configured, ConfigSource.StaticBroker));
        }

        var byDefault = ClusterDefaults.TimestampAfterMaxMs(image, overrides, live.In(image).Topics.Defaults);
        synonyms.Add(new(BrokerTimestampAfter, byDefault, ConfigSource.Default));
        return config with { Value = synonyms[0].Value, Source = synonyms[0].Source, Synonyms = synonyms };
    }

    private static bool IsListed(DescribedConfig config) => config.Source != ConfigSource.Default || !InternalNames.Contains(config.Name);

    private ImmutableSortedDictionary<string, string> OwnSettings(ClusterImage image) => image.ConfigOf(ConfigResource.Broker(live.Started.Node.Id));
}
