namespace ClientSimulation;

/// <summary>A consumer group, or one consumer with assigned partitions, and the history of what it has read.</summary>
internal sealed class TopicReaders(SimulatedCluster cluster, TopicHistory topic, GroupChoice? group = null, bool readCommitted = false)
{
    private readonly Dice dice = cluster.DiceOf($"{topic.Name}/{group?.Id}/readers");
    private readonly Queue<ConsumerApp> members = [];
    private readonly List<(string Member, int Assignment, ConsumeResult Record)> reads = [];
    private readonly Dictionary<string, long> seen = [];
    private readonly HashSet<string> finished = [];
    private bool isStopping;

    private enum Commits
    {
        Automatic,
        Positions,
        Offsets,
    }

    private string Name => $"{topic.Name}-{(group is null ? "consumer" : "member")}";

    public async Task AddAsync()
    {
        var host = cluster.NewHost(Name);
        var commits = group is null || topic.LosesTail
            ? Commits.Automatic
            : dice.Pick(Commits.Automatic, Commits.Automatic, Commits.Positions, Commits.Offsets);
        var consumer = host.Consumer(group, readCommitted, autoCommit: commits == Commits.Automatic);
        var counter = new AssignmentCounter(cluster.Report, host.Name);
        var custody = group is null ? null : new RecordCustody(cluster.Report, host, counter, checksOffsets: !topic.LosesTail);
        if (group is null)
        {
            consumer.Assign(topic.Partitions.ToDictionary(partition => partition, _ => 0L));
        }
        else
        {
            await consumer.SubscribeAsync([topic.Name], custody);
        }

        members.Enqueue(new ConsumerApp(cluster, host, consumer, async record =>
        {
            custody?.Begin(record);
            reads.Add((host.Name, counter.AssignmentsOf(record.Partition), record));
            var isUnique = seen.TryAdd(record.KeyText!, record.Offset) || seen[record.KeyText!] == record.Offset;
            cluster.Report.Check(isUnique || topic.LosesTail, "duplicate", $"{host.Name} reads {record.KeyText} at two offsets");
            await cluster.ProcessAsync(dice, custody is null ? 1000 : 8000);
            if (custody is not null && !isStopping && dice.Chance(0.01))
            {
                custody.Fail();
                await AddAsync();
                throw new HandlerFailure();
            }

            finished.Add(record.KeyText!);
            custody?.Finish(record);
            if (commits != Commits.Automatic && dice.Chance(0.3))
            {
                var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [record.Partition] = new(record.Offset + 1) };
                await custody!.CommitAsync(
                    record, () => commits == Commits.Offsets ? consumer.CommitAsync(offsets) : consumer.CommitAsync());
            }
        }));
    }

    /// <summary>Adds a second member, or closes the older of two.</summary>
    public async Task RebalanceAsync()
    {
        await cluster.Loop.DelayAsync(dice.Next(3000));
        await (members.Count(member => !member.HasFailed) > 1 ? members.Dequeue().StopAsync() : AddAsync());
    }

    public IEnumerable<string> Missing(IEnumerable<string> ids) =>
        ids.Where(id => !finished.Contains(id)).Select(id => $"{Name} does not finish {id}");

    public IEnumerable<string> Deny() =>
        members.Count(member => member.Deny()) > 0 ? [] : [$"{Name} does not report the missing Read permission"];

    public Task StopAsync()
    {
        isStopping = true;
        return Task.WhenAll(members.ToList().Select(member => member.StopAsync()));
    }

    /// <summary>Checks that each member has read a contiguous part of the log during each of its assignments.</summary>
    public void Verify(List<ConsumeResult> log)
    {
        foreach (var run in reads.GroupBy(read => (read.Member, read.Assignment, read.Record.Partition), read => read.Record))
        {
            var expected = new Queue<ConsumeResult>(
                log.Where(entry => entry.Partition == run.Key.Partition && entry.Offset >= run.First().Offset));
            foreach (var record in run)
            {
                cluster.Report.Check(
                    expected.TryDequeue(out var entry) && (entry.Offset, entry.KeyText) == (record.Offset, record.KeyText),
                    "read order",
                    $"{run.Key.Member} read {record.KeyText} at {record.Partition}@{record.Offset}, not {entry?.KeyText ?? "nothing"}");
            }
        }
    }
}
