namespace ClientSimulation;

/// <summary>One seed: rounds of work under faults, each followed by recovery and idle time, then the check of the history.</summary>
internal sealed class ClientScenario
{
    private const long MinuteMs = 60_000;
    private const long DayMs = 24 * 60 * MinuteMs;

    /// <summary>The step of the clock while idle. It is below the request and session timeouts, so members stay in their groups.</summary>
    private const long IdleStepMs = 20_000;

    private readonly VirtualClock clock = new();
    private readonly Dice dice;
    private readonly int seed;
    private readonly int brokers;
    private Workload[] workloads = [];

    public ClientScenario(int seed)
    {
        this.seed = seed;
        dice = new Dice(seed, "scenario");
        brokers = seed % 10 == 3 ? 3 : 1;
        Report = new SeedReport(clock);
    }

    public SeedReport Report { get; }

    private bool SpansDay => seed % 500 == 20;

    public override string ToString() => $"{brokers} broker(s), {string.Join(", ", workloads.Select(workload => workload.GetType().Name))}";

    public async Task RunAsync()
    {
        VirtualCalls.Clock = clock;
        try
        {
            using var issuer = dice.Chance(0.1) ? new TokenIssuer(clock, quotesLifetime: dice.Chance(0.5)) : null;
            await using var kafka = await TestKafka.StartAsync(options => (options.Brokers, options.Loggers) = (brokers, Report));
            var cluster = new SimulatedCluster(seed, kafka, clock, Report) { Issuer = issuer };
            await cluster.Loop.RunAsync(() => SimulateAsync(cluster));
            kafka.Faults.Clear();
        }
        catch (Exception error)
        {
            Report.Abort("unexpected error", error.ToString());
        }

        Report.Count("virtual minutes", clock.NowMs / MinuteMs);
    }

    private async Task SimulateAsync(SimulatedCluster cluster)
    {
        Workload[] all =
        [
            new IdempotentWorkload(cluster), new TransactionWorkload(cluster), new TransformWorkload(cluster), new ShareWorkload(cluster),
            .. cluster.IsReplicated ? Array.Empty<Workload>() : [new TruncationWorkload(cluster), new AcksZeroWorkload(cluster)],
        ];
        dice.Shuffle(all);
        workloads = SpansDay ? all : all[..2];
        var faults = new ClusterFaults(cluster);
        var rounds = SpansDay ? 9 : dice.Pick(2, 2, 3);
        if (seed % 3 == 0)
        {
            var downgrade = cluster.Admin.Features.UpdateAsync([new("transaction.version", 0, FeatureUpdateKind.SafeDowngrade)]);
            await cluster.ExpectAsync("the downgrade of transaction.version", downgrade);
        }

        await ForAllAsync("start", workload => workload.StartAsync());
        for (var round = 1; round <= rounds && !Report.IsAborted; round++)
        {
            cluster.FaultRate = dice.Pick(0, 0.03, 0.1, 0.2);
            Report.Trace("scenario", $"round {round}, fault rate {cluster.FaultRate}");
            var work = Task.WhenAll(workloads.Select(workload => cluster.WatchAsync(workload.GetType().Name, workload.WorkAsync())));
            await cluster.ExpectAsync("fault injection", faults.InjectAsync());
            cluster.FaultRate = 0;
            await cluster.ExpectAsync("the work of a round", work);
            await cluster.ExpectAsync("progress", () => workloads.SelectMany(workload => workload.Outstanding()));
            if (round < rounds)
            {
                await IdleAsync(cluster.Loop, rounds - 1);
            }
        }

        await cluster.ExpectAsync("error reporting", () => workloads.SelectMany(workload => workload.DenyReads()).ToList());
        await ForAllAsync("stop", workload => workload.StopAsync());
        await ForAllAsync("verification", workload => workload.VerifyAsync());

        Task ForAllAsync(string step, Func<Workload, Task> action) =>
            Report.IsAborted ? Task.CompletedTask : cluster.ExpectAsync(step, Task.WhenAll(workloads.Select(action)));
    }

    /// <summary>Lets time pass in steps, or in one jump as if all machines were suspended.</summary>
    private async Task IdleAsync(EventLoop loop, int periods)
    {
        var (durationMs, stepMs) = SpansDay
            ? (DayMs / periods, IdleStepMs)
            : dice.Pick<(long, long)>((0, 1), (0, 1), (0, 1), (11 * MinuteMs, IdleStepMs), (DayMs, DayMs + MinuteMs));
        Report.Trace("scenario", $"idle for {durationMs} ms in steps of {stepMs} ms");
        loop.MinStepMs = stepMs;
        await loop.DelayAsync(durationMs);
        loop.MinStepMs = 1;
    }
}
