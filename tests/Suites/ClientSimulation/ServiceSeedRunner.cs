using System.Collections.Concurrent;
using System.Diagnostics;

namespace ClientSimulation;

/// <summary>Runs the seeds with services. They use real time and mostly wait, which lets them run concurrently.</summary>
internal static class ServiceSeedRunner
{
    /// <summary>Returns the exit code.</summary>
    public static async Task<int> RunAsync(int[] seeds, bool printTrace, int concurrency)
    {
        var watch = Stopwatch.StartNew();
        var totals = new ConcurrentDictionary<string, int>();
        var (done, failed) = (0, 0);
        await Parallel.ForEachAsync(seeds, new ParallelOptions { MaxDegreeOfParallelism = concurrency }, async (seed, _) =>
        {
            var violations = await ServiceScenario.RunAsync(seed, printTrace, name => totals.AddOrUpdate(name, 1, (_, total) => total + 1));
            violations.ForEach(violation => Console.WriteLine($"seed {seed} failed {violation}"));
            Interlocked.Add(ref failed, violations is [] ? 0 : 1);
            if (Interlocked.Increment(ref done) is var count && count % Math.Max(10, seeds.Length / 20) == 0)
            {
                var cpu = Environment.CpuUsage.TotalTime.TotalSeconds;
                Console.WriteLine($"{count} of {seeds.Length} seeds, {watch.Elapsed.TotalSeconds:F0} s, {cpu:F0} s of CPU");
            }
        });

        Console.WriteLine(string.Join(", ", totals.OrderBy(total => total.Key).Select(total => $"{total.Value:N0} {total.Key}")));
        Console.WriteLine($"{done - failed} passed, {failed} failed");
        return failed == 0 ? 0 : 1;
    }
}
