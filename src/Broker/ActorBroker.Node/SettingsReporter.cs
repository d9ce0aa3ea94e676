using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using ActorBroker.Server.Configs;

namespace ActorBroker.Node;

/// <summary>Builds this node's report: the loaded settings, below the cluster's defaults and dynamic changes. It is thread-safe.</summary>
/// <param name="readAkka">Returns the keys of the running actor system.</param>
internal sealed class SettingsReporter(BrokerOptions options, NodeEnvironment environment, Func<IReadOnlyList<EffectiveSetting>> readAkka)
{
    private const string FlushMode = "actorbroker.topics.defaults." + TopicConfigNames.FlushMode;
    private const string OfThisCluster = "of this cluster";

    private readonly Lazy<IReadOnlyList<EffectiveSetting>> loaded = new(
        () => environment.DescribeSettings?.Invoke(readAkka()) ?? readAkka(), LazyThreadSafetyMode.PublicationOnly);

    /// <summary>Gets or sets the cluster's metadata; null until the node has received it.</summary>
    public ClusterState? Cluster { get; set; }

    public NodeSettingsReport Report()
    {
        var settings = (Cluster is { } cluster ? WithMetadata(cluster) : loaded.Value).Concat(ChangedLoggers());
        return new(options.Node.Id.Value, [.. settings.OrderBy(static setting => setting.Name, StringComparer.Ordinal)]);
    }

    private static bool IsDynamic(DescribedConfig config) =>
        config.Source is ConfigSource.DynamicBroker or ConfigSource.DynamicDefaultBroker;

    private static EffectiveSetting WithDynamic(EffectiveSetting setting, DescribedConfig config) => setting with
    {
        Value = config.IsSensitive ? null : config.Value,
        Meaning = null,
        IsSecret = config.IsSensitive,
        Source = SettingSource.Dynamic,
        Place = config.Source == ConfigSource.DynamicBroker ? "for this node" : SharedSettings.ForAllBrokers,
        Note = setting.IsSetByUser() ? $"takes precedence over {setting.Place}." : null,
    };

    private IEnumerable<EffectiveSetting> WithMetadata(ClusterState cluster)
    {
        var image = cluster.Image;
        var described = new ConfigView(new LiveOptions(options, cluster)).OfThisBroker(image)
            .DistinctBy(static config => config.Name).ToDictionary(static config => config.Name);
        foreach (var setting in loaded.Value)
        {
            yield return setting.KafkaName is { } name && described.Remove(name, out var config) ? Overlay(setting, config)
                : setting.Name == FlushMode && !setting.IsSetByUser() && ClusterDefaults.FlushMode(options, image) is { } mode
                    ? setting with { Value = mode, Meaning = mode, Default = mode, Place = OfThisCluster }
                    : setting;
        }

        // These have only Kafka's names, such as a listener's certificate.
        foreach (var config in described.Values.Where(IsDynamic))
        {
            yield return WithDynamic(new(config.Name, null, SettingSource.Default) { KafkaName = config.Name }, config);
        }
    }

    private EffectiveSetting Overlay(EffectiveSetting setting, DescribedConfig config) =>
        IsDynamic(config) ? WithDynamic(setting, config)
        : !setting.IsSetByUser() && !config.IsSensitive && config.Value is { } value
            && BrokerConfigs.ValueOf(options, config.Name) is { } started && value != started
            ? setting with { Value = value, Meaning = value, Default = value, Place = OfThisCluster }
            : setting;

    private IEnumerable<EffectiveSetting> ChangedLoggers() =>
        from logger in environment.LogLevels?.All ?? []
        where logger.Value != options.LogLevel
        select new EffectiveSetting(
            $"logger.{logger.Key}", logger.Value.ToString().ToLowerInvariant(), SettingSource.Dynamic, "until a restart");
}
