using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace HostedConsumersSuite;

/// <summary>Feeds one group of three hosts while they are disturbed. The group and its topic have the same name.</summary>
internal sealed class GroupScenario(string bootstrap, string directory, string protocol, bool isGraceful, int seed) : IDisposable
{
    private const int Partitions = 6;
    private const int Keys = 60;
    private const int ShortSessionMs = 3000;

    /// <summary>Ends a run that is stuck. It is long, because the machine may be overloaded.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private readonly KafkaAdmin admin = new(new ClientOptions { BootstrapServers = bootstrap });
    private readonly List<HostProcess> hosts = [];
    private readonly Random faults = new(seed);

    public string Name { get; } = $"{protocol}-{(isGraceful ? "graceful" : "faults")}";

    /// <summary>A graceful run must not lose a member because the machine is slow.</summary>
    private int SessionTimeoutMs => isGraceful ? 45_000 : ShortSessionMs;

    public async Task<ScenarioOutcome> RunAsync(TimeSpan duration)
    {
        await PrepareAsync();
        hosts.AddRange(Enumerable.Range(1, 3)
            .Select(number => new HostProcess(Name, Path.Combine(directory, $"{Name}-{number}"), isBatch: number == 3, Properties())));
        hosts.ForEach(static host => host.Start());
        using var stopInput = new CancellationTokenSource();
        var producing = ProduceAsync(stopInput.Token);
        int disturbances;
        try
        {
            disturbances = await DisturbAsync(duration);
        }
        finally
        {
            await stopInput.CancelAsync();
        }

        var input = await producing;
        await WaitAsync("all input is committed", async () =>
            (await admin.ListGroupOffsetsAsync(Name)).Sum(static offset => offset.Offset) == input.Count);
        await Task.WhenAll(hosts.Select(static host => host.StopAsync()));
        return new ScenarioOutcome(
            input, [.. hosts.SelectMany(static host => JournalEntry.Read(host.Journal))], await ReadDeadLettersAsync(), disturbances);
    }

    public void Dispose()
    {
        hosts.ForEach(static host => host.Dispose());
        admin.Dispose();
    }

    private string[] Properties() =>
    [
        $"bootstrap.servers={bootstrap}", "auto.offset.reset=earliest", "auto.commit.interval.ms=1000",
        .. protocol == "consumer" ? (string[])["group.protocol=consumer"] :
        [
            $"session.timeout.ms={SessionTimeoutMs}", "heartbeat.interval.ms=300",
            $"partition.assignment.strategy={(protocol == "cooperative" ? "cooperative-sticky" : "range")}",
        ],
    ];

    private async Task PrepareAsync()
    {
        await WaitAsync("the topics are created", async () =>
            (await admin.CreateTopicsAsync([new NewTopic(Name, Partitions), new NewTopic($"{Name}-dead", 1)]))
                .All(static result => result.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists));
        var session = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, Name)] = [new("consumer.session.timeout.ms", ConfigOperation.Set, $"{SessionTimeoutMs}")],
        };
        await WaitAsync("the session timeout is set", async () => (await admin.AlterConfigsAsync(session))[0].Error == ErrorCode.None);
    }

    private async Task<List<Job>> ProduceAsync(CancellationToken stop)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap });
        var (random, jobs) = (new Random(seed), new List<Job>());
        while (!stop.IsCancellationRequested)
        {
            var first = jobs.Count;
            jobs.AddRange(Enumerable.Range(first, 10).Select(number => new Job(random.Next(Keys), number, random.Next(100) switch
            {
                < 2 => JobKind.Slow,
                < 6 => JobKind.Flaky,
                < 8 => JobKind.Poison,
                < 9 => JobKind.Malformed,
                _ => JobKind.Quick,
            })));
            await Task.WhenAll(jobs[first..].Select(job =>
                producer.ProduceAsync(new ProducerRecord(Name, $"{job.Key}", $"{job}"), CancellationToken.None)));
            await Task.Delay(60, CancellationToken.None);
        }

        return jobs;
    }

    private async Task<int> DisturbAsync(TimeSpan duration)
    {
        Func<HostProcess, Task>[] kinds = isGraceful ? [RestartAsync] : [KillAsync, PauseAsync, RestartAsync];
        var clock = Stopwatch.StartNew();
        for (var count = 0; ; count++)
        {
            await WaitAsync("every host handles records", () => Task.FromResult(hosts.TrueForAll(static host => host.IsWorking)));
            if (count >= hosts.Count && clock.Elapsed >= duration)
            {
                return count;
            }

            // The delay spreads the faults over the commit interval.
            await Task.Delay(faults.Next(1500));
            var isPlanned = count < hosts.Count;
            var disturb = kinds[isPlanned ? count % kinds.Length : faults.Next(kinds.Length)];
            await disturb(hosts[isPlanned ? count : faults.Next(hosts.Count)]);
        }
    }

    private async Task RestartAsync(HostProcess host)
    {
        Announce($"restart {host.Name} gracefully");
        await host.StopAsync();
        await Task.Delay(faults.Next(1000));
        host.Start();
    }

    private Task KillAsync(HostProcess host)
    {
        Announce($"kill {host.Name}");
        host.Kill();
        host.Start();
        return Task.CompletedTask;
    }

    private async Task PauseAsync(HostProcess host)
    {
        var durationMs = ShortSessionMs + 1000 + faults.Next(2000);
        Announce($"pause {host.Name} for {durationMs} ms");
        host.Signal("STOP");
        await Task.Delay(durationMs);
        host.Signal("CONT");
    }

    private static void Announce(string fault) => Console.WriteLine($"{DateTime.Now:HH:mm:ss} {fault}");

    private async Task<List<Job>> ReadDeadLettersAsync()
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = bootstrap });
        var partition = new TopicPartition($"{Name}-dead", 0);
        var end = (await consumer.EndOffsetsAsync([partition]))[partition];
        consumer.Assign([KeyValuePair.Create(partition, 0L)]);
        List<Job> jobs = [];
        while (jobs.Count < end)
        {
            var record = await consumer.ConsumeAsync(MaxWait) ?? throw new TimeoutException($"Timed out reading {partition}.");
            jobs.Add(Job.Parse(record.ValueText!));
        }

        return jobs;
    }

    private async Task WaitAsync(string what, Func<Task<bool>> condition)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < MaxWait; await Task.Delay(200))
        {
            if (hosts.Find(static host => host.HasCrashed) is { } crashed)
            {
                var log = string.Join('\n', File.ReadLines(crashed.LogFile).TakeLast(20));
                throw new InvalidOperationException($"{crashed.Name} exited:\n{log}");
            }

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

        throw new TimeoutException($"{Name} timed out waiting until {what}.");
    }
}
