using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A tiered topic with about 1 MB/s of records. The audit also checks a backup and the bucket's objects. It then kills
/// the cluster, and restores the topic on an empty node.
/// </summary>
internal sealed class ObjectStoreWorkload(Run run, TieredCluster cluster) : TieringWorkload(cluster, segmentBytes: 1 << 20)
{
    public const string Topic = "tiering";

    public static readonly OffsetSpec LatestTiered = new(-5);

    private const int ValueBytes = 4_000;

    private readonly TieredCluster tiered = cluster;

    [Workloads("object-store")]
    public static Workload[] Create(Run run, TieredCluster cluster) =>
        [new ObjectStoreWorkload(run, cluster) { Pace = TimeSpan.FromMilliseconds(100) }];

    /// <summary>Reads the whole topic, which must have the messages that are acknowledged now, and no gap.</summary>
    public async Task CheckLogAsync()
    {
        var owed = History.Acknowledged;
        var records = await Cluster.Client.ConsumeAsync(Name, OnAudited);
        History.ExpectNone(owed.Except(records.Select(IdOf)), "messages are missing from a read of the whole topic");
        var misplaced = records.GroupBy(static record => record.Partition).SelectMany(static log => log.Index())
            .Where(static one => one.Index != one.Item.Offset);
        History.ExpectNone(misplaced.Select(one => IdOf(one.Item)), "records follow a gap or a repeat");
    }

    public async Task AwaitGrowthAsync(OffsetSpec spec)
    {
        var before = await OffsetsOfAsync(Cluster.Nodes, spec);
        await Retry.UntilAsync($"the offsets at {spec.Timestamp} grow", async () =>
            (await OffsetsOfAsync(Cluster.Nodes, spec)).Zip(before).All(static offset => offset.First > offset.Second));
    }

    public override async Task<List<string>> FindLostStateAsync()
    {
        await StopSendersAsync();
        await Retry.UntilAsync("the uploads end", async () => await MetricAsync("remotecopylagsegments") == 0);
        await CheckLogAsync();
        History.ExpectNone((await OffsetsOfAsync(Cluster.Nodes, new(1))).Except([0]), "lookups of the first timestamp are wrong");

        var backup = new DirectoryInfo(Path.Combine(run.Work, "backup"));
        Cluster.Client.Run(run.Program, "backup", "--topic", Name, "--dir", backup.FullName);
        var bytes = backup.EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);
        History.Expect(bytes > (long)History.Acknowledged.Count * ValueBytes, $"the backup has only {bytes} bytes");

        await Retry.UntilAsync("the bucket has no orphan", HasNoOrphanAsync);
        History.Expect(!(bool)tiered.CallStore("has-uploads")!, "the bucket has unfinished uploads");
        await RestoreAsync();
        return [];
    }

    /// <summary>Returns a record's key, or its changed value, which the checker reports as invented.</summary>
    protected override string IdOf(ConsumeResult record) =>
        record.ValueText == ValueOf(record.KeyText!) ? record.KeyText! : record.ValueText!;

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var producer = CreateProducer();
        await SendBatchesAsync(node, 10, ids => Task.WhenAll(ids.Select(id => producer.ProduceAsync(LargeRecordOf(node - 1, id)))), stop);
    }

    private static string ValueOf(string id) => string.Concat(Enumerable.Repeat(id, (ValueBytes / id.Length) + 1));

    private static ProducerRecord LargeRecordOf(int partition, string id) => new(Topic, id, ValueOf(id)) { Partition = partition };

    private async Task<List<long>> OffsetsOfAsync(Nodes nodes, OffsetSpec spec)
    {
        await using var admin = nodes.CreateAdmin();
        var offsets = await admin.ListOffsetsAsync(Cluster.Nodes.Ids.ToDictionary(id => new TopicPartition(Name, id - 1), _ => spec));
        return [.. offsets.OrderBy(static one => one.Partition.Partition).Select(static one => one.Offset)];
    }

    /// <summary>Returns the topic's sum over all nodes.</summary>
    private async Task<double> MetricAsync(string name)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var pages = await Task.WhenAll(
            Cluster.Nodes.Ids.Select(id => http.GetStringAsync($"http://{Cluster.Nodes.HostOf(id)}:{TieredCluster.MetricsPort}/metrics")));
        return Regex.Matches(string.Concat(pages), $$"""^\w+_{{name}}\w*\{.*topic="{{Name}}".*\} (\S+)""", RegexOptions.Multiline)
            .Sum(static match => double.Parse(match.Groups[1].Value));
    }

    private async Task<bool> HasNoOrphanAsync()
    {
        var suffixes = tiered.ListObjects().ToLookup(Path.GetExtension);
        var segments = await MetricAsync("remotelogmetadatacount");
        return segments > 0 && suffixes[".log"].Count() == segments && suffixes[".manifest"].Count() == segments
            && await MetricAsync("remotedeletelagsegments") + await MetricAsync("remotecopylagsegments") == 0;
    }

    /// <summary>
    /// The restored topic must have the tiered records and accept new ones. Its deletion must leave the original
    /// objects.
    /// </summary>
    private async Task RestoreAsync()
    {
        var ends = (await OffsetsOfAsync(Cluster.Nodes, LatestTiered)).ConvertAll(static last => last + 1);
        var expected = (await Cluster.Client.ConsumeAsync(Name, OnAudited)).Where(one => one.Offset < ends[one.Partition.Partition])
            .Select(one => (one.Partition.Partition, one.Offset, IdOf(one))).ToList();
        Cluster.Nodes.Kill();
        var objects = tiered.ListObjects();

        var node = new Nodes(Path.Combine(run.Work, "restored"), 1, 9092) { Host = BridgeNetwork.ClientAddress };
        await node.StartAsync(run.Program, tiered.Settings);
        using var client = new ServiceClient(node);
        client.Run(run.Program, "topics", "--restore", "--topic", Name, "--replication-factor", "1");
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = node.Bootstrap });
        foreach (var (partition, end) in ends.Index())
        {
            await producer.ProduceAsync(LargeRecordOf(partition, "new"));
            expected.Add((partition, end, "new"));
        }

        var found = (await client.ConsumeAsync(Name, OnAudited)).ConvertAll(one => (one.Partition.Partition, one.Offset, IdOf(one)));
        History.Expect(found.Order().SequenceEqual(expected.Order()), $"the restored topic differs, with {found.Count} records");
        client.Run(run.Program, "topics", "--delete", "--purge", "--topic", Name);
        await Retry.UntilAsync("only the original objects remain", () =>
        {
            var remaining = tiered.ListObjects();
            History.ExpectNone(objects.Except(remaining), "original objects were deleted");
            return !remaining.Except(objects).Any();
        });
    }
}
