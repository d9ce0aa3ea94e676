using System.Net;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Faults.Brokers;

/// <summary>What the nodes say of all topics at one moment, the internal ones among them.</summary>
internal static class ClusterView
{
    private const int PatienceMs = 2_000;

    /// <summary>The leader of each partition, in the newest leader epoch that any node tells. Partitions without one are absent.</summary>
    public static IReadOnlyDictionary<TopicPartition, int> Leaders(BrokerCluster cluster) => cluster.EndPoints.Values.SelectMany(static node => Ask(node) ?? [])
        .GroupBy(static partition => partition.Key, static partition => partition.Value)
        .Select(static opinions => (opinions.Key, Newest: opinions.MaxBy(static opinion => opinion.LeaderEpoch)!))
        .Where(static partition => partition.Newest.LeaderId >= 0)
        .ToDictionary(static partition => partition.Key, static partition => partition.Newest.LeaderId);

    /// <summary>What is missing until each node says that all replicas of all partitions are in sync; null when nothing is.</summary>
    public static string? WhyNotWhole(BrokerCluster cluster)
    {
        foreach (var (id, node) in cluster.EndPoints)
        {
            if (Ask(node) is not { } partitions)
            {
                return $"node {id} does not answer";
            }

            if (partitions.FirstOrDefault(partition => partition.Value.LeaderId < 0 || partition.Value.IsrNodes.Count < partition.Value.ReplicaNodes.Count) is { Value: { } lacking } found)
            {
                return $"node {id} says of {found.Key}: leader {lacking.LeaderId}, in sync {string.Join(' ', lacking.IsrNodes)}";
            }
        }

        return null;
    }

    private static Dictionary<TopicPartition, MetadataResponse.MetadataResponsePartition>? Ask(IPEndPoint node)
    {
        try
        {
            using var connection = new WireConnection(node, PatienceMs);
            return connection.Call<MetadataResponse>(new MetadataRequest { Topics = null }, BrokerCalls.MetadataVersion).Topics
                .SelectMany(static topic => topic.Partitions.Select(partition => (Partition: new TopicPartition(topic.Name!, partition.PartitionIndex), partition)))
                .ToDictionary(static one => one.Partition, static one => one.partition);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
