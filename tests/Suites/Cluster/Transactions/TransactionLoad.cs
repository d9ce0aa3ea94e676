using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Histories;

namespace ActorBroker.Faults.Transactions;

/// <summary>Producers with transactions, readers and groups on topics of their own.</summary>
internal sealed class TransactionLoad : JudgedLoad
{
    private const int Writers = 4;
    private readonly LoadContext context;
    private readonly List<TransactionWriter> writers;
    private readonly List<RoamingReader> readers;

    /// <summary>Creates the topics and starts to write and read. Transactional ids and groups are those of the cluster's other loads.</summary>
    public TransactionLoad(BrokerCluster cluster, LoadContext context, Random random)
        : base(cluster, context, random)
    {
        this.context = context;
        writers = [.. Enumerable.Range(1, Writers).Select(number => new TransactionWriter(context, $"writer-{number}", random.Next()))];
        readers = [new(context, "reader", true, random.Next()), new(context, "reader of everything", false, random.Next())];
        writers.ForEach(writer => Write(writer.RunAsync));
        readers.ForEach(reader => Read(reader.RunAsync));
        foreach (var runAsync in new LoadGroups(context, random).Create())
        {
            Read(runAsync);
        }

        AwaitProgress();
    }

    public override string Progress
    {
        get
        {
            var (transactions, reads) = History.Count();
            return $"{transactions} transactions, {reads} records read";
        }
    }

    private History History => context.History;

    public override void AddTo(RunFigures figures)
    {
        foreach (var outcome in Enum.GetValues<Outcome>())
        {
            figures.Add($"transactions {outcome.ToString().ToLowerInvariant()}", History.Transactions.Count(transaction => transaction.Outcome == outcome));
        }

        figures.Add("producers", History.Transactions.Select(static transaction => transaction.Producer).Distinct().Count());
        figures.Add("records written", History.Transactions.Sum(static transaction => transaction.Writes.Count));
        figures.Add("records stored", History.Stored.Sum(static records => records.Count(static record => record.IsVisible(toCommitted: false))));
        figures.Add("records transformed", History.Transactions.Sum(static transaction => transaction.Writes.Count(static write => write.Source is not null)));
        figures.Add("readers", History.Readers.Count);
        figures.Add("records read", History.Count().Reads);
        figures.Add("positions set", History.Readers.Sum(static reader => reader.Readings.Count - reader.Records));
        figures.Add("offsets committed by readers", History.Groups.Sum(static group => group.Commits.Count));
        base.AddTo(figures);
    }

    /// <summary>Producers that have ended no transaction.</summary>
    protected override IEnumerable<string> Idle(long sinceUs) => writers.Where(writer => writer.LastEndUs <= sinceUs).Select(static writer => writer.TransactionalId);

    protected override bool HasEnded()
    {
        Stored.Read();
        var count = Stored.Count;
        if (!Stored.AreDecided || !readers.TrueForAll(HasReadAll) || !History.Groups.TrueForAll(HasCommittedAll))
        {
            return false;
        }

        Stored.Read();
        return Stored.Count == count; // transformers write as long as they read
    }

    protected override IReadOnlyList<Anomaly> Check()
    {
        readers.ForEach(static reader => reader.History.ReadToEnd = true);
        foreach (var group in History.Groups)
        {
            foreach (var (partition, offset) in CommittedOffsets(group))
            {
                group.Final[partition] = offset;
            }
        }

        return HistoryChecker.Check(History);
    }

    protected override void WriteHistory(TextWriter text) => HistoryFile.Write(text, History);

    private bool HasReadAll(RoamingReader reader) => reader.Next.Index().All(next => next.Item >= Stored.EndOf(next.Index, reader.History.ReadsCommitted));

    private bool HasCommittedAll(GroupHistory group)
    {
        var committed = CommittedOffsets(group);
        return LoadGroups.PartitionsOf(group, context.Topics).All(partition => committed.GetValueOrDefault(partition) >= Stored.EndOf(partition, toCommitted: true));
    }

    /// <summary>What a group has committed of the partitions that it reads; 0 where there is nothing.</summary>
    private Dictionary<int, long> CommittedOffsets(GroupHistory group)
    {
        var partitions = LoadGroups.PartitionsOf(group, context.Topics).Select(partition => context.Topics[partition]).ToList();
        return Admin.ListGroupOffsetsAsync(group.Name, partitions, requireStable: true).GetAwaiter().GetResult()
            .ToDictionary(offset => context.Topics.NumberOf(offset.Partition), static offset => Math.Max(0, offset.Offset));
    }
}
