using System.Runtime.CompilerServices;
using ActorBroker.Controllers;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Benchmarks;

/// <summary>Measures the recurring metadata operations of one simulated cluster in CPU time, and checks the result of each.</summary>
internal sealed class ScaleScenarios(ActorSystem system, LogManager logs)
{
    private const int ReplicasPerBroker = 5_000;
    private const int Rounds = 3;
    private const double MiB = 1 << 20;

    private static readonly NodeId Lost = new(1);

    private readonly List<(string Name, double Value)> results = [];

    public List<(string Name, double Value)> Run(int brokers, int partitionsPerTopic)
    {
        var healthy = Create(brokers, partitionsPerTopic);
        MeasureIdle(healthy);
        MeasureReturn(MeasureLoss(healthy));
        MeasureShutdown(healthy);
        MeasureSickDisk(healthy);
        MeasureRecovery(healthy);
        MeasureOutage(healthy);
        MeasureMetadataResponse(healthy.Image);
        return results;
    }

    private static double CpuMs(Action work)
    {
        var start = Environment.CpuUsage.TotalTime;
        work();
        return (Environment.CpuUsage.TotalTime - start).TotalMilliseconds;
    }

    private static void Check(bool holds, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        if (!holds)
        {
            throw new InvalidOperationException($"Check failed: {condition}");
        }
    }

    private static bool IsLedWithout(ScaleCluster cluster, Func<NodeId, bool> isGone) =>
        cluster.Partitions.All(partition => partition.Isr.Contains(partition.Leader) && !partition.Isr.Any(isGone));

    private static byte[] SnapshotOf(ClusterImage image) => MetadataSnapshot.Encode(image, PositionOf(image), voters: null, nowMs: 0);

    private static JournalPosition PositionOf(ClusterImage image) => new(new Offset(image.Version), ScaleCluster.Epoch);

    private void Report(string name, double value) => results.Add((name, value));

    private void ReportMedian(string name, Func<double> once, int rounds = Rounds) =>
        Report($"{name}, ms", Enumerable.Range(0, rounds).Select(_ => once()).Order().ElementAt(rounds / 2));

    /// <summary>Runs each round on a fork of the cluster, and returns the last fork.</summary>
    private ScaleCluster Measure(string name, ScaleCluster before, Action<ScaleCluster> work, int rounds = Rounds)
    {
        var after = before;
        ReportMedian(name, () => CpuMs(() => work(after = before.Fork())), rounds);
        return after;
    }

    private ScaleCluster Create(int brokers, int partitionsPerTopic)
    {
        var empty = new ScaleCluster(ClusterImage.Empty);
        for (var id = 1; id <= brokers; id++)
        {
            empty.Start(new NodeId(id));
        }

        var topics = (int)Math.Ceiling((double)brokers * ReplicasPerBroker / ScaleCluster.ReplicationFactor / partitionsPerTopic);
        Report("brokers", brokers);
        Report("topics", topics);
        Report("replicas", topics * partitionsPerTopic * ScaleCluster.ReplicationFactor);
        var topicsPerRequest = ScaleCluster.Options.MaxPartitionsPerRequest / partitionsPerTopic;
        var requests = Enumerable.Range(0, topics).Select(number => ScaleCluster.Topic(number, partitionsPerTopic)).Chunk(topicsPerRequest);
        var cluster = empty.Fork();
        var costs = requests.Select(request => CpuMs(() => cluster.Execute(new CreateTopics([.. request], ValidateOnly: false)))).ToList();
        Check(cluster.Image.PartitionCount == topics * partitionsPerTopic);
        Report("create all topics, ms", costs.Sum());
        Report("  the slowest request, ms", costs.Max());
        Report("  the largest batch, MiB", cluster.Journal.Max(static batch => batch.Length) / MiB);
        var request = new CreateTopics([ScaleCluster.Topic(topics, partitionsPerTopic)], ValidateOnly: false);
        Check(Measure("create one more topic", cluster, fork => fork.Execute(request)).Image.Topics.Count == topics + 1);
        return cluster.Fork();
    }

    private void MeasureIdle(ScaleCluster healthy)
    {
        var serializer = new ControllerMessageSerializer((ExtendedActorSystem)system);
        var heartbeats = healthy.Brokers.Select(id => serializer.ToBinary(healthy.Heartbeat(id))).ToList();
        var sent = 0;
        var idle = Measure("one second of heartbeats and session checks", healthy, cluster =>
        {
            sent = heartbeats.Sum(bytes =>
                serializer.ToBinary(cluster.Execute((BrokerHeartbeat)serializer.FromBinary(bytes, nameof(BrokerHeartbeat)))).Length);
            cluster.Execute(new ExpireSessions());
            cluster.Execute(new ExpireSessions());
        });
        Check(idle.Journal.Count == 0);
        Report("  the responses, MiB", sent / MiB);
        Check(Measure("leader imbalance check", healthy, static cluster => cluster.Execute(new BalanceLeaders())).Journal.Count == 0);
    }

    private ScaleCluster MeasureLoss(ScaleCluster healthy)
    {
        var after = Measure("a broker is lost: choose leaders", healthy, static cluster => cluster.Fence(Lost));
        Check(IsLedWithout(after, static id => id == Lost));
        Report("  the batch, MiB", after.Journal.Single().Length / MiB);
        ReportMedian("  a broker applies it to its image", () => CpuMs(() => ScaleCluster.Replay(healthy.Image, after.Journal)));
        var events = new List<MetadataEvent>();
        var image = ScaleCluster.Replay(healthy.Image, after.Journal, events);
        ReportMedian("  and notifies its replicas", () => MetadataBenchmark.Tell(system, logs, healthy.Image, image, [.. events], out _));
        return after;
    }

    private void MeasureReturn(ScaleCluster degraded)
    {
        var started = Measure("it returns: register and unfence", degraded, static cluster => cluster.Start(Lost));
        var proposals = started.ProposalsFor(Lost);
        var singly = Measure("  ISR changes, one per request", started, cluster => proposals.ForEach(one => cluster.Execute(one)));
        Check(singly.Journal.Count == proposals.Count && singly.Partitions.All(IsInSync));
        ReportMedian("  a broker applies them", () => CpuMs(() => ScaleCluster.Replay(started.Image, singly.Journal)));
        var batches = proposals.GroupBy(static one => one.BrokerId)
            .Select(static leader => leader.First() with { Partitions = [.. leader.SelectMany(static one => one.Partitions)] }).ToList();
        var batched = Measure("  ISR changes, one request per leader", started, cluster => batches.ForEach(one => cluster.Execute(one)));
        Check(batched.Partitions.All(IsInSync));
        var balanced = Measure("  one round of leader rebalancing", batched, static cluster => cluster.Execute(new BalanceLeaders()));
        Check(balanced.Partitions.Count(static partition => partition.Leader == Lost) == ScaleCluster.Options.MaxMovesOfRound);
        var election = new ElectLeaders(ElectionType.Preferred, Partitions: null);
        var elected = Measure("  preferred election of all partitions", batched, cluster => cluster.Execute(election));
        Check(elected.Partitions.All(static partition => partition.Leader == partition.Replicas[0]));

        static bool IsInSync(PartitionImage partition) => partition.Isr.Length == ScaleCluster.ReplicationFactor;
    }

    private void MeasureShutdown(ScaleCluster healthy)
    {
        var after = Measure("controlled shutdown", healthy, static cluster =>
        {
            cluster.Execute(cluster.Heartbeat(Lost) with { WantShutdown = true });
            foreach (var id in cluster.Brokers.Where(static id => id != Lost))
            {
                cluster.Execute(cluster.Heartbeat(id));
            }

            Check(cluster.Execute(cluster.Heartbeat(Lost) with { WantShutdown = true }) is BrokerHeartbeatReply { ShouldShutdown: true });
        });
        Check(IsLedWithout(after, static id => id == Lost));
    }

    private void MeasureSickDisk(ScaleCluster healthy)
    {
        var sick = healthy.Fork();
        var hung = sick.Heartbeat(Lost, syncLatencyMs: 10_000);
        sick.Execute(hung);
        Check(IsLedWithout(sick, static id => id == Lost));
        Check(Measure("each heartbeat of a demoted broker", sick, cluster => cluster.Execute(hung)).Journal.Count == 0);
    }

    /// <summary>The log after the snapshot holds the loss of a rack, which changes every partition.</summary>
    private void MeasureRecovery(ScaleCluster healthy)
    {
        var rack = healthy.Brokers.Where(id => healthy.Image.Brokers[id].Rack == healthy.Image.Brokers[Lost].Rack).ToList();
        var after = Measure("a rack is lost: choose leaders", healthy, cluster => rack.ForEach(cluster.Fence), rounds: 1);
        Check(IsLedWithout(after, rack.Contains));
        byte[] snapshot = [];
        ReportMedian("encode a snapshot", () => CpuMs(() => snapshot = SnapshotOf(healthy.Image)));
        Report("  its size, MiB", snapshot.Length / MiB);

        var heapBefore = GC.GetTotalMemory(forceFullCollection: true);
        var loaded = ClusterImage.Empty;
        var loadMs = CpuMs(() => loaded = MetadataSnapshot.Decode(snapshot, PositionOf(healthy.Image)).Image);
        Report("the image on the heap, MiB", (GC.GetTotalMemory(forceFullCollection: true) - heapBefore) / MiB);
        var successor = healthy;
        var replayMs = CpuMs(() =>
        {
            successor = new ScaleCluster(ScaleCluster.Replay(loaded, after.Journal));
            successor.Execute(new ExpireSessions());
        });
        Check(SnapshotOf(successor.Image).AsSpan().SequenceEqual(SnapshotOf(after.Image)));
        Report("a new controller is ready, ms", loadMs + replayMs);
        Report("  of which loading the snapshot, ms", loadMs);
        Report("  records replayed", after.Image.Version - healthy.Image.Version);
    }

    private void MeasureOutage(ScaleCluster healthy)
    {
        var down = Measure("all sessions expire together", healthy, static cluster =>
        {
            cluster.Now += ScaleCluster.Options.BrokerSessionTimeoutMs;
            cluster.Execute(new ExpireSessions());
        }, rounds: 1);
        Check(down.Partitions.All(static partition => partition.Leader == NodeId.None));
        Report("  the batch, MiB", down.Journal.Single().Length / MiB);
        var up = Measure("  all brokers return", down, static cluster => cluster.Brokers.ToList().ForEach(cluster.Start), rounds: 1);
        Check(up.Partitions.All(static partition =>
            partition.Isr.Contains(partition.Leader) && partition.LeaderRecoveryState == LeaderRecoveryState.Recovered));
    }

    private void MeasureMetadataResponse(ClusterImage image)
    {
        using var broker = new ScaleBroker(image, logs);
        Check(broker.CountLeaders() == image.PartitionCount);
        var bytes = 0;
        ReportMedian("a Metadata response for all topics", () => CpuMs(() => bytes = broker.RequestAllTopics()));
        Report("  its size, MiB", bytes / MiB);
    }
}
