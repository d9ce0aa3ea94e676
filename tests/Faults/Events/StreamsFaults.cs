using System.Diagnostics;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Disturbs the instances of <see cref="ShopWorkload"/> and their brokers. A fault ends when its processes run again.
/// </summary>
internal sealed class StreamsFaults(Launcher cluster, List<StreamsInstance> instances, Random random)
{
    private const int SessionTimeoutMs = StreamsCluster.SessionTimeoutMs;

    /// <summary>
    /// Injects one fault of each kind, with a pause that turns an instance into a zombie, and then random faults.
    /// </summary>
    [Event("streams-faults")]
    public static async Task InjectAsync(Run run, StreamsCluster site, int minutes = 0)
    {
        var shop = run.Workloads.OfType<ShopWorkload>().Single();
        var faults = new StreamsFaults(site.Launcher, shop.Instances, run.Random);
        Queue<Func<Task>> plan = new(
        [
            () => KillAsync(shop.Instances[1], 0, wipes: false), () => PauseAsync(shop.Instances[0], SessionTimeoutMs + 1500),
            () => faults.KillBrokerAsync(1, 0), () => faults.PauseBrokerAsync(1, 2000),
        ]);
        var clock = Stopwatch.StartNew();
        for (var number = 1; plan.Count > 0 || clock.Elapsed.TotalMinutes < minutes; number++)
        {
            // The delay spreads the faults over all phases of a transaction and of a rebalance.
            await Task.Delay(run.Random.Next(plan.Count > 0 ? 300 : 8000));
            shop.CheckInstances();
            await run.Steps.AwaitAsync($"fault {number}", plan.TryDequeue(out var fault) ? fault : faults.InjectRandomAsync);
        }
    }

    /// <summary>Disturbs an instance, a broker, or both at the same time.</summary>
    private Task InjectRandomAsync() => random.Next(4) switch
    {
        0 => DisturbBrokerAsync(),
        1 => Task.WhenAll(DisturbBrokerAsync(), DisturbInstanceAsync()),
        _ => DisturbInstanceAsync(),
    };

    private Task DisturbInstanceAsync()
    {
        var (instance, durationMs) = (instances[random.Next(instances.Count)], random.Next(3 * SessionTimeoutMs));
        return random.Next(8) switch
        {
            0 => RestartAsync(instance),
            1 => KillAsync(instance, durationMs, wipes: true),
            < 5 => KillAsync(instance, durationMs, wipes: false),
            _ => PauseAsync(instance, durationMs),
        };
    }

    private Task DisturbBrokerAsync()
    {
        var (node, durationMs) = (1 + random.Next(cluster.Processes.Count), random.Next(3 * SessionTimeoutMs));
        return random.Next(2) == 0 ? KillBrokerAsync(node, durationMs) : PauseBrokerAsync(node, durationMs);
    }

    private static async Task KillAsync(StreamsInstance instance, int durationMs, bool wipes)
    {
        Announce($"kill {instance.Name} for {durationMs} ms{(wipes ? " and delete its state" : "")}");
        instance.Kill();
        if (wipes && Directory.Exists(instance.StateDirectory))
        {
            Directory.Delete(instance.StateDirectory, recursive: true);
        }

        await Task.Delay(durationMs);
        instance.Start();
    }

    private static async Task RestartAsync(StreamsInstance instance)
    {
        Announce($"restart {instance.Name} gracefully");
        await instance.StopAsync();
        instance.Start();
    }

    private static async Task PauseAsync(StreamsInstance instance, int durationMs)
    {
        Announce($"pause {instance.Name} for {durationMs} ms");
        instance.Signal("STOP");
        await Task.Delay(durationMs);
        instance.Signal("CONT");
    }

    private async Task KillBrokerAsync(int node, int durationMs)
    {
        Announce($"kill broker {node} for {durationMs} ms");
        cluster.Signal(node, "KILL");
        await Eventually.Holds(() => !cluster.Processes[node - 1].IsAlive);
        await Task.Delay(durationMs);
        cluster.Restart(node);
    }

    private async Task PauseBrokerAsync(int node, int durationMs)
    {
        Announce($"pause broker {node} for {durationMs} ms");
        cluster.Signal(node, "STOP");
        await Task.Delay(durationMs);
        cluster.Signal(node, "CONT");
    }

    private static void Announce(string fault) => Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {fault}");
}
