using System.Collections.Immutable;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.ContinuousBalancing;

/// <summary>The metadata and the current load reports, combined for one round of the balancer.</summary>
internal sealed class BalancerView
{
    private readonly BalancingOptions options;
    private readonly Dictionary<NodeId, ReportLoad> reports;
    private readonly Dictionary<TopicIdPartition, (long Bytes, long Rate)> usage = [];

    /// <summary>The bytes of each broker once its copies are complete, and before any of its replicas is removed.</summary>
    private readonly Dictionary<NodeId, long> assigned = [];

    public BalancerView(ControllerState state, BalancingOptions options, BrokerOutages outages, MonotonicTime now)
    {
        (Image, this.options) = (state.Image, options);
        reports = state.Balancer.Reports.Values
            .Where(one => now - one.At <= MaxReportAgeMs(options)
                && Image.Brokers.GetValueOrDefault(one.Load.Broker)?.Epoch == one.Load.Epoch)
            .ToDictionary(static one => one.Load.Broker, static one => one.Load);
        foreach (var replica in reports.Values.SelectMany(static report => report.Replicas))
        {
            var (bytes, rate) = usage.GetValueOrDefault(replica.Partition);
            usage[replica.Partition] = (Math.Max(bytes, replica.Bytes), rate + replica.BytesPerSecond);
        }

        foreach (var (id, _, partition) in Partitions)
        {
            foreach (var broker in partition.Replicas)
            {
                Reserve(broker, id);
            }

            if (partition.IsReassigning && BalancingLedger.Owns(Image, id, partition))
            {
                OwnMoves.Add((id, partition));
            }
            else
            {
                HasManualMoves |= partition.IsReassigning;
            }
        }

        var ids = Image.Brokers.Keys.Union(assigned.Keys).Order().ToList();
        var lost = outages.FindLost(Image, ids, assigned.Keys, options.DeadBrokerTimeoutMs, now);
        Brokers = [.. ids.Select(id => LoadOf(id, lost.Contains(id), state.Steadiness.IsSteady(id, now) && !state.Health.IsDemoted(id)))];
        Full = [.. Brokers.Where(broker => !Fits(broker, ReportedBytes(new(broker.Id)))).Select(static broker => broker.Id)];
    }

    public ClusterImage Image { get; }

    /// <summary>Gets the brokers that are registered or hold replicas, ordered by id.</summary>
    public List<BrokerLoad> Brokers { get; }

    public List<int> Full { get; }

    public List<(TopicIdPartition Id, PartitionImage Partition)> OwnMoves { get; } = [];

    public bool HasManualMoves { get; }

    private IEnumerable<(TopicIdPartition Id, string Topic, PartitionImage Partition)> Partitions => Image.Topics.Values
        .SelectMany(static topic => topic.Partitions, static (topic, one) => (new TopicIdPartition(topic.Id, one.Index), topic.Name, one));

    public static long MaxReportAgeMs(BalancingOptions options) => Math.Max(30_000, 3L * options.IntervalMs);

    public ClusterLoad ToPlannerInput() => new(Brokers, [.. Partitions.Select(one => LoadOf(one.Id, one.Topic, one.Partition))]);

    /// <summary>Returns the size of one replica, or 0 if its broker has not reported it.</summary>
    public long BytesOf(NodeId broker, TopicIdPartition partition) =>
        reports.GetValueOrDefault(broker)?.Replicas.FirstOrDefault(replica => replica.Partition == partition)?.Bytes ?? 0;

    public bool HasSpace(int broker, TopicIdPartition partition) => Fits(
        Brokers.First(one => one.Id == broker), assigned.GetValueOrDefault(new(broker)) + usage.GetValueOrDefault(partition).Bytes);

    public void Reserve(NodeId broker, TopicIdPartition partition) =>
        assigned[broker] = assigned.GetValueOrDefault(broker) + usage.GetValueOrDefault(partition).Bytes;

    public int CountRacks(IEnumerable<int> brokers) =>
        brokers.DistinctBy(id => (object?)Image.Brokers.GetValueOrDefault(new(id))?.Rack ?? id).Count();

    private bool Fits(BrokerLoad broker, long replicaBytes) =>
        broker.CapacityBytes is not { } capacity || broker.OtherBytes + replicaBytes <= capacity * (options.MaxDiskPercentage / 100.0);

    private long ReportedBytes(NodeId broker) => reports.GetValueOrDefault(broker)?.Replicas.Sum(static replica => replica.Bytes) ?? 0;

    private BrokerLoad LoadOf(NodeId id, bool isLost, bool isSteady)
    {
        var report = reports.GetValueOrDefault(id);
        var availability = Image.Modes.Of(id) switch
        {
            BrokerMode.Maintenance => BrokerAvailability.Maintenance,
            _ when isLost => BrokerAvailability.Lost,
            BrokerMode.Draining => BrokerAvailability.Draining,
            _ => Image.IsActive(id) && isSteady && report is not null ? BrokerAvailability.Active : BrokerAvailability.Offline,
        };
        var broker = new BrokerLoad(id.Value, Image.Brokers.GetValueOrDefault(id)?.Rack, availability);
        return DirectorySpace.Apply(broker, report?.Directories ?? [], ReportedBytes(id));
    }

    private PartitionLoad LoadOf(TopicIdPartition id, string topic, PartitionImage partition)
    {
        var (bytes, rate) = usage.GetValueOrDefault(id);
        ImmutableArray<int> replicas = [.. partition.Replicas.Except(partition.Removing).Select(static broker => broker.Value)];
        return new PartitionLoad(new TopicPartition(topic, partition.Index), replicas, bytes)
        {
            Leader = partition.IsReassigning ? replicas[0] : partition.Leader.Value,
            OutOfSync = replicas.RemoveAll(broker => partition.Isr.Contains(new(broker))),
            BytesPerSecond = rate,

            // Without its leader's report, the partition's size is unknown.
            IsPinned = partition.IsReassigning || !reports.ContainsKey(partition.Leader),
        };
    }
}
