using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Metrics;
using ActorBroker.Storage;

namespace ActorBroker.Node.Metrics;

/// <summary>The metrics of a broker's own disk and clock. A standalone node declares them, but has no series.</summary>
internal static class HealthMetrics
{
    public const string MeterName = "ActorBroker.Health";

    /// <param name="disks">Null on a standalone node.</param>
    public static void Declare(NodeMeters meters, NodeId self, ClusterState cluster, Clocks clocks, DiskMonitor? disks)
    {
        var meter = meters.Create(MeterName);
        var broker = new KeyValuePair<string, object?>("broker", self.ToString());
        var clock = clocks.Policy as ClusterClock;
        Gauge("sync.latency", "s", () => disks!.SyncLatencyMs / 1000.0,
            "Sync latency of the slowest log directory, including a sync that has not returned");
        Flag("disk.slow", () => Assessed()?.Disk == DiskCondition.Slow, "1 while the controller considers the broker's disk slow");
        Flag("disk.hung", () => Assessed()?.Disk == DiskCondition.Hung, "1 while the controller considers the broker's disk hung");
        Flag("demoted", () => Assessed()?.IsDemoted == true, "1 while the broker is demoted because of its disk or links");
        Gauge("clock.offset", "s", () => (clock?.OffsetMs ?? 0) / 1000.0, "The broker's wall clock minus the majority's; 0 if unconfirmed");
        Flag("clock.wrong", () => clock?.Condition == ClockCondition.Wrong,
            "1 while the clock offset exceeds cluster.health.max-clock-offset");
        Flag("retention.suspended", () => !clocks.MayExpire,
            "1 while retention and compaction are suspended because the clock is wrong or unconfirmed");

        BrokerCondition? Assessed() => cluster.Health.FirstOrDefault(health => health.Node == self);

        void Flag(string name, Func<bool> isSet, string description) => Gauge(name, null, () => isSet() ? 1 : 0, description);

        void Gauge(string name, string? unit, Func<double> value, string description) => meter.CreateObservableGauge(
            $"actorbroker.health.{name}", IEnumerable<Measurement<double>> () => disks is null ? [] : [new(value(), broker)], unit,
            $"{description}, by broker");
    }
}
