using ActorBroker.Client;
using UnsyncedEntry = ActorBroker.Model.Configs.UnsyncedEntry;

namespace ActorBroker.Diagnosis;

/// <summary>Points a cluster that predates the built-in defaults to group commit, unless its operator has chosen a flush mode.</summary>
internal static class DurabilityChecks
{
    public static async Task<IEnumerable<Finding>> RunAsync(KafkaAdmin admin, ClusterDescription cluster, CancellationToken cancellation)
    {
        var brokers = cluster.Brokers.Select(static broker => ConfigResource.Broker(broker.NodeId));
        var described = await admin.DescribeConfigsAsync(brokers, [UnsyncedEntry.Name], cancellation: cancellation);
        var unsynced = described
            .Where(static broker => broker.Entries.Any(static entry => entry is { Name: UnsyncedEntry.Name, Value: "true" }))
            .Select(static broker => broker.Resource.Name).Order(StringComparer.Ordinal).ToList();
        return unsynced is []
            ? []
            : [Finding.Warning($"{UnsyncedEntry.Cause} (nodes: {string.Join(", ", unsynced)})", UnsyncedEntry.Advice)];
    }
}
