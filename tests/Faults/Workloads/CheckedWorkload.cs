using ActorBroker.Client;
using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Clients that record all that they do and see for the checker of transactions or of share groups. The workload's history has only their
/// progress and the checker's findings. Each check ends a round, and the next round has new topics, so that a long run fits into memory.
/// </summary>
/// <param name="createLoad">Creates the load of a round. The rounds are counted from 1.</param>
internal sealed class CheckedWorkload(Run run, string name, int lanes, Func<Workload, int, Random, CheckedLoad> createLoad) : Workload(name)
{
    private readonly Random random = new(run.Random.Next());
    private CheckedLoad? load;
    private int round;

    public override string? Summary => $"round {round}: {load?.Summary}";

    protected override Promise Promise => new() { HasReceivers = false };

    [Workloads("transaction-checker")]
    public static Workload[] Transactions(Run run, ProcessCluster cluster, string pace = "full")
    {
        var isLight = pace == "light";
        return [new CheckedWorkload(run, "transaction-checker", LoadContext.WritersOf(isLight), (workload, round, random) =>
            new TransactionLoad(new(workload, cluster, new(round), isLight), random))];
    }

    /// <summary>Needs the site <c>coordinators</c>, for its delivery limit and its short locks.</summary>
    [Workloads("share-checker")]
    public static Workload[] Shares(Run run, BrokerCluster cluster) =>
    [
        new CheckedWorkload(run, "share-checker", ShareLoad.Lanes, (workload, round, random) =>
            new ShareLoad(new(workload, cluster, new([$"one-{round}", $"two-{round}"], partitions: 3)), random)),
    ];

    /// <summary>Commits a copy of the first record of the first round, which the transaction checker must find.</summary>
    [Event("plant-transaction")]
    public static async Task PlantAsync(ProcessCluster cluster)
    {
        await using var producer = new KafkaProducer(
            ProducerOptions.FromProperties([.. cluster.ClientProperties, new("transactional.id", "planted")]));
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord(new TransactionTopics(1).Left, "0"u8.ToArray(), new WriteId(0, 0).ToValue(), 0));
        await producer.CommitTransactionAsync();
    }

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => Enumerable.Range(1, lanes);

    public override Task CreateAsync()
    {
        load = createLoad(this, ++round, random);
        return load.CreateAsync();
    }

    public override Task RunAsync(CancellationToken stop)
    {
        load!.Start();
        return Task.CompletedTask;
    }

    public override async Task CheckAsync(bool isFinal)
    {
        if (load!.HasEnded)
        {
            return;
        }

        await load.CheckAsync(Fail, Path.Combine(run.Logs, $"{Name}.json"), run.Timeout);
        if (!isFinal && !HasFailed)
        {
            await load.DeleteTopicsAsync();
            await CreateAsync();
            load.Start();
        }
    }
}
