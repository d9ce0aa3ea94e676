using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Two data centres lose their connection. The standby takes over, the primary mirrors it, and then they switch back. The drill writes its
/// own records, because it must know exactly which of them the commands report as lost.
/// </summary>
internal sealed class FailoverDrill(Run run, LinkedClusters clusters)
{
    private const int RecordsPerWrite = 60;

    private readonly LinkEnd primary = clusters.Primary;
    private readonly LinkEnd standby = clusters.Standby;

    /// <summary>The committed records that must survive.</summary>
    private readonly List<Record> expected = [];

    private long[] switchOffsets = [];

    /// <summary>The number of producers whose batches must survive.</summary>
    private int producers;

    [Event("fail-over-and-back")]
    public static async Task RunAsync(Run run, LinkedClusters clusters)
    {
        var drill = new FailoverDrill(run, clusters);
        await run.Steps.AwaitAsync("mirror across a cut", drill.MirrorAcrossCutAsync);
        await run.Steps.AwaitAsync("fail over", drill.FailOverAsync);
        await run.Steps.AwaitAsync("reverse the link while a node is down", drill.ReverseAsync);
        await run.Steps.AwaitAsync("switch back", drill.SwitchBackAsync);
    }

    private static long[] Column(JsonNode result, string name) =>
        [.. result["partitions"]!.AsArray().OrderBy(static row => (int)row!["partition"]!).Select(row => (long?)row![name] ?? -1)];

    private static IEnumerable<string> Compare<T>(IReadOnlyList<T> wanted, IReadOnlyList<T> actual)
    {
        var same = wanted.Zip(actual).TakeWhile(static pair => Equals(pair.First, pair.Second)).Count();
        return same < Math.Max(wanted.Count, actual.Count) ? [$"from item {same}, expected {Show(wanted)}, found {Show(actual)}"] : [];

        string Show(IEnumerable<T> items) => $"[{string.Join(", ", items.Skip(same).Take(3))}]";
    }

    private static void RequireEqual<T>(string subject, IReadOnlyList<T> wanted, IReadOnlyList<T> actual)
    {
        if (Compare(wanted, actual).FirstOrDefault() is { } difference)
        {
            throw new AnomalyException($"{subject}: {difference}");
        }
    }

    private static KafkaProducer CreateProducer(LinkEnd cluster, bool isTransactional = false) => new(new ProducerOptions
    {
        BootstrapServers = cluster.Nodes.Bootstrap,
        TransactionalId = isTransactional ? Guid.NewGuid().ToString() : null,
        TransactionTimeoutMs = 600_000,
    });

    private static Task<Record[]> WriteAsync(KafkaProducer producer) =>
        Task.WhenAll(Enumerable.Range(0, RecordsPerWrite).Select(number => WriteAsync(producer, number)));

    private static async Task<Record> WriteAsync(KafkaProducer producer, int number)
    {
        var (key, partition) = (Guid.NewGuid().ToString(), number % LinkEnd.Partitions.Length);
        var stored = await producer.ProduceAsync(new ProducerRecord(LinkEnd.Topic, key, key) { Partition = partition });
        return new(partition, stored.Offset, key);
    }

    private async Task MirrorAcrossCutAsync()
    {
        await clusters.LinkAsync(() => WriteMixAsync(primary));
        await clusters.AwaitIdenticalAsync();
        clusters.Outage.Start();
        await WriteMixAsync(primary);
        clusters.Outage.Heal();
        await clusters.AwaitIdenticalAsync();
    }

    /// <summary>Fails over during a transaction, while the primary keeps accepting writes.</summary>
    private async Task FailOverAsync()
    {
        var groupOffsets = await primary.CommitEndOffsetsAsync();
        await AwaitGroupOffsetsAsync(standby, groupOffsets);
        await using var interrupted = CreateProducer(primary, isTransactional: true);
        await interrupted.InitTransactionsAsync();
        interrupted.BeginTransaction();
        await WriteAsync(interrupted);
        producers++;
        await clusters.AwaitIdenticalAsync();
        RequireEqual("the standby's stable offsets", groupOffsets, standby.EndOffsets(readCommitted: true));
        switchOffsets = standby.EndOffsets();

        clusters.Outage.Start();
        await interrupted.CommitTransactionAsync();
        await using var unmirrored = CreateProducer(primary);
        await WriteAsync(unmirrored);
        await AwaitMarkersAsync(primary);
        await primary.CommitEndOffsetsAsync();

        RequireEqual("open transactions", [1, 1, 1], Column(standby.Links("--failover", "--dry-run"), "openTransactions"));
        RequireEqual("switch offsets", switchOffsets, Column(standby.Links("--failover", "--yes"), "switchOffset"));
        RequireEqual("the group's offsets after the failover", groupOffsets, standby.GroupOffsets());
        await WriteMixAsync(standby);
        await RequireExpectedRecordsAsync(standby);
    }

    private async Task ReverseAsync()
    {
        var groupOffsets = standby.GroupOffsets();
        var ends = primary.EndOffsets();
        long[] divergent = [.. ends.Zip(switchOffsets, static (end, switchOffset) => end - switchOffset)];
        clusters.Outage.Heal();
        var preview = primary.Links("--reverse", "--source", standby.Nodes.Bootstrap, "--dry-run");
        RequireEqual("offsets to discard", divergent, Column(preview, "lostRecords"));
        RequireEqual("end offsets after the dry run", ends, primary.EndOffsets());

        var offline = 1 + run.Random.Next(clusters.Nodes.Count);
        clusters.Send(Signal.Kill, offline);
        try
        {
            primary.Links("--reverse", "--source", standby.Nodes.Bootstrap, "--yes");
            await WriteMixAsync(standby);
        }
        finally
        {
            clusters.Nodes.Restart(offline);
        }

        await clusters.AwaitHealthyAsync([.. clusters.Nodes.Ids]);
        await clusters.AwaitIdenticalAsync();
        await RequireExpectedRecordsAsync(primary);

        // The primary's group had read discarded records, so its offsets must move back.
        await AwaitGroupOffsetsAsync(primary, groupOffsets);
    }

    /// <summary>Reverses a healthy link under load, which must lose no acknowledged record.</summary>
    private async Task SwitchBackAsync()
    {
        await using var producer = CreateProducer(standby);
        expected.AddRange(await WriteAsync(producer));
        producers++;
        var writing = WriteUntilRejectedAsync(producer);
        var groupOffsets = await standby.CommitEndOffsetsAsync();
        standby.Links("--reverse", "--source", primary.Nodes.Bootstrap, "--yes");
        await writing.WaitAsync(run.Timeout);
        RequireEqual("the group's offsets after the switch back", groupOffsets, primary.GroupOffsets());

        await WriteMixAsync(primary);
        await clusters.AwaitIdenticalAsync();
        await RequireExpectedRecordsAsync(primary);
        await RequireExpectedRecordsAsync(standby);
        standby.Links("--verify");
        var ids = primary.ReadReplicas().SelectMany(static replica => replica.Batches, static (_, batch) => batch.ProducerId).ToHashSet();
        if (ids.Count < producers)
        {
            throw new AnomalyException($"{producers} producers share the ids {string.Join(", ", ids)}");
        }
    }

    /// <summary>The rejection must name the link.</summary>
    private async Task WriteUntilRejectedAsync(KafkaProducer producer)
    {
        try
        {
            while (true)
            {
                expected.Add(await WriteAsync(producer, expected.Count));
                await Task.Delay(TimeSpan.FromMilliseconds(5));
            }
        }
        catch (KafkaException error) when (error.Message.Contains(LinkEnd.Link, StringComparison.Ordinal))
        {
            // The cluster has become the mirror.
        }
    }

    /// <summary>Writes idempotent, aborted and committed records with new producers.</summary>
    private async Task WriteMixAsync(LinkEnd cluster)
    {
        await using var idempotent = CreateProducer(cluster);
        await using var transactional = CreateProducer(cluster, isTransactional: true);
        producers += 2;
        await transactional.InitTransactionsAsync();
        transactional.BeginTransaction();
        await WriteAsync(transactional);
        expected.AddRange(await WriteAsync(idempotent));
        await transactional.AbortTransactionAsync();
        transactional.BeginTransaction();
        expected.AddRange(await WriteAsync(transactional));
        await transactional.CommitTransactionAsync();
        await AwaitMarkersAsync(cluster);
    }

    private Task AwaitGroupOffsetsAsync(LinkEnd cluster, long[] offsets) =>
        Steps.RequireAsync("the group's offsets are mirrored", () => Compare(offsets, cluster.GroupOffsets()), run.Timeout);

    private Task AwaitMarkersAsync(LinkEnd cluster) =>
        Steps.RequireAsync("no transaction is open", () => Compare(cluster.EndOffsets(), cluster.EndOffsets(true)), run.Timeout);

    private async Task RequireExpectedRecordsAsync(LinkEnd cluster)
    {
        await AwaitMarkersAsync(cluster);
        var records = await ServiceClient.ConsumeAllAsync(cluster.Nodes.Bootstrap, LinkEnd.Topic, default).WaitAsync(run.Timeout);
        var actual = records.Select(static record => new Record(record.Partition.Partition, record.Offset, record.KeyText!));
        RequireEqual($"the committed records of {cluster.Nodes.Bootstrap}", Sort(expected), Sort(actual));

        static Record[] Sort(IEnumerable<Record> records) => [.. records.OrderBy(static record => (record.Partition, record.Offset))];
    }

    private readonly record struct Record(int Partition, long Offset, string Key);
}
