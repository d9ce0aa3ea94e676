using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A group of three hosted consumers with slow, failing, concurrent and batch handlers. A job is delivered when a handler has finished
/// it, or when it has reached the dead-letter topic. The group and its topic have the workload's name.
/// </summary>
/// <param name="isGraceful">Whether the hosts are only restarted gracefully, so that no job may repeat.</param>
internal sealed class HostedWorkload(Nodes nodes, string protocol, bool isGraceful, Random random) : Workload($"hosted-{protocol}")
{
    private const int Partitions = 6;
    private const int Keys = 60;
    private const int ShortSessionMs = 3000;

    private readonly List<HostProcess> hosts = [];
    private readonly List<Job> input = [];
    private readonly List<Job> deadLetters = [];
    private readonly List<JournalEntry> journal = [];
    private readonly Random faults = new(random.Next());
    private Task producing = Task.CompletedTask;
    private volatile bool isProducing = true;

    protected override Promise Promise => new() { DeliversOnce = isGraceful };

    /// <summary>A graceful run must not lose a member because the machine is slow.</summary>
    private int SessionTimeoutMs => isGraceful ? 45_000 : ShortSessionMs;

    private string DeadLetterTopic => $"{Name}-dead";

    [Site("single-groups")]
    public static ISite CreateSite(Run run) => new SingleNode(
        run, "offsets.topic.num.partitions=3", "auto.create.topics.enable=false", "group.min.session.timeout.ms=1000",
        "group.consumer.min.session.timeout.ms=1000", "group.consumer.heartbeat.interval.ms=300",
        "group.consumer.min.heartbeat.interval.ms=300");

    /// <param name="faults">"graceful", or "abrupt" to also kill and pause the hosts.</param>
    [Workloads("hosted")]
    public static Workload[] Create(Run run, SingleNode site, string faults) =>
    [
        .. ((string[])["classic", "cooperative", "consumer"])
            .Select(protocol => new HostedWorkload(site.Nodes, protocol, faults == "graceful", new(run.Random.Next()))),
    ];

    /// <summary>Disturbs each host of each group once, and then random hosts for a time.</summary>
    [Event("host-faults")]
    public static async Task InjectAsync(Run run, int minutes = 0)
    {
        var groups = run.Workloads.OfType<HostedWorkload>();
        var clock = Stopwatch.StartNew();
        for (var count = 0; count < 3 || clock.Elapsed.TotalMinutes < minutes; count++)
        {
            await run.Steps.AwaitAsync($"fault {count + 1}", () => Task.WhenAll(groups.Select(group => group.DisturbAsync(count))));
        }
    }

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => [0];

    public override async Task CreateAsync()
    {
        await using var admin = nodes.CreateAdmin();
        await Retry.UntilAsync("the topics exist", async () =>
            (await admin.CreateTopicsAsync([new NewTopic(Name, Partitions), new NewTopic(DeadLetterTopic, 1)]))
                .All(static result => result.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists));
        var session = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, Name)] = [new("consumer.session.timeout.ms", ConfigOperation.Set, $"{SessionTimeoutMs}")],
        };
        await Retry.UntilAsync("the session is set", async () => (await admin.AlterConfigsAsync(session))[0].Error == ErrorCode.None);
        string[] properties =
        [
            $"bootstrap.servers={nodes.Bootstrap}", "auto.offset.reset=earliest", "auto.commit.interval.ms=1000",
            .. protocol == "consumer" ? (string[])["group.protocol=consumer"] :
            [
                $"session.timeout.ms={SessionTimeoutMs}", "heartbeat.interval.ms=300",
                $"partition.assignment.strategy={(protocol == "cooperative" ? "cooperative-sticky" : "range")}",
            ],
        ];
        hosts.AddRange(Enumerable.Range(1, 3)
            .Select(number => new HostProcess(Name, Path.Combine(nodes.Directory, $"{Name}-{number}"), isBatch: number == 3, properties)));
        hosts.ForEach(static host => host.Start());
    }

    public override Task RunAsync(CancellationToken stop)
    {
        producing = Task.Run(() => ProduceAsync(stop), stop);
        var journals = SuperviseAsync("journals", () => Task.Run(ReadJournals, stop), TimeSpan.FromMilliseconds(100), stop);
        return Task.WhenAll(journals, ReadDeadLettersAsync(stop));
    }

    /// <summary>Ends the input and the hosts, so that the journals are final.</summary>
    public override async Task CheckAsync(bool isFinal)
    {
        isProducing = false;
        await producing;
        await using var admin = nodes.CreateAdmin();
        await AwaitAsync("all input is committed", async () =>
            (await admin.ListGroupOffsetsAsync(Name)).Sum(static offset => offset.Offset) == input.Count);
        await Task.WhenAll(hosts.Select(static host => host.StopAsync()));
        ReadJournals();
        var latest = new Dictionary<TopicPartition, OffsetSpec> { [new(DeadLetterTopic, 0)] = OffsetSpec.Latest };
        var end = (await admin.ListOffsetsAsync(latest))[0];
        await Retry.UntilAsync("all dead letters are read", () => deadLetters.Count == end.Offset);

        History.ExpectNone(History.Undelivered, "committed jobs were never handled");
        History.ExpectNone(deadLetters.Where(static job => !job.IsDeadLetter), "good jobs are dead letters");
        var entries = journal.ToLookup(static entry => entry.Job);
        History.ExpectNone(
            PairsOf(input.Where(static job => job.Kind != JobKind.Malformed))
                .Where(pair => entries[pair.Second].Any(entry => !entries[pair.First].Any(before => before.End <= entry.Start))),
            "jobs started before their predecessor had finished");
        History.ExpectNone(
            PairsOf(deadLetters.Distinct()).Where(static pair => pair.First.Number > pair.Second.Number), "dead letters are swapped");
    }

    private static IEnumerable<(Job First, Job Second)> PairsOf(IEnumerable<Job> jobs) =>
        jobs.GroupBy(static job => job.Key).SelectMany(static key => key.Zip(key.Skip(1)));

    private async Task DisturbAsync(int count)
    {
        await AwaitAsync("every host handles records", () => Task.FromResult(hosts.TrueForAll(static host => host.IsWorking)));

        // The delay spreads the faults over the commit interval.
        await Task.Delay(faults.Next(1500));
        var (host, kind) = count < hosts.Count ? (hosts[count], count) : (hosts[faults.Next(hosts.Count)], faults.Next(3));
        switch (isGraceful ? 2 : kind)
        {
            case 0:
                host.Kill();
                host.Start();
                break;
            case 1:
                host.Signal("STOP");
                await Task.Delay(ShortSessionMs + 1000 + faults.Next(2000));
                host.Signal("CONT");
                break;
            default:
                await host.StopAsync();
                await Task.Delay(faults.Next(1000));
                host.Start();
                break;
        }

        await AwaitAsync($"{host.Name} handles records again", () => Task.FromResult(host.IsWorking));
    }

    private async Task AwaitAsync(string what, Func<Task<bool>> condition)
    {
        await Retry.UntilAsync($"{Name}: {what}", async () => hosts.Exists(static host => host.HasCrashed) || await condition());
        if (hosts.Find(static host => host.HasCrashed) is { } crashed)
        {
            throw new AnomalyException($"{crashed.Name} has exited by itself");
        }
    }

    private async Task ProduceAsync(CancellationToken stop)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = nodes.Bootstrap });
        while (isProducing)
        {
            var first = input.Count;
            input.AddRange(Enumerable.Range(first, 10).Select(number => new Job(random.Next(Keys), number, random.Next(100) switch
            {
                < 2 => JobKind.Slow,
                < 6 => JobKind.Flaky,
                < 8 => JobKind.Poison,
                < 9 => JobKind.Malformed,
                _ => JobKind.Quick,
            })));
            await Task.WhenAll(input[first..].Select(async job =>
            {
                var id = History.Send(lane: 0, $"{job}");
                await producer.ProduceAsync(new ProducerRecord(Name, $"{job.Key}", id), stop);
                History.Acknowledge(id);
            }));
            await Task.Delay(60, stop);
        }
    }

    private void ReadJournals()
    {
        lock (journal)
        {
            List<JournalEntry> entries = [.. hosts.SelectMany(static host => host.ReadJournal())];
            journal.AddRange(entries);
            foreach (var entry in entries.Where(static entry => !entry.Job.IsDeadLetter))
            {
                History.Deliver($"{entry.Job}");
            }
        }
    }

    private async Task ReadDeadLettersAsync(CancellationToken stop)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = nodes.Bootstrap });
        consumer.Assign([KeyValuePair.Create(new TopicPartition(DeadLetterTopic, 0), 0L)]);
        await SuperviseAsync("dead letters", async () =>
        {
            while (true)
            {
                var id = (await consumer.ConsumeAsync(stop)).ValueText!;
                History.Deliver(id);
                deadLetters.Add(Job.Parse(id));
            }
        }, TimeSpan.FromSeconds(1), stop);
    }
}
