namespace ClientSimulation;

/// <summary>Transactions over two topics that commit, abort, fail or are fenced, and a read_committed consumer.</summary>
internal sealed class TransactionWorkload(SimulatedCluster cluster) : Workload
{
    private readonly TopicHistory[] topics = [new(cluster, "debit"), new(cluster, "credit")];
    private readonly Dice dice = cluster.DiceOf("transactions");
    private readonly TransactionRunner runner = new(cluster, "bank", oversizedRate: 0.04);
    private readonly List<(TransactionOutcome Outcome, List<SentRecord> Records)> transactions = [];

    private TopicReaders Consumer => field ??= new(cluster, topics[0], readCommitted: true);

    public override async Task StartAsync()
    {
        await Task.WhenAll(topics.Select(topic => topic.CreateAsync()));
        await Consumer.AddAsync();
    }

    /// <summary>Runs until three transactions have committed, so a producer that can only abort fails the progress check.</summary>
    public override async Task WorkAsync()
    {
        for (var committed = 0; committed < 3;)
        {
            await cluster.Loop.DelayAsync(dice.Pick(0, 0, 500, 1500));
            List<SentRecord> records = [];
            var outcome = await runner.RunAsync(async producer =>
            {
                records.AddRange(await producer.SendAsync(topics));
                await (dice.Chance(0.05) ? runner.ReplaceAsync() : cluster.Loop.DelayAsync(dice.Pick(0, 0, 10, 500)));
                records.AddRange(dice.Chance(0.5) ? await producer.SendAsync(topics) : []);
                return dice.Chance(0.75);
            });
            transactions.Add((outcome, records));
            if (outcome == TransactionOutcome.Committed)
            {
                committed++;
                records.ForEach(record => record.MayBeMissing = false);
                await cluster.Loop.DelayAsync(1); // Lets the continuations of completed deliveries run.
                var missing = records.Find(record => !record.IsPromised);
                cluster.Report.Check(missing is null, "atomicity", $"a commit succeeded although {missing?.Id} failed or is pending");
            }
        }
    }

    public override IEnumerable<string> Outstanding() => Consumer.Missing(topics[0].Promised);

    public override Task StopAsync() => Task.WhenAll(runner.CloseAsync(), Consumer.StopAsync());

    public override async Task VerifyAsync()
    {
        var logs = await Task.WhenAll(topics.Select(topic => topic.VerifyAsync()));
        Consumer.Verify(logs[0]);
        var visible = logs.SelectMany(log => log).Select(record => record.KeyText).ToHashSet();
        foreach (var (outcome, records) in transactions.Where(transaction => transaction.Records.Count > 0))
        {
            var count = records.Count(record => visible.Contains(record.Id));
            cluster.Report.Check(
                (count == 0 && outcome != TransactionOutcome.Committed)
                    || (count == records.Count && outcome != TransactionOutcome.Aborted),
                "atomicity",
                $"{count} of {records.Count} records are visible of the transaction with {records[0].Id}, outcome {outcome}");
        }
    }
}
