using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests.Balancing;

internal static class SampleLoads
{
    public const long Gigabyte = 1 << 30;

    public static BrokerLoad[] Brokers(int count) => [.. Enumerable.Range(1, count).Select(static id => new BrokerLoad(id))];

    public static PartitionLoad[] Topic(string name, long bytes, params int[][] replicas) =>
        [.. replicas.Select((ids, index) => new PartitionLoad(new TopicPartition(name, index), [.. ids], bytes))];

    public static PartitionLoad[] Placed(string name, int brokers, int count, int factor, Func<long> bytes, int start = 0) =>
        [.. BalancePlanner.Place(Brokers(brokers), count, factor, start)
            .Select((replicas, index) => new PartitionLoad(new TopicPartition(name, index), replicas, bytes()))];

    public static ClusterLoad With(this ClusterLoad cluster, BrokerAvailability availability, params int[] ids) => cluster with
    {
        Brokers = [.. cluster.Brokers.Select(broker => ids.Contains(broker.Id) ? broker with { Availability = availability } : broker)],
    };

    /// <summary>Returns a cluster with any mix of racks, capacities, broker states, sizes and unhealthy partitions.</summary>
    public static ClusterLoad Arbitrary(Random random)
    {
        var (racks, hasCapacities) = (random.Next(5), random.Next(2) == 0);
        var brokers = Array.ConvertAll(Brokers(random.Next(1, 10)), broker => broker with
        {
            Rack = racks == 0 ? null : $"rack-{random.Next(racks)}",
            Availability = random.Next(4) == 0 ? (BrokerAvailability)random.Next(5) : BrokerAvailability.Active,
            IsCordoned = random.Next(10) == 0,
            CapacityBytes = hasCapacities ? random.Next(5, 80) * Gigabyte : null,
            OtherBytes = random.Next(5) * Gigabyte,
        });
        var partitions = new List<PartitionLoad>();
        for (var topic = random.Next(6) - 1; topic >= 0; topic--)
        {
            var (factor, maxBytes, span) = (random.Next(1, 5), (8 * Gigabyte) >> (3 * random.Next(5)), random.Next(brokers.Length) + 1);
            for (var index = random.Next(16); index >= 0; index--)
            {
                var replicas = Enumerable.Range(1, span).OrderBy(_ => random.Next()).Take(factor).ToArray();
                var leader = random.Next(40) == 0 ? -1 : replicas[random.Next(5) == 0 ? ^1 : 0];
                partitions.Add(new PartitionLoad(new TopicPartition($"t{topic}", index), [.. replicas], random.NextInt64(maxBytes))
                {
                    Leader = leader,
                    OutOfSync = [.. replicas.Where(id => id != leader && random.Next(10) == 0)],
                    BytesPerSecond = random.NextInt64(maxBytes >> 10),
                    IsPinned = random.Next(20) == 0,
                });
            }
        }

        return new ClusterLoad(brokers, partitions);
    }
}
