using System.Diagnostics;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;

namespace ActorBroker.Benchmarks;

/// <summary>Plans 100,000 replicas on 100 brokers in five racks. Each case runs once, as it does in a command.</summary>
internal static class PlannerBenchmark
{
    private const int Partitions = 33_334;

    private static readonly BrokerLoad[] Brokers = [.. Enumerable.Range(0, 100).Select(static id => new BrokerLoad(id, $"rack-{id % 5}"))];

    public static int Run()
    {
        Console.WriteLine($"{"case",-40} {"seconds",8} {"moves",8} {"copied/minimum",15} {"disk deviation",15} {"moves left",11}");
        Measure("80 to 100 brokers, 334 topics", Create(80, 100));
        Measure("50 to 100 brokers, 1 topic", Create(50, Partitions));
        Measure("80 to 100 brokers, 3,334 topics", Create(80, 10));
        Measure("80 to 100 brokers, 33,334 topics", Create(80, 1));
        Measure("100 to 90 brokers, 334 topics", Create(100, 100) with
        {
            Brokers = [.. Brokers.Select(static broker =>
                broker.Id < 90 ? broker : broker with { Availability = BrokerAvailability.Draining })],
        });
        return 0;
    }

    private static ClusterLoad Create(int usedBrokers, int partitionsPerTopic)
    {
        var random = new Random(1);
        var partitions = new List<PartitionLoad>();
        while (partitions.Count < Partitions)
        {
            var (name, bytes) = ($"topic-{partitions.Count}", 1L << random.Next(24, 34));
            var count = Math.Min(partitionsPerTopic, Partitions - partitions.Count);
            partitions.AddRange(BalancePlanner.Place(Brokers[..usedBrokers], count, 3, partitions.Count).Select((replicas, index) =>
                new PartitionLoad(new TopicPartition(name, index), replicas, random.NextInt64(bytes / 2, bytes))
                {
                    BytesPerSecond = random.NextInt64(bytes >> 12),
                }));
        }

        return new ClusterLoad(Brokers, partitions);
    }

    private static void Measure(string name, ClusterLoad cluster)
    {
        var start = Stopwatch.GetTimestamp();
        var plan = BalancePlanner.Rebalance(cluster);
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;

        var staying = plan.Brokers.Where(static row => row.Broker.Availability == BrokerAvailability.Active).ToList();
        var mean = staying.Average(static row => row.After.Bytes);
        var minimum = staying.Sum(row => Math.Max(0, mean - row.Before.Bytes));
        var deviation = staying.Max(row => Math.Abs((row.After.Bytes / mean) - 1));
        var left = BalancePlanner.Rebalance(cluster.After(plan.Moves)).Moves.Count;
        Console.WriteLine($"{name,-40} {seconds,8:F2} {plan.Moves.Count,8} {plan.Bytes / minimum,15:F2} {deviation,15:P1} {left,11}");
    }
}
