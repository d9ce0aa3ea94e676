using ActorBroker.Harness;

namespace HostedConsumersSuite;

/// <summary>Starts a broker, and runs the scenarios of all group protocols concurrently.</summary>
internal static class SuiteRun
{
    private static readonly string[] Settings =
    [
        "offsets.topic.num.partitions=3", "auto.create.topics.enable=false", "group.initial.rebalance.delay.ms=0",
        "group.min.session.timeout.ms=1000", "group.consumer.min.session.timeout.ms=1000",
        "group.consumer.heartbeat.interval.ms=300", "group.consumer.min.heartbeat.interval.ms=300",
    ];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var isShort = arguments.Contains("--short");
        var options = new Options([.. arguments.Where(static word => word != "--short")], "minutes", "seed", "launcher", "port", "dir");
        var seed = options.Number("seed", Random.Shared.Next());
        var directory = Path.GetFullPath(Path.Combine(options.Text("dir", Path.GetTempPath()), $"hosted-{Path.GetRandomFileName()[..8]}"));
        var port = options.Number("port", FreePorts.With(1, 101, 201));
        var cluster = new Launcher(options.Text("launcher", "deploy/local-cluster"), directory, port, Settings);
        var duration = isShort ? TimeSpan.Zero : TimeSpan.FromMinutes(options.Number("minutes", 10)) / 2;
        string[] protocols = isShort ? ["classic", "consumer"] : ["classic", "cooperative", "consumer"];
        var report = new CheckReport("hosted");
        Console.WriteLine($"seed {seed}, logs in {directory}");
        Console.CancelKeyPress += (_, _) => cluster.Stop();
        try
        {
            cluster.Start();
            foreach (var isGraceful in (bool[])[true, false])
            {
                await Task.WhenAll(protocols.Select(protocol => Task.Run(async () =>
                {
                    using var scenario = new GroupScenario($"{cluster.Address}", directory, protocol, isGraceful, seed);
                    var outcome = await scenario.RunAsync(duration);
                    lock (report)
                    {
                        outcome.Check(report, scenario.Name, isGraceful);
                    }
                })));
            }
        }
        catch (Exception error)
        {
            report.Add("the run completes", false, error.ToString());
        }

        cluster.Stop();
        if (report.ExitCode == 0 && !arguments.Contains("--dir"))
        {
            Directory.Delete(directory, recursive: true);
        }

        report.Close();
        return report.ExitCode;
    }
}
