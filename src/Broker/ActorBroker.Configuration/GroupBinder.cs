using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Checks the settings of consumer, streams and share groups.</summary>
internal static class GroupBinder
{
    private const string MigrationKey = "groups.consumer.migration-policy";
    private const string ProtocolsKey = "groups.rebalance-protocols";
    private const string Classic = "classic";
    private const string Share = "share";
    private const string StickyClass = "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor";
    private const string PluginClass = "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin";

    private static readonly string[] Assignors = ["uniform", "range"];
    private static readonly string[] Disabling = ["consumer", "streams"];

    public static void Check(SettingsReader read, BrokerOptions options)
    {
        var groups = options.Groups;
        CheckProtocols(read, groups.RebalanceProtocols);
        CheckTimeouts(read, "groups.consumer", groups.Consumer);
        CheckTimeouts(read, "groups.streams", groups.Streams);
        CheckTimeouts(read, "share-groups", options.ShareGroups);
        CheckStreams(read, groups.Streams);
        if (groups.Consumer.Assignors.Count == 0 || groups.Consumer.Assignors.Except(Assignors).Any())
        {
            read.Add("groups.consumer.assignors", $"expected one or more of {string.Join(", ", Assignors)}.");
        }
    }

    public static MigrationPolicy ReadMigration(SettingsReader read)
    {
        var text = read.OptionalText(MigrationKey);
        if (Enum.TryParse<MigrationPolicy>(text, ignoreCase: true, out var policy) && Enum.IsDefined(policy)
            && !char.IsAsciiDigit(text![0]))
        {
            return policy;
        }

        read.Add(MigrationKey, $"expected disabled, upgrade, downgrade or bidirectional, found \"{text}\".");
        return default;
    }

    /// <summary>Kafka deprecates this list in favour of feature levels, so any use of it causes a warning.</summary>
    private static void CheckProtocols(SettingsReader read, IReadOnlyList<string> names)
    {
        if (!names.Contains(Classic) || names.Except([Classic, Share, .. Disabling]).Any())
        {
            read.Add(ProtocolsKey, $"expected {Classic}, and any of {string.Join(", ", Disabling)} and {Share}.");
        }

        if (names.Contains(Share))
        {
            read.Warn(ProtocolsKey, $"{Share} has no effect: the share.version feature controls share groups.");
        }

        var disabled = string.Join(" and ", Disabling.Except(names));
        read.Warn(ProtocolsKey, disabled.Length > 0
            ? $"this deprecated setting disables {disabled} groups. Kafka 5.0 will remove it; "
                + "use the group.version and streams.version features instead."
            : "this setting is deprecated and has no effect. Remove it; Kafka 5.0 will no longer support it.");
    }

    private static void CheckTimeouts(SettingsReader read, string section, HeartbeatGroupOptions options)
    {
        CheckLimits(read, $"{section}.session-timeout", options.SessionTimeoutMs, options.MinSessionTimeoutMs, options.MaxSessionTimeoutMs);
        CheckLimits(read, $"{section}.heartbeat-interval", options.HeartbeatIntervalMs,
            options.MinHeartbeatIntervalMs, options.MaxHeartbeatIntervalMs);
        CheckLimits(read, $"{section}.assignment-interval", options.AssignmentIntervalMs,
            options.MinAssignmentIntervalMs, options.MaxAssignmentIntervalMs);
        if (options.HeartbeatIntervalMs >= options.SessionTimeoutMs)
        {
            read.Add($"{section}.heartbeat-interval", "must be shorter than session-timeout.");
        }
    }

    private static void CheckLimits(SettingsReader read, string key, int value, int min, int max)
    {
        if (value < min || value > max)
        {
            read.Add(key, $"{value} ms is outside the range allowed for groups, {min} to {max} ms.");
        }
    }

    private static void CheckStreams(SettingsReader read, StreamsGroupOptions options)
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
