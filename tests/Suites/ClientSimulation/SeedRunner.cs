using System.Diagnostics;

namespace ClientSimulation;

/// <summary>Runs seeds one after another and reports the results.</summary>
internal static class SeedRunner
{
    private static readonly TimeSpan SeedTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the exit code.</summary>
    public static int Run(int[] seeds, bool printTrace)
    {
        var watch = Stopwatch.StartNew();
        var totals = new SortedDictionary<string, long>(StringComparer.Ordinal);
        var traces = new Lazy<string>(() => Directory.CreateTempSubdirectory("client-simulation-").FullName);
        var (passed, failed, isStuck) = (0, 0, false);
        foreach (var seed in seeds.TakeWhile(_ => !isStuck))
        {
            var scenario = new ClientScenario(seed);
            var report = scenario.Report;
            isStuck = !Task.Run(scenario.RunAsync).Wait(SeedTimeout);
            report.Check(!isStuck, "progress", $"the seed still runs after {SeedTimeout} of real time; skipping the remaining seeds");
            foreach (var (name, count) in report.Counters)
            {
                totals[name] = totals.GetValueOrDefault(name) + count;
            }

            if (printTrace)
            {
                Console.WriteLine(string.Join('\n', report.Lines));
            }

            if (report.Violations.IsEmpty)
            {
                passed++;
            }
            else
            {
                failed++;
                PrintFailure(seed, scenario, Path.Combine(traces.Value, $"{seed}.trace"));
            }

            if ((passed + failed) % Math.Max(10, seeds.Length / 20) == 0)
            {
                var cpu = Environment.CpuUsage.TotalTime.TotalSeconds;
                Console.WriteLine($"{passed + failed} of {seeds.Length} seeds, {watch.Elapsed.TotalSeconds:F0} s, {cpu:F0} s of CPU");
            }
        }

        Console.WriteLine(string.Join(", ", totals.Select(total => $"{total.Value:N0} {total.Key}")));
        Console.WriteLine($"{passed} passed, {failed} failed");
        return failed == 0 ? 0 : 1;
    }

    private static void PrintFailure(int seed, ClientScenario scenario, string traceFile)
    {
        File.WriteAllLines(traceFile, scenario.Report.Lines);
        foreach (var (check, detail) in scenario.Report.Violations)
        {
            Console.WriteLine($"seed {seed} failed [{check}] {detail}");
        }

        Console.WriteLine($"  {scenario}; trace: {traceFile}; replay: tests/Suites/ClientSimulation/run --seed {seed}");
    }
}
