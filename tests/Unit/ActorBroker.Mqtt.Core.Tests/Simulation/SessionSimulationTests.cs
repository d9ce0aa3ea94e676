using System.Collections.Concurrent;
using System.Globalization;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>Set MQTT_SEEDS for a longer run, or MQTT_SEED to write one run's events to mqtt-trace.log in the temporary directory.</summary>
public sealed class SessionSimulationTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Sessions_keep_their_promises_under_faults()
    {
        if (Setting("MQTT_SEED") is { } only)
        {
            using var trace = new StreamWriter(Path.Combine(Path.GetTempPath(), "mqtt-trace.log"));
            new SimulationRun(only, trace.WriteLine).Run();
            return;
        }

        ConcurrentQueue<string> failures = [];
        Parallel.For(0, Setting("MQTT_SEEDS") ?? 300, new() { MaxDegreeOfParallelism = Environment.ProcessorCount }, (seed, loop) =>
        {
            try
            {
                new SimulationRun(seed).Run();
            }
            catch (Exception error)
            {
                failures.Enqueue(
                    $"seed {seed}: {error.Message.ReplaceLineEndings(" ")} {error.StackTrace?.Split('\n').FirstOrDefault(IsOurs)}");
                loop.Stop();
            }
        });
        Assert.True(failures.IsEmpty, string.Join('\n', failures));

        static bool IsOurs(string frame) => frame.Contains("ActorBroker", StringComparison.Ordinal);
    }

    [Fact]
    public void A_seed_repeats_its_run() =>
        Assert.All([1, 2, 3], static seed => Assert.Equal(new SimulationRun(seed).Run(), new SimulationRun(seed).Run()));

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
