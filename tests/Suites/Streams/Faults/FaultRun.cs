using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Protocol;

namespace StreamsSuite;

/// <summary>Runs three instances under faults, and compares their committed output with a sequential model.</summary>
internal sealed class FaultRun(Launcher cluster, KafkaAdmin admin, List<InstanceProcess> instances, FaultWorkload workload)
{
    /// <summary>Ends a run that is stuck. It is long, because the machine may be overloaded.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private readonly List<Task> background = [];
    private string groupType = "";

    public static async Task<int> RunAsync(string[] arguments)
    {
        var isShort = arguments.Contains("--short");
        var options = new Options(
            [.. arguments.Where(static word => word != "--short")],
            "minutes", "nodes", "seed", "launcher", "dir", "port", "group-protocol", "transaction-version");
        var protocol = options.Text("group-protocol", "streams");
        if (protocol is not ("streams" or "classic"))
        {
            throw new ArgumentException($"--group-protocol must be streams or classic, found {protocol}");
        }

        // A single Apache Kafka broker can drop transaction markers while it restarts, which blocks its readers permanently.
        var nodes = options.Number("nodes", isShort && !arguments.Contains("--launcher") ? 1 : 3);
        var seed = options.Number("seed", Random.Shared.Next());
        var directory = Path.GetFullPath(Path.Combine(options.Text("dir", Path.GetTempPath()), $"streams-{Path.GetRandomFileName()[..8]}"));
        var ids = Enumerable.Range(1, nodes).ToList();
        var port = options.Number("port", FreePorts.With([.. ids.SelectMany(static id => new[] { id, 100 + id, 200 + id })]));
        var cluster = new Launcher(options.Text("launcher", "deploy/local-cluster"), directory, port, Settings(nodes, protocol), nodes);
        var bootstrap = string.Join(',', ids.Select(cluster.AddressOf));
        var instances = Enumerable.Range(1, 3).Select(number => new InstanceProcess(bootstrap, number, directory, protocol)).ToList();
        var report = new CheckReport("streams");
        Console.WriteLine($"seed {seed}, {nodes} brokers, logs in {directory}");
        Console.CancelKeyPress += (_, _) => Stop();
        try
        {
            cluster.Start();
            using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = bootstrap, RequestTimeoutMs = 10_000 });
            var duration = isShort ? TimeSpan.Zero : TimeSpan.FromMinutes(options.Number("minutes", 30));
            var run = new FaultRun(cluster, admin, instances, new FaultWorkload(bootstrap, seed));
            if (options.Number("transaction-version", -1) is >= 0 and var level)
            {
                await run.LowerTransactionVersionAsync((short)level);
            }

            await run.ExecuteAsync(duration, seed, report);
            report.Add($"the group uses the {protocol} protocol", run.groupType == protocol, run.groupType);
        }
        catch (Exception error)
        {
            report.Add("the run completes", false, error.ToString());
        }

        Stop();
        if (report.ExitCode == 0 && !arguments.Contains("--dir"))
        {
            Directory.Delete(directory, recursive: true);
        }

        report.Close();
        return report.ExitCode;

        void Stop()
        {
            instances.ForEach(static instance => instance.Dispose());
            cluster.Stop();
        }
    }

    private static string[] Settings(int nodes, string protocol) =>
    [
        $"default.replication.factor={Math.Min(nodes, 3)}", $"min.insync.replicas={(nodes >= 3 ? 2 : 1)}",
        "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "auto.create.topics.enable=false",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
        $"group.streams.session.timeout.ms={FaultInjector.SessionTimeoutMs}", "group.streams.min.session.timeout.ms=1000",
        "group.streams.heartbeat.interval.ms=500", "group.streams.min.heartbeat.interval.ms=500",
        "group.streams.initial.rebalance.delay.ms=0", "group.streams.num.standby.replicas=1",
        "group.min.session.timeout.ms=1000",
        .. protocol == "classic" ? ["group.coordinator.rebalance.protocols=classic,consumer"] : Array.Empty<string>(),
    ];

    private static void Compare(CheckReport report, string check, List<string> expected, IEnumerable<(string Key, string Value)> records)
    {
        var actual = records.Select(static record => $"{record.Key}={record.Value}").ToList();
        var (missing, unexpected) = (expected.Except(actual).ToList(), actual.Except(expected).ToList());
        var duplicates = actual.Count - actual.Distinct().Count();
        report.Add(check, expected.Count > 0 && missing.Count + unexpected.Count + duplicates == 0,
            $"{expected.Count} expected, {missing.Count} missing, {unexpected.Count} unexpected, {duplicates} duplicates "
            + string.Join(' ', missing.Take(3).Concat(unexpected.Take(3))));
    }

    private async Task LowerTransactionVersionAsync(short level)
    {
        const string feature = "transaction.version";
        await WaitAsync($"{feature} is lowered", async () =>
        {
            await admin.Features.UpdateAsync([new FeatureLevelUpdate(feature, level, FeatureUpdateKind.SafeDowngrade)]);
            return true;
        });

        // A connection retains the feature levels with which it was opened.
        foreach (var address in Enumerable.Range(1, cluster.Processes.Count).Select(cluster.AddressOf))
        {
            await WaitAsync($"{address} has {feature} {level}", async () =>
            {
                using var broker = new KafkaAdmin(new ClientOptions { BootstrapServers = $"{address}" });
                return (await broker.Features.DescribeAsync()).Single(static known => known.Name == feature).Level == level;
            });
        }
    }

    private async Task ExecuteAsync(TimeSpan duration, int seed, CheckReport report)
    {
        using var stopInput = new CancellationTokenSource();
        using var stopOutput = new CancellationTokenSource();
        var topics = FaultWorkload.Inputs.Concat(FaultWorkload.Outputs).Select(static name => new NewTopic(name, FaultWorkload.Partitions));
        await WaitAsync("the topics are created", async () =>
            (await admin.CreateTopicsAsync(topics)).All(static result => result.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists));
        await WaitAsync("the topics have leaders", async () => (await EndsOfAsync(FaultWorkload.Inputs)).Count > 0);
        instances.ForEach(static instance => instance.Start());
        var producing = workload.ProduceAsync(stopInput.Token);
        background.AddRange(producing, workload.CollectAsync(stopOutput.Token));
        await WaitAsync("every instance runs a task", () => Task.FromResult(instances.All(static instance => instance.HasRunTask)));
        groupType = (await admin.DescribeGroupsAsync([FaultTopology.ApplicationId]))[0].Type;
        var faults = await InjectAsync(duration, new Random(seed));
        await stopInput.CancelAsync();
        var model = await producing;
        await WaitAsync("all input is committed", IsInputCommittedAsync);
        await Task.WhenAll(instances.Select(static instance => instance.StopAsync()));
        await WaitAsync("all output is read", async () => (await EndsOfAsync(FaultWorkload.Outputs)).All(workload.HasRead));
        await stopOutput.CancelAsync();
        await Task.WhenAll(background);

        var totals = workload.OutputOf("totals").GroupBy(static record => record.Key, static record => long.Parse(record.Value)).ToList();
        var regressions = totals.Count(static window => window.Zip(window.Skip(1)).Any(static step => step.Second <= step.First));
        report.Add("processing resumes after every fault", faults > 0, $"{faults} faults");
        Compare(report, "the join emits each pair once", model.Pairs, workload.OutputOf("pairs"));
        Compare(report, "windowed counts equal the model", model.Totals, totals.Select(static window => (window.Key, $"{window.Last()}")));
        report.Add("no count repeats or decreases", regressions == 0, $"{workload.OutputOf("totals").Count} updates");
        Compare(report, "each closed window is emitted once", model.Baskets, workload.OutputOf("baskets"));
    }

    private async Task<int> InjectAsync(TimeSpan duration, Random random)
    {
        var injector = new FaultInjector(cluster, instances, random);
        var plan = new Queue<Func<Task>>(injector.ShortPlan());
        var clock = Stopwatch.StartNew();
        while (true)
        {
            var timeMs = workload.InputTimeMs;
            await WaitAsync("processing resumes", () => Task.FromResult(workload.HasJoinedUpTo(timeMs)));
            Console.WriteLine($"{DateTime.Now:HH:mm:ss} {workload.OutputCount} results after {clock.Elapsed:hh\\:mm\\:ss}");
            if (plan.Count == 0 && clock.Elapsed >= duration)
            {
                return injector.Count;
            }

            // The delay spreads the faults over all phases of a transaction and of a rebalance.
            await Task.Delay(random.Next(plan.Count > 0 ? 300 : 8000));
            ThrowIfBroken();
            await (plan.TryDequeue(out var fault) ? fault() : injector.InjectRandomAsync());
        }
    }

    /// <summary>Checks the sources first, since they feed the repartition topic.</summary>
    private async Task<bool> IsInputCommittedAsync()
    {
        var names = (await admin.ListTopicsAsync()).Select(static topic => topic.Name);
        var repartition = names.Single(static name => name.EndsWith("-repartition", StringComparison.Ordinal));
        return await IsCommittedAsync(FaultWorkload.Inputs) && await IsCommittedAsync([repartition]);

        async Task<bool> IsCommittedAsync(string[] topics)
        {
            var ends = await EndsOfAsync(topics);
            var committed = await admin.ListGroupOffsetsAsync(FaultTopology.ApplicationId);
            return ends.All(end => committed.Any(offset => offset.Partition == end.Partition && offset.Offset == end.Offset));
        }
    }

    private Task<IReadOnlyList<OffsetListing>> EndsOfAsync(string[] topics) =>
        admin.ListOffsetsAsync(FaultWorkload.PartitionsOf(topics)
            .ToDictionary(static partition => partition, static _ => OffsetSpec.Latest));

    private async Task WaitAsync(string what, Func<Task<bool>> condition)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < MaxWait; await Task.Delay(200))
        {
            ThrowIfBroken();
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                Console.WriteLine($"{DateTime.Now:HH:mm:ss} waiting until {what}: {error.Message}");
            }
        }

        throw new TimeoutException($"Timed out waiting until {what}.");
    }

    private void ThrowIfBroken()
    {
        background.Find(static task => task.IsFaulted)?.GetAwaiter().GetResult();
        if (instances.Find(static instance => instance.HasCrashed) is { } crashed)
        {
            throw new InvalidOperationException(
                $"{crashed.Name} exited:\n{string.Join('\n', File.ReadLines(crashed.LogFile).TakeLast(30))}");
        }

        if (cluster.Processes.Any(static node => !node.IsAlive))
        {
            throw new InvalidOperationException("A broker exited by itself; see its log.");
        }
    }
}
