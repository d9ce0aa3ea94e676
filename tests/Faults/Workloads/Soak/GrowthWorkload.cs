using System.Collections.Concurrent;
using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Samples node 1's memory, files and threads, and the produce latency, and writes them to samples.csv. Each metric's
/// median in the last third of the run may exceed that in the second third by a tenth, or by a quarter for the latency.
/// </summary>
internal sealed class GrowthWorkload(Run run, SecuredCluster cluster) : Workload("growth")
{
    public const string Topic = "plain";

    private const string Latency = "produce p50 ms";

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(4);

    private static readonly (string Name, double MaxGrowth)[] Metrics =
        [("resident MiB", 1.1), ("open files", 1.1), ("threads", 1.1), (Latency, 1.25)];

    private readonly ConcurrentQueue<double[]> samples = [];
    private readonly Stopwatch clock = new();

    protected override Promise Promise => new() { HasReceivers = false };

    private string SamplesFile => Path.Combine(run.Logs, "samples.csv");

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => [0];

    public override Task CreateAsync() => cluster.Client.CreateTopicAsync(Topic, SoakWorkloads.ShortLived, partitions: 6);

    public override Task RunAsync(CancellationToken stop)
    {
        clock.Start();
        File.WriteAllLines(SamplesFile, [$"minutes,{string.Join(',', Metrics.Select(static metric => metric.Name))}"]);
        return SuperviseAsync("sampler", () => SampleAsync(stop), SampleInterval, stop);
    }

    public override Task<List<string>> FindLostStateAsync()
    {
        // A row that has ended early would compare samples from the warm-up.
        if (!History.Entries.Any(static entry => entry.Kind == EntryKind.Event))
        {
            return Task.FromResult<List<string>>([]);
        }

        var all = samples.ToArray();
        var third = all.Length / 3;
        foreach (var (index, (name, maxGrowth)) in Metrics.Index())
        {
            var before = MedianOf(all[third..(2 * third)].Select(sample => sample[index]));
            var last = MedianOf(all[(2 * third)..].Select(sample => sample[index]));
            Console.WriteLine($"{name}: {before:G4}, and then {last:G4}");
            if (last > before * maxGrowth)
            {
                // The machine may have become slower, but it cannot cause a leak.
                var growth = $"{name} grew from {before:G4} to {last:G4}";
                History.Report(name == Latency ? throw new TimeoutException(growth) : growth);
            }
        }

        return Task.FromResult<List<string>>([]);
    }

    private static double MedianOf(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return sorted[sorted.Count / 2];
    }

    private async Task SampleAsync(CancellationToken stop)
    {
        var id = History.Send(lane: 0);
        await using var producer = new KafkaProducer(ProducerOptions.FromProperties([.. cluster.ClientProperties, new("linger.ms", "0")]));
        List<double> latenciesMs = [];
        for (var request = 0; request < 50; request++)
        {
            var started = Stopwatch.GetTimestamp();
            await producer.ProduceAsync(new ProducerRecord(Topic, null, new string('x', 10_240)) { Partition = request % 6 }, stop);
            latenciesMs.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            await Task.Delay(20, stop);
        }

        var process = int.Parse(await File.ReadAllTextAsync(Path.Combine(cluster.Nodes.Directory, "1.pid"), stop));
        double[] sample = [new LaunchedProcess(process).ResidentMiB, Count("fd"), Count("task"), MedianOf(latenciesMs)];
        samples.Enqueue(sample);
        var columns = sample.Prepend(clock.Elapsed.TotalMinutes).Select(static value => $"{value:0.##}");
        await File.AppendAllLinesAsync(SamplesFile, [string.Join(',', columns)], stop);
        History.Acknowledge(id);

        int Count(string directory) => Directory.GetFileSystemEntries($"/proc/{process}/{directory}").Length;
    }
}
