using System.Text.Json.Nodes;
using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Mirroring;

/// <summary>Two data centres lose their connection. The standby takes over, the primary mirrors it, and then they switch back.</summary>
internal sealed class MirroringScenario(Network network, Site primary, Site standby)
{
    public static readonly Scenario Scenario =
        new("mirroring", "failover and reverse lose only what they report, and leave identical logs", true, Run, NeedsCuts: true);

    private const int Nodes = 3;

    private static readonly string[] Settings =
    [
        "replica.lag.time.max.ms=4000", "cluster.flapping.limit=0", "offsets.topic.num.partitions=3",
        "transaction.state.log.num.partitions=3",
    ];

    /// <summary>The committed records that must survive.</summary>
    private readonly List<SiteRecord> expected = [];

    /// <summary>The number of producers whose batches must survive.</summary>
    private int producers;

    private static string Run(Stage stage)
    {
        var network = stage.Keep(new Namespaces(2 * Nodes, withHost: true));
        var scenario = new MirroringScenario(network, StartSite(stage, network), StartSite(stage, new SiteNetwork(network, Nodes)));
        scenario.MirrorAcrossCut();
        var switchOffsets = scenario.FailOver();
        var discarded = scenario.Reverse(switchOffsets, offlineNode: 1 + stage.Random.Next(Nodes));
        scenario.SwitchBack();
        return $"{scenario.expected.Count} records of {scenario.producers} producers on six nodes, {discarded} offsets discarded";
    }

    private static Site StartSite(Stage stage, Network network)
    {
        var cluster = stage.Keep(new BrokerCluster(network, Settings));
        stage.OnFailure += () =>
        {
            cluster.KeepFolder = true;
            Console.WriteLine($"    the logs of {cluster.Bootstrap} are in {cluster.Folder}");
        };
        cluster.Start();
        return stage.Keep(new Site(cluster));
    }

    private static long[] Column(JsonNode result, string name) =>
        [.. result["partitions"]!.AsArray().OrderBy(static row => (int)row!["partition"]!).Select(row => (long?)row![name] ?? -1)];

    private static void RequireEqual<T>(string subject, IReadOnlyList<T> wanted, IReadOnlyList<T> actual)
    {
        var same = wanted.Zip(actual).TakeWhile(static pair => Equals(pair.First, pair.Second)).Count();
        if (same < Math.Max(wanted.Count, actual.Count))
        {
            throw new FaultException($"{subject}, from item {same}: expected [{Excerpt(wanted)}], found [{Excerpt(actual)}]");
        }

        string Excerpt(IEnumerable<T> items) => string.Join(", ", items.Skip(same).Take(3));
    }

    /// <summary>Repeats a check until it passes.</summary>
    private static void Await(string condition, Action check)
    {
        var failure = "";
        Patience.Await(condition, BrokerCluster.Patient, () =>
        {
            try
            {
                check();
                return true;
            }
            catch (Exception error) when (error is FaultException or IOException)
            {
                failure = error.Message;
                Patience.Linger(TimeSpan.FromMilliseconds(100));
                return false;
            }
        }, () => failure);
    }

    private static void AwaitGroupOffsets(Site site, long[] offsets) =>
        Await("the group's offsets are mirrored", () => RequireEqual(site.Cluster.Bootstrap, offsets, site.GroupOffsets()));

    private static void AwaitMarkers(Site site) =>
        Await("no transaction is open", () => RequireEqual("stable offsets", site.EndOffsets(), site.EndOffsets(readCommitted: true)));

    private void MirrorAcrossCut()
    {
        primary.Cluster.CreateTopics([Site.Topic], Site.Partitions.Length, new Dictionary<string, string>());
        Write(primary);
        standby.Links("--create", "--source", primary.Cluster.Bootstrap, "--topics", Site.Topic);
        AwaitIdentical("the link's creation");
        Cut();
        Write(primary);
        network.Heal();
        AwaitIdentical("a short cut");
    }

    /// <summary>Fails over while the primary keeps accepting writes, and returns the switch offsets.</summary>
    private long[] FailOver()
    {
        var groupOffsets = primary.CommitEndOffsets();
        AwaitGroupOffsets(standby, groupOffsets);
        using var interrupted = new SiteProducer(primary, transactional: true);
        interrupted.BeginTransaction();
        producers++;
        AwaitIdentical("an open transaction");
        RequireEqual("the standby's stable offsets", groupOffsets, standby.EndOffsets(readCommitted: true));
        var switchOffsets = standby.EndOffsets();

        Cut();
        interrupted.EndTransaction(commit: true);
        using var unmirrored = new SiteProducer(primary);
        unmirrored.Write();
        AwaitMarkers(primary);
        primary.CommitEndOffsets();

        RequireEqual("open transactions", [1, 1, 1], Column(standby.Links("--failover", "--dry-run"), "openTransactions"));
        RequireEqual("switch offsets", switchOffsets, Column(standby.Links("--failover", "--yes"), "switchOffset"));
        RequireEqual("the group's offsets after the failover", groupOffsets, standby.GroupOffsets());
        Write(standby);
        RequireExpectedRecords(standby, "the failover");
        return switchOffsets;
    }

    /// <summary>Makes the primary a mirror while one of its nodes is down, and returns the number of discarded offsets.</summary>
    private long Reverse(long[] switchOffsets, int offlineNode)
    {
        var groupOffsets = standby.GroupOffsets();
        var ends = primary.EndOffsets();
        long[] divergent = [.. ends.Zip(switchOffsets, static (end, switchOffset) => end - switchOffset)];
        network.Heal();
        var preview = primary.Links("--reverse", "--source", standby.Cluster.Bootstrap, "--dry-run");
        RequireEqual("offsets to discard", divergent, Column(preview, "lostRecords"));
        RequireEqual("end offsets after the dry run", ends, primary.EndOffsets());

        primary.Cluster[offlineNode].Kill();
        primary.Links("--reverse", "--source", standby.Cluster.Bootstrap, "--yes");
        Write(standby);
        primary.Cluster[offlineNode].Start();
        AwaitIdentical("the reversal");
        RequireExpectedRecords(primary, "the reversal");

        // The primary's group had read discarded records, so its offsets must move back.
        AwaitGroupOffsets(primary, groupOffsets);
        return divergent.Sum();
    }

    /// <summary>Reverses a healthy link under load, which must lose no acknowledged record.</summary>
    private void SwitchBack()
    {
        using var deadline = new CancellationTokenSource(BrokerCluster.Patient);
        using var producer = new SiteProducer(standby);
        expected.AddRange(producer.Write());
        producers++;
        var writing = producer.WriteUntilRejectedAsync(deadline.Token);
        var groupOffsets = standby.CommitEndOffsets();
        standby.Links("--reverse", "--source", primary.Cluster.Bootstrap, "--yes");
        expected.AddRange(writing.Result);
        RequireEqual("the group's offsets after the switch back", groupOffsets, primary.GroupOffsets());

        Write(primary);
        AwaitIdentical("the switch back");
        RequireExpectedRecords(primary, "the switch back");
        RequireExpectedRecords(standby, "the switch back");
        standby.Links("--verify");
        var ids = primary.ReadReplicas().First().Select(static batch => batch.ProducerId).ToHashSet();
        if (ids.Count < producers)
        {
            throw new FaultException($"{producers} producers share the ids {string.Join(", ", ids)}");
        }
    }

    private void Cut() => network.Split([.. Enumerable.Range(1, Nodes)], [.. Enumerable.Range(Nodes + 1, Nodes)]);

    /// <summary>Writes idempotent, aborted and committed records with new producers.</summary>
    private void Write(Site site)
    {
        using var idempotent = new SiteProducer(site);
        using var transactional = new SiteProducer(site, transactional: true);
        producers += 2;
        transactional.BeginTransaction();
        expected.AddRange(idempotent.Write());
        transactional.EndTransaction(commit: false);
        expected.AddRange(transactional.BeginTransaction());
        transactional.EndTransaction(commit: true);
        AwaitMarkers(site);
    }

    private void AwaitIdentical(string step) => Await($"all replicas are identical after {step}", () =>
    {
        var nodes = primary.ReadReplicas().Concat(standby.ReadReplicas()).ToList();
        foreach (var (index, batches) in nodes.Index())
        {
            RequireEqual($"batches of {network.AddressOf(index + 1)}", nodes[0], batches);
        }
    });

    private void RequireExpectedRecords(Site site, string step)
    {
        RequireEqual($"committed records of {site.Cluster.Bootstrap} after {step}", Sort(expected), Sort(site.ReadCommittedAsync().Result));

        static SiteRecord[] Sort(List<SiteRecord> records) => [.. records.OrderBy(static record => (record.Partition, record.Offset))];
    }
}
