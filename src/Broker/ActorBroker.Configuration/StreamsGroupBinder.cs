using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The settings of streams groups, below <c>groups.streams</c>.</summary>
internal static class StreamsGroupBinder
{
    public static StreamsGroupOptions Bind(SettingsReader read)
    {
        var options = HeartbeatGroupBinder.Bind<StreamsGroupOptions>(read, "groups.streams") with
        {
            InitialRebalanceDelayMs = read.Int("groups.streams.initial-rebalance-delay"),
            StandbyReplicas = read.Int("groups.streams.num-standby-replicas"),
            MaxStandbyReplicas = read.Int("groups.streams.max-standby-replicas"),
            MaxSize = read.Int("groups.streams.max-size"),
        };
        if (options.StandbyReplicas > options.MaxStandbyReplicas)
        {
            read.Add("groups.streams.num-standby-replicas", $"{options.StandbyReplicas} is not between the limits for single groups, 0 and {options.MaxStandbyReplicas}.");
        }

        return options;
    }
}
