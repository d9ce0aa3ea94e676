using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Model.Metrics;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Replicating;

namespace ActorBroker.Replicas.Metrics;

/// <summary>What a node's replicas are and do, under the names that Kafka's figures have. All of it is kept by others, and looked up when somebody asks.</summary>
public sealed class ReplicaMetrics
{
    public const string MeterName = "ActorBroker.Replicas";

    private static readonly TimeSpan LookupLifetime = TimeSpan.FromSeconds(1);

    private readonly LocalPartitions partitions;
    private readonly int maxPartitions;
    private readonly Meter meter;
    private IReadOnlyCollection<(Partition Partition, KeyValuePair<string, object?>[] Tags)> listed = [];
    private long listedAt;

    /// <param name="maxPartitions">Most partitions with figures of their own; beyond them there are only sums.</param>
    public ReplicaMetrics(NodeMeters meters, LocalPartitions partitions, ReplicationCounts replication, int maxPartitions)
    {
        this.partitions = partitions;
        this.maxPartitions = maxPartitions;
        meter = meters.Create(MeterName);
        DeclareTraffic();
        DeclareManager();
        DeclarePartitions();
        DeclareReplication(replication);
    }

    private IEnumerable<Partition> Led =>
        partitions.All.Where(static partition => partition.IsLeader && !Model.HiddenTopicName.Matches(partition.Id.Topic));

    private static bool IsUnderReplicated(PartitionImage image) => image.Isr.Length < image.Replicas.Length;

    /// <summary>As for writes, a partition with fewer replicas than <c>min.insync.replicas</c> needs only those that it has.</summary>
    private static int MinIsrOf(Partition partition) =>
        Math.Min(partition.Config.MinInsyncReplicas, partition.Standing.Image.Replicas.Length);

    private static bool IsUnderMinIsr(Partition partition) => partition.Standing.Image.Isr.Length < MinIsrOf(partition);

    private static bool IsAtMinIsr(Partition partition) => partition.Standing.Image.Isr.Length == MinIsrOf(partition);

    private static KeyValuePair<string, object?>[] TagsOf(Partition partition) => [new("topic", partition.Id.Topic), new("partition", partition.Id.Partition)];

    private void DeclareTraffic()
    {
        Topics("kafka.server.brokertopicmetrics.messagesin", TopicCount.MessagesIn, "Records appended");
        Topics("kafka.server.brokertopicmetrics.bytesin", TopicCount.BytesIn, "Bytes appended");
        Topics("kafka.server.brokertopicmetrics.bytesout", TopicCount.BytesOut, "Bytes fetched by clients");
        Topics("kafka.server.brokertopicmetrics.bytesrejected", TopicCount.BytesRejected, "Bytes rejected because a batch was too large");
        Topics("kafka.server.brokertopicmetrics.totalproducerequests", TopicCount.ProduceRequests, "Partitions in produce requests");
        Topics("kafka.server.brokertopicmetrics.failedproducerequests", TopicCount.FailedProduceRequests,
            "Rejected partitions in produce requests");
        Topics("kafka.server.brokertopicmetrics.totalfetchrequests", TopicCount.FetchRequests, "Partitions in fetch requests");
        Topics("kafka.server.brokertopicmetrics.failedfetchrequests", TopicCount.FailedFetchRequests,
            "Rejected partitions in fetch requests");
        Topics("kafka.server.brokertopicmetrics.fetchmessageconversions", TopicCount.FetchConversions,
            "Partition reads down-converted for old clients");
        Topics("kafka.server.brokertopicmetrics.invalidmessagecrcrecords", TopicCount.CorruptRecords,
            "Batches rejected because they were corrupt");
        Topics("kafka.server.brokertopicmetrics.invalidoffsetorsequencerecords", TopicCount.OutOfOrderRecords,
            "Batches rejected because earlier batches are missing");
    }

    /// <summary>One for each topic, and one without a topic for the node, as Kafka has them.</summary>
    private void Topics(string name, TopicCount count, string description) => meter.CreateObservableCounter(
        name,
        () =>
        {
            var (topics, total) = partitions.Traffic.Read(count);
            return topics.Select(static topic => new Measurement<long>(topic.Value, new KeyValuePair<string, object?>("topic", topic.Topic))).Append(new Measurement<long>(total));
        },
        description: $"{description}, by topic and in total");

    private void DeclareManager()
    {
        Gauge("kafka.server.replicamanager.leadercount", () => Led.Count(), "Partitions that the node leads");
        Gauge("kafka.server.replicamanager.partitioncount", () => partitions.Count, "Partitions with a replica on the node");
        Gauge("kafka.server.replicamanager.offlinereplicacount", () => partitions.All.Count(static partition => partition.IsOffline),
            "Replicas that failed and stay offline until the node is restarted");
        Gauge("kafka.server.replicamanager.underreplicatedpartitions",
            () =>
                Led.Count(static partition => IsUnderReplicated(partition.Standing.Image)),
                "Under-replicated partitions that the node leads");
        Gauge("kafka.server.replicamanager.underminisrpartitioncount", () => Led.Count(IsUnderMinIsr),
            "Partitions that the node leads with fewer in-sync replicas than min.insync.replicas; they reject acks=all");
        Gauge("kafka.server.replicamanager.atminisrpartitioncount", () => Led.Count(IsAtMinIsr),
            "Partitions that the node leads with exactly min.insync.replicas in sync");
        Gauge("kafka.server.replicamanager.reassigningpartitions",
            () =>
                Led.Count(static partition => partition.Standing.Image.IsReassigning),
                "Partitions that the node leads and that are being reassigned");
        Gauge("kafka.server.replicamanager.produceridcount",
            () =>
                partitions.All.Sum(static partition => partition.Log?.ProducerCount ?? 0),
                "Idempotent producers that the node tracks, counted once per partition");
    }

    private void DeclarePartitions()
    {
        Partitions("kafka.cluster.partition.underreplicated", true, static partition => IsUnderReplicated(partition.Standing.Image) ? 1 : 0, "1 when not all replicas are in sync");
        Partitions("kafka.cluster.partition.underminisr", true, static partition => IsUnderMinIsr(partition) ? 1 : 0, "1 when fewer replicas are in sync than min.insync.replicas");
        Partitions("kafka.cluster.partition.atminisr", true, static partition => IsAtMinIsr(partition) ? 1 : 0,
            "1 when exactly min.insync.replicas are in sync");
        Partitions("kafka.cluster.partition.insyncreplicascount", true, static partition => partition.Standing.Image.Isr.Length,
            "In-sync replicas");
        Partitions("kafka.cluster.partition.replicascount", true, static partition => partition.Standing.Image.Replicas.Length, "Replicas");
        Partitions(
            "kafka.cluster.partition.laststableoffsetlag", true, static partition => partition.Log?.View is { } view ? view.HighWatermark - view.LastStableOffset : 0,
            "Offsets that open transactions hold back from read_committed consumers");
        Partitions("kafka.log.log.logstartoffset", false, static partition => partition.Log?.View.LogStartOffset.Value ?? 0, "The first offset that can be read");
        Partitions("kafka.log.log.logendoffset", false, static partition => partition.Log?.View.LogEndOffset.Value ?? 0, "The offset of the next record");
        Partitions("kafka.log.log.size", false, static partition => partition.SizeInBytes, "Total segment size in bytes");
        Partitions("kafka.log.log.numlogsegments", false, static partition => partition.Log?.View.SegmentCount ?? 0, "Segments");
        Gauge("actorbroker.partitions.unlisted", () => Math.Max(0, partitions.Count - maxPartitions),
            "Partitions without per-partition metrics because metrics.max-partitions is exceeded");
    }

    private void DeclareReplication(ReplicationCounts counts)
    {
        Counter("kafka.server.replicamanager.isrshrinks", counts.IsrShrinks, "ISR shrinks by the node's leaders");
        Counter("kafka.server.replicamanager.isrexpands", counts.IsrExpands, "ISR expansions by the node's leaders");
        Counter("kafka.server.replicamanager.failedisrupdates", counts.FailedIsrUpdates,
            "ISR changes that the controller rejected or did not respond to");
        Counter("kafka.server.brokertopicmetrics.replicationbytesin", counts.BytesIn, "Bytes that the node's followers received");
        Counter("kafka.server.brokertopicmetrics.replicationbytesout", counts.BytesOut, "Bytes that the node's leaders sent");
        meter.CreateObservableGauge(
            "kafka.server.replicafetchermanager.maxlag", () => new Measurement<long>(MaxLag(), new KeyValuePair<string, object?>("clientId", "Replica")),
            description: "Maximum follower lag, in offsets, across the partitions that the node leads");
        meter.CreateDurations(
            "actorbroker.failover.takeover", "Milliseconds from a leadership notification until the node leads the partition",
            () => [new TaggedDurations(counts.Takeovers)]);
        meter.CreateDurations(
            "actorbroker.failover.told",
            "Milliseconds from the notification that a broker is fenced until the node first reports the new leaders to a client",
            () => [new TaggedDurations(partitions.Failover.UntilTold)]);
        meter.CreateDurations(
            "actorbroker.failover.append",
            "Milliseconds from the notification that a broker is fenced to the first append to a partition that the node took over",
            () => [new TaggedDurations(partitions.Failover.UntilAppended)]);
    }

    /// <summary>The partitions with figures of their own: the same ones each time, and looked up once for all figures.</summary>
    private IReadOnlyCollection<(Partition Partition, KeyValuePair<string, object?>[] Tags)> Listed()
    {
        if (listedAt == 0 || Stopwatch.GetElapsedTime(listedAt) > LookupLifetime)
        {
            var chosen = partitions.Count <= maxPartitions ? partitions.All
                : partitions.All.OrderBy(static partition => partition.Id.Topic, StringComparer.Ordinal).ThenBy(static partition => partition.Id.Partition).Take(maxPartitions);
            listed = [.. chosen.Select(static partition => (partition, TagsOf(partition)))];
            listedAt = Stopwatch.GetTimestamp();
        }

        return listed;
    }

    private long MaxLag()
    {
        var most = 0L;
        foreach (var partition in partitions.All)
        {
            if (partition.Standing is { Log.View: { } view, Followers: { } followers } standing)
            {
                foreach (var node in standing.Image.Replicas)
                {
                    if (node != partition.Self && followers.Of(node) is var end && end != Model.Offset.Unknown)
                    {
                        most = Math.Max(most, view.LogEndOffset - end);
                    }
                }
            }
        }

        return most;
    }

    private void Gauge(string name, Func<long> value, string description) => meter.CreateObservableGauge(name, value, description: description);

    private void Counter(string name, Tally tally, string description) => meter.CreateObservableCounter(name, () => tally.Total, description: description);

    /// <param name="ofLeaders">Whether only the leader of a partition tells.</param>
    private void Partitions(string name, bool ofLeaders, Func<Partition, long> value, string description) => meter.CreateObservableGauge(
        name,
        () => Listed().Where(one => !ofLeaders || one.Partition.IsLeader).Select(one => new Measurement<long>(value(one.Partition), one.Tags)),
        description: $"{description}, by topic and partition{(ofLeaders ? ", from its leader" : "")}");
}
