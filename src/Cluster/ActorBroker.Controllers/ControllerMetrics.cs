using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Controllers;

/// <summary>
/// The figures of a node that may be the controller, under the meter <see cref="MeterName"/>. What the cluster has is told by each such node, as with Kafka; what a controller does, by the one that did it. Any thread.
/// </summary>
public sealed class ControllerMetrics
{
    public const string MeterName = "ActorBroker.Controller";

    private readonly ConcurrentDictionary<(NodeId Broker, bool IsUnsteady), Tally> lost = new();
    private readonly Tally uncleanElections = new();
    private readonly Tally terms = new();

    /// <summary>From the last sign of life of a broker to the decision that it is gone.</summary>
    private readonly Durations silence = new();

    /// <summary>From that decision to the moment at which a majority has it.</summary>
    private readonly Durations commit = new();
    private volatile bool isActive;

    internal BalancerMetrics Balancer { get; } = new();

    /// <summary>Shows the figures.</summary>
    public void Declare(NodeMeters meters, ClusterState cluster)
    {
        var meter = meters.Create(MeterName);
        Balancer.Declare(meter, cluster);
        Gauge("kafka.controller.kafkacontroller.activecontrollercount", () => isActive ? 1 : 0, "1 on the node that is the controller");
        Gauge("kafka.controller.kafkacontroller.globaltopiccount", () => cluster.Image.VisibleTopics.Count(), "Topics in the cluster");
        Gauge("kafka.controller.kafkacontroller.globalpartitioncount", () => Count(static _ => true), "Partitions in the cluster");
        Gauge("kafka.controller.kafkacontroller.offlinepartitionscount", () => Count(static partition => partition.Leader == NodeId.None),
            "Partitions without a leader, which clients cannot read or write");
        Gauge(
            "kafka.controller.kafkacontroller.preferredreplicaimbalancecount", () => Count(static partition => partition.Leader != partition.Replicas[0]),
            "Partitions that are not led by their preferred replica");
        Gauge("kafka.controller.kafkacontroller.activebrokercount",
            () => cluster.Image.Brokers.Values.Count(static broker => !broker.Fenced), "Brokers that are eligible to lead partitions");
        Gauge("kafka.controller.kafkacontroller.fencedbrokercount",
            () =>
                cluster.Image.Brokers.Values.Count(static broker => broker.Fenced),
                "Brokers that are registered but down or still starting");
        Gauge("kafka.controller.kafkacontroller.lastappliedrecordoffset", () => cluster.Image.Version - 1, "The last offset of the metadata journal that the node has applied");
        Gauge("kafka.controller.kafkacontroller.newactivecontrollerscount", () => terms.Total, "Times that the node has become the controller");
        meter.CreateObservableCounter("kafka.controller.controllerstats.uncleanleaderelections", () => uncleanElections.Total, description: "Leaders elected from outside the ISR: records may be lost");
        meter.CreateObservableCounter(
            "actorbroker.controller.brokers.lost",
            () => LostOf(cluster.Image.Brokers.Keys),
            "{broker}",
            "Brokers fenced without requesting it, by broker; unsteady: fenced repeatedly, so leadership is not moved back for a while");
        meter.CreateDurations(
            "actorbroker.failover.silence", "Milliseconds from a lost broker's last heartbeat to the decision to fence it",
            () => [new TaggedDurations(silence)]);
        meter.CreateDurations("actorbroker.failover.commit",
            "Milliseconds from the decision to fence a broker and elect new leaders until a majority of the controllers has stored it",
            () => [new TaggedDurations(commit)]);

        void Gauge(string name, Func<long> value, string description) => meter.CreateObservableGauge(name, value, description: description);

        long Count(Func<PartitionImage, bool> wanted) => cluster.Image.VisibleTopics.Sum(topic => topic.Partitions.Count(wanted));
    }

    /// <summary>Also of brokers that were never lost: a counter that begins with its first event hides it from who looks for changes.</summary>
    private IEnumerable<Measurement<long>> LostOf(IEnumerable<NodeId> brokers)
    {
        foreach (var broker in brokers)
        {
            foreach (var isUnsteady in new[] { false, true })
            {
                yield return new Measurement<long>(lost.GetValueOrDefault((broker, isUnsteady))?.Total ?? 0, new("broker", broker.Value), new KeyValuePair<string, object?>("unsteady", isUnsteady));
            }
        }
    }

    internal void Begin()
    {
        isActive = true;
        terms.Add(1);
    }

    internal void End() => isActive = false;

    internal void BrokerLost(NodeId broker, bool isUnsteady) => lost.GetOrAdd((broker, isUnsteady), static _ => new Tally()).Add(1);

    internal void Silent(long ms) => silence.AddMs(ms);

    internal void Committed(long ms) => commit.AddMs(ms);

    internal void ElectedUncleanly(int partitions) => uncleanElections.Add(partitions);
}
