using ActorBroker.Harness;

namespace StreamsSuite;

/// <summary>Causes faults. Each method returns when its processes are running again.</summary>
internal sealed class FaultInjector(Launcher cluster, List<InstanceProcess> instances, Random random)
{
    public const int SessionTimeoutMs = 4000;

    public int Count { get; private set; }

    /// <summary>Returns one fault of each kind, with a pause that turns an instance into a zombie.</summary>
    public Func<Task>[] ShortPlan() =>
    [
        () => KillAsync(instances[1], 0, wipes: false),
        () => PauseAsync(instances[0], SessionTimeoutMs + 1500),
        () => KillBrokerAsync(1, 0),
        () => PauseBrokerAsync(1, 2000),
    ];

    /// <summary>Disturbs an instance, a broker, or both at the same time.</summary>
    public Task InjectRandomAsync() => random.Next(4) switch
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

    private async Task KillAsync(InstanceProcess instance, int durationMs, bool wipes)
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

    private async Task RestartAsync(InstanceProcess instance)
    {
        Announce($"restart {instance.Name} gracefully");
        await instance.StopAsync();
        instance.Start();
    }

    private async Task PauseAsync(InstanceProcess instance, int durationMs)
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

    private void Announce(string fault) => Console.WriteLine($"{DateTime.Now:HH:mm:ss} fault {++Count}: {fault}");
}
