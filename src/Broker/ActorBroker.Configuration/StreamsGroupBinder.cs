using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The settings of streams groups, below <c>groups.streams</c>.</summary>
internal static class StreamsGroupBinder
{
    private const string StickyClass = "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor";
    private const string PluginClass = "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin";

    public static StreamsGroupOptions Bind(SettingsReader read)
    {
        var options = HeartbeatGroupBinder.Bind<StreamsGroupOptions>(read, "groups.streams") with
        {
            InitialRebalanceDelayMs = read.Int("groups.streams.initial-rebalance-delay"),
            StandbyReplicas = read.Int("groups.streams.num-standby-replicas"),
            MaxStandbyReplicas = read.Int("groups.streams.max-standby-replicas"),
            MaxSize = read.Int("groups.streams.max-size"),
            WarmupReplicas = read.Int("groups.streams.num-warmup-replicas"),
            MaxWarmupReplicas = read.Int("groups.streams.max-warmup-replicas"),
            AcceptableRecoveryLag = read.Number("groups.streams.acceptable-recovery-lag"),
            TaskOffsetIntervalMs = read.Int("groups.streams.task-offset-interval"),
            MinTaskOffsetIntervalMs = read.Int("groups.streams.min-task-offset-interval"),
            RackTags = read.List("groups.streams.rack-aware-assignment-tags"),
            Assignors = read.List("groups.streams.assignors"),
            TopologyDescriptionPlugin = read.OptionalText("groups.streams.topology-description-plugin"),
        };
        Validate(options, read);
        return options;
    }

    private static void Validate(StreamsGroupOptions options, SettingsReader read)
    {
        if (options.StandbyReplicas > options.MaxStandbyReplicas)
        {
            read.Add("groups.streams.num-standby-replicas",
                $"{options.StandbyReplicas} is outside the range allowed for groups, 0 to {options.MaxStandbyReplicas}.");
        }

        if (options.WarmupReplicas > options.MaxWarmupReplicas)
        {
            read.Add("groups.streams.num-warmup-replicas",
                $"{options.WarmupReplicas} is outside the range allowed for groups, 0 to {options.MaxWarmupReplicas}.");
        }

        if (options.TaskOffsetIntervalMs < options.MinTaskOffsetIntervalMs)
        {
            read.Add("groups.streams.task-offset-interval",
                $"{options.TaskOffsetIntervalMs} ms is below min-task-offset-interval, {options.MinTaskOffsetIntervalMs} ms.");
        }

        if (StreamsConfigRules.ValidateRackTags(options.RackTags) is { } error)
        {
            read.Add("groups.streams.rack-aware-assignment-tags", $"{error}.");
        }

        if (options.Assignors is not [StreamsGroupOptions.StickyAssignor or StickyClass])
        {
            read.Add("groups.streams.assignors", "expected sticky. Custom Java assignors cannot be loaded.");
        }

        if (options.TopologyDescriptionPlugin is not (null or "" or PluginClass))
        {
            read.Add("groups.streams.topology-description-plugin",
                "Java plug-ins cannot be loaded. Remove this setting: topology descriptions are stored without a plug-in.");
        }
    }
}
