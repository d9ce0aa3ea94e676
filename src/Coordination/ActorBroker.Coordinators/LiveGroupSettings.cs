using System.Collections.Concurrent;
using System.Globalization;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordinators;

/// <summary>What is set for groups at present: for a group by itself, else for this broker, else for all, else in the node's options. Safe for any thread.</summary>
internal sealed class LiveGroupSettings(ClusterState cluster, LiveOptions options)
{
    /// <summary>4.4-IV0. Below this level the group may move to an older node, which rejects members that own warm-up tasks.</summary>
    private const int WarmupMetadataVersion = 31;

    private static readonly Dictionary<string, string> Nothing = [];

    private volatile Common? common;

    public ConsumerGroupSettings OfConsumerGroup(string groupId)
    {
        var known = Latest(out var image);
        var own = image.ConfigOf(ConfigResource.Group(groupId));
        return own.IsEmpty ? known.Settings : Of(known.Options, own);
    }

    /// <summary>Asked with every fetch of a share group.</summary>
    public ShareGroupConfig OfShareGroup(string groupId)
    {
        var known = Latest(out var image);
        var own = image.ConfigOf(ConfigResource.Group(groupId));
        return own.IsEmpty ? known.Shares : known.OwnShares.GetOrAdd(groupId, static (_, from) => ShareGroupConfig.From(from.Own, from.Options), (Own: own, known.Options));
    }

    public StreamsGroupSettings OfStreamsGroup(string groupId)
    {
        var known = Latest(out var image);
        var own = image.ConfigOf(ConfigResource.Group(groupId));
        var settings = own.IsEmpty ? known.Streams : OfStreams(known.Options, own);
        return image.LevelOf(Feature.MetadataVersion) >= WarmupMetadataVersion ? settings : settings with { WarmupReplicas = 0 };
    }

    private Common Latest(out ClusterImage image)
    {
        image = cluster.Image;
        var known = common;
        if (known is null || !ReferenceEquals(known.Configs, image.Configs))
        {
            var live = options.In(image);
            common = known = new Common(image.Configs, live, Of(live, Nothing));
        }

        return known;
    }

    private static ConsumerGroupSettings Of(BrokerOptions options, IReadOnlyDictionary<string, string> own) => new()
    {
        SessionTimeoutMs = GroupConfigs.ValueOf(GroupConfigs.ConsumerSessionTimeout, own, options),
        HeartbeatIntervalMs = GroupConfigs.ValueOf(GroupConfigs.ConsumerHeartbeatInterval, own, options),
        RebalanceHeartbeatIntervalMs = options.Groups.Consumer.RebalanceHeartbeatIntervalMs,
        AssignmentIntervalMs = GroupConfigs.ValueOf(GroupConfigs.ConsumerAssignmentInterval, own, options),
        MaxSize = options.Groups.Consumer.MaxSize,
        ExpressionRefreshIntervalMs = options.Groups.Consumer.RegexRefreshIntervalMs,
        Migration = options.Groups.Consumer.MigrationPolicy,
        MaxClassicSize = options.Groups.MaxSize,
    };

    private static StreamsGroupSettings OfStreams(BrokerOptions options, IReadOnlyDictionary<string, string> own) => new()
    {
        SessionTimeoutMs = GroupConfigs.ValueOf(GroupConfigs.StreamsSessionTimeout, own, options),
        HeartbeatIntervalMs = GroupConfigs.ValueOf(GroupConfigs.StreamsHeartbeatInterval, own, options),
        RebalanceHeartbeatIntervalMs = options.Groups.Streams.RebalanceHeartbeatIntervalMs,
        AssignmentIntervalMs = GroupConfigs.ValueOf(GroupConfigs.StreamsAssignmentInterval, own, options),
        InitialRebalanceDelayMs = GroupConfigs.ValueOf(GroupConfigs.StreamsInitialRebalanceDelay, own, options),
        StandbyReplicas = GroupConfigs.ValueOf(GroupConfigs.StreamsStandbyReplicas, own, options),
        MaxSize = options.Groups.Streams.MaxSize,
        WarmupReplicas = GroupConfigs.ValueOf(GroupConfigs.StreamsWarmupReplicas, own, options),
        TaskOffsetIntervalMs = GroupConfigs.ValueOf(GroupConfigs.StreamsTaskOffsetInterval, own, options),
        AcceptableRecoveryLag = own.TryGetValue(GroupConfigs.StreamsAcceptableRecoveryLag, out var lag)
            ? long.Parse(lag, CultureInfo.InvariantCulture)
            : options.Groups.Streams.AcceptableRecoveryLag,
        RackTags = own.TryGetValue(GroupConfigs.StreamsRackTags, out var tags)
            ? ConfigDefinition.SplitList(tags)
            : options.Groups.Streams.RackTags,
    };

    /// <param name="Configs">Of the image that it is made from.</param>
    /// <param name="Settings">Of groups that say nothing themselves.</param>
    private sealed record Common(object Configs, BrokerOptions Options, ConsumerGroupSettings Settings)
    {
        public ShareGroupConfig Shares { get; } = ShareGroupConfig.From(Nothing, Options);

        public StreamsGroupSettings Streams { get; } = OfStreams(Options, Nothing);

        /// <summary>Of share groups that say something themselves.</summary>
        public ConcurrentDictionary<string, ShareGroupConfig> OwnShares { get; } = new();
    }
}
