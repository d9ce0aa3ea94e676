using System.Globalization;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using Akka.Actor;

namespace ActorBroker.Benchmarks;

/// <summary>Runs <see cref="ScaleScenarios"/> at several cluster sizes, and prints one column for each size.</summary>
internal static class ScaleBenchmark
{
    private const int WarmUpBrokers = 9;

    /// <param name="args">The partitions of each topic, followed by the numbers of brokers.</param>
    public static int Run(string[] args)
    {
        int[] numbers = [.. args.Select(static text => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0)];
        var partitionsPerTopic = numbers is [var first, ..] ? first : 30;
        int[] sizes = numbers.Length > 1 ? numbers[1..] : [25, 50, 100, 200];
        if (partitionsPerTopic is < 1 or > 10_000 || sizes.Min() < WarmUpBrokers)
        {
            Console.Error.WriteLine($"usage: Benchmarks scale [PARTITIONS_PER_TOPIC (1 to 10000) [BROKERS (at least {WarmUpBrokers})...]]");
            return 2;
        }

        var root = Scratch.Create("scale-");
        try
        {
            using var system = ActorSystem.Create("bench");
            using var logs = LogManager.Open(new LogManagerOptions
            {
                Directories = [root.FullName], NodeId = new NodeId(2), ConfigOf = static _ => LogConfig.Default,
            });
            Measure(WarmUpBrokers);
            var columns = Array.ConvertAll(sizes, Measure);
            foreach (var (row, (name, _)) in columns[0].Index())
            {
                Console.WriteLine($"{name,-60}{string.Concat(columns.Select(column => $"{column[row].Value,14:#,0.0#}"))}");
            }

            return 0;

            List<(string Name, double Value)> Measure(int brokers)
            {
                Console.Error.WriteLine($"Simulating {brokers} brokers");
                return new ScaleScenarios(system, logs).Run(brokers, partitionsPerTopic);
            }
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }
}
