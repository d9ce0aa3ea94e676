using System.Diagnostics;

namespace ClientSimulation;

/// <summary>What the parts of one seed share: the brokers, virtual time, the client hosts and the report.</summary>
internal sealed class SimulatedCluster(int seed, TestKafka kafka, VirtualClock clock, SeedReport report)
{
    /// <summary>Long enough for a stalled application, two rebalance timeouts and a delivery timeout in a row.</summary>
    private const int ProgressTimeoutMs = 20 * 60_000;

    private bool hasStalled;

    public TestKafka Kafka => kafka;

    public SeedReport Report => report;

    public long NowMs => clock.NowMs;

    public bool IsReplicated => kafka.Nodes.Count > 1;

    public EventLoop Loop { get; } = new(clock, TimeSpan.FromMilliseconds(kafka.Nodes.Count > 1 ? 30 : 200), kafka.Advance);

    public List<ClientHost> Hosts { get; } = [];

    /// <summary>Gets or sets the fraction of requests that meet a fault.</summary>
    public double FaultRate { get; set; }

    /// <summary>Gets the issuer that clients authenticate with; null for no authentication.</summary>
    public TokenIssuer? Issuer { get; init; }

    public KafkaAdmin Admin => field ??= NewHost("admin", HostFaults.None).Admin();

    public List<TopicHistory> Topics { get; } = [];

    public Dice DiceOf(string name) => new(seed, name);

    public ClientHost NewHost(string role, HostFaults faults = HostFaults.All)
    {
        var host = new ClientHost(this, $"{role}.{Hosts.Count(other => other.Name.StartsWith(role, StringComparison.Ordinal))}", faults);
        Hosts.Add(host);
        return host;
    }

    /// <summary>Sometimes delays an application, and at most once in a seed for longer than <c>max.poll.interval.ms</c>.</summary>
    public Task ProcessAsync(Dice dice, int maxDelayMs)
    {
        if (!dice.Chance(0.08))
        {
            return Task.CompletedTask;
        }

        if (hasStalled || !dice.Chance(0.01))
        {
            return Loop.DelayAsync(dice.Next(maxDelayMs));
        }

        hasStalled = true;
        report.Fault("application", "stalls");
        return Loop.DelayAsync(320_000);
    }

    /// <summary>Reports the failure of a task that no caller awaits.</summary>
    public async Task WatchAsync(string name, Task task)
    {
        try
        {
            await task;
        }
        catch (Exception error)
        {
            report.Abort(error is KafkaAuthenticationException ? "authentication" : "unexpected error", $"{name}: {error}");
        }
    }

    public Task ExpectAsync(string name, Task task)
    {
        var watched = WatchAsync(name, task);
        return ExpectAsync("progress", () => watched.IsCompleted ? [] : [$"{name} does not complete"]);
    }

    /// <summary>Waits until nothing is outstanding, or the seed is aborted.</summary>
    public async Task ExpectAsync(string check, Func<IEnumerable<string>> outstanding)
    {
        var (startMs, realTime) = (NowMs, Stopwatch.StartNew());
        while (outstanding().FirstOrDefault() is { } missing && !report.IsAborted)
        {
            var waitedMs = NowMs - startMs;
            if (waitedMs >= ProgressTimeoutMs)
            {
                report.Abort(check, missing);
            }

            Loop.MinStepMs = Math.Clamp(waitedMs / 8, 1, 3000);
            await Loop.DelayAsync(250);

            // Brokers elect, load and retry in real time, so virtual time must not reach the timeout too quickly.
            var lead = ((IsReplicated ? 60_000 : 3000) * Math.Pow((double)waitedMs / ProgressTimeoutMs, 3)) - realTime.ElapsedMilliseconds;
            if (lead > 1)
            {
                await Loop.FreezeAsync(() => Task.Delay((int)lead));
            }
        }

        Loop.MinStepMs = 1;
    }
}
