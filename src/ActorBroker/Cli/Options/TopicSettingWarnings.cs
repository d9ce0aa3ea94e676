using ActorBroker.Client;
using InertConfigs = ActorBroker.Model.Configs.InertConfigs;
using TopicConfigNames = ActorBroker.Model.Configs.TopicConfigNames;

namespace ActorBroker.Cli.Options;

/// <summary>Finds the topic settings that have no effect in a cluster.</summary>
internal static class TopicSettingWarnings
{
    /// <summary>Returns the warning for a setting, or null if it takes effect or the cluster does not reveal whether it does.</summary>
    public static async Task<string?> FindAsync(KafkaAdmin admin, string name, string? value, CancellationToken cancellation)
    {
        var warning = InertConfigs.TopicWarning(name, value);
        if (warning is null || name != TopicConfigNames.RemoteStorageEnable)
        {
            return warning;
        }

        try
        {
            var brokers = (await admin.DescribeClusterAsync(cancellation)).Brokers.Take(1);
            var described = await admin.DescribeConfigsAsync(
                brokers.Select(static broker => ConfigResource.Broker(broker.NodeId)),
                [InertConfigs.RemoteStoreIndicator],
                cancellation: cancellation);
            return described is [{ Error: Protocol.ErrorCode.None, Entries: not [{ Value: "true" }] }] ? warning : null;
        }
        catch (KafkaException)
        {
            // The setting is already stored, so the command has succeeded.
            return null;
        }
    }
}
