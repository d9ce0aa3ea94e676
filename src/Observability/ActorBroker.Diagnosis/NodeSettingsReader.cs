using ActorBroker.Client;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>Reads the effective settings of nodes through any broker.</summary>
internal static class NodeSettingsReader
{
    /// <param name="node">Null for all nodes.</param>
    /// <returns>Null if all brokers are Kafka's, or of release 1.0.0 or earlier; no report for a node that does not exist.</returns>
    /// <exception cref="KafkaException">No broker is available, or the principal lacks DescribeConfigs on the cluster.</exception>
    public static async Task<IReadOnlyList<NodeSettingsReport>?> TryReadAsync(KafkaAdmin admin, int? node, CancellationToken cancellation)
    {
        var name = node is null ? NodeSettingsReport.EntryName : $"{NodeSettingsReport.EntryName}.{node}";
        if (await TryReadAsync(admin, new(ConfigResourceType.Broker, ""), name, cancellation).ConfigureAwait(false) is { } reports)
        {
            return reports;
        }

        // During an upgrade, another broker may already have a later release.
        foreach (var broker in (await admin.DescribeClusterAsync(cancellation).ConfigureAwait(false)).Brokers)
        {
            if (await TryReadAsync(admin, ConfigResource.Broker(broker.NodeId), name, cancellation).ConfigureAwait(false) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static async Task<IReadOnlyList<NodeSettingsReport>?> TryReadAsync(
        KafkaAdmin admin, ConfigResource broker, string name, CancellationToken cancellation)
    {
        var described = (await admin.DescribeConfigsAsync([broker], [name], cancellation: cancellation).ConfigureAwait(false))[0];
        var isDenied = described.Error == ErrorCode.ClusterAuthorizationFailed;
        KafkaException.ThrowIf(described.Error, isDenied ? "a node's settings need DescribeConfigs on the cluster" : described.Message);
        return described.Entries.FirstOrDefault(entry => entry.Name == name)?.Value is { } json ? NodeSettingsReport.Parse(json) : null;
    }
}
