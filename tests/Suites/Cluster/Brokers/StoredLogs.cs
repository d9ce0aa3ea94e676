using ActorBroker.Faults.Histories;
using ActorBroker.Harness;
using ActorBroker.Model;

namespace ActorBroker.Faults.Brokers;

/// <summary>What the leaders of a load's partitions hold, and whether the other replicas hold the same.</summary>
internal sealed class StoredLogs(BrokerCluster cluster, IReadOnlyList<TopicPartition> partitions)
{
    private const int PatienceMs = 30_000;
    private readonly StoredLog[] logs = Logs(partitions);

    /// <summary>Whether no transaction is open anywhere.</summary>
    public bool AreDecided => !Array.Exists(logs, static log => log.HasOpen);

    public long Count => logs.Sum(static log => (long)log.Records.Count);

    public StoredRecord[][] Records => [.. logs.Select(static log => log.Records.ToArray())];

    /// <summary>The offset behind the last record that a reader must be handed.</summary>
    public long EndOf(int partition, bool toCommitted) => logs[partition].EndOf(toCommitted);

    /// <summary>Reads what is new at the leaders.</summary>
    /// <exception cref="IOException">Some partition has no leader, or it does not answer.</exception>
    public void Read()
    {
        var leaders = ClusterView.Leaders(cluster);
        foreach (var leader in Enumerable.Range(0, logs.Length).GroupBy(partition => leaders.TryGetValue(partitions[partition], out var leader) ? leader : throw new IOException($"{partitions[partition]} has no leader")))
        {
            using var connection = new WireConnection(cluster.EndPoints[leader.Key], PatienceMs);
            foreach (var partition in leader)
            {
                logs[partition].Read(connection);
            }
        }
    }

    /// <summary>What any replica holds that differs from its leader. Nobody writes any more, and the followers have been told of it.</summary>
    public IEnumerable<Anomaly> CompareReplicas()
    {
        foreach (var (node, address) in cluster.EndPoints)
        {
            using var connection = new WireConnection(address, PatienceMs);
            foreach (var (partition, log) in Logs(partitions).Index())
            {
                log.Read(connection);
                var same = log.Records.Zip(logs[partition].Records).TakeWhile(static pair => pair.First == pair.Second).Count();
                if (same < logs[partition].Records.Count || same < log.Records.Count)
                {
                    yield return new(AnomalyKind.DivergentReplica, $"node {node} holds something else in {partitions[partition]} than its leader from offset {same} on: {log.Records.Count} offsets instead of {logs[partition].Records.Count}");
                }
            }
        }
    }

    private static StoredLog[] Logs(IEnumerable<TopicPartition> partitions) => [.. partitions.Select(static partition => new StoredLog(partition))];
}
