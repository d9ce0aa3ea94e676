using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.ContinuousBalancing;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Controllers;

/// <summary>The metrics of broker modes and continuous balancing. Thread-safe.</summary>
internal sealed class BalancerMetrics
{
    public Tally Started { get; } = new();

    public Tally Cancelled { get; } = new();

    /// <summary>Gets or sets the latest round. Null unless this node is the controller and balancing is on.</summary>
    public BalancerRound? Round { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void Declare(Meter meter, ClusterState cluster)
    {
        meter.CreateObservableCounter(
            "actorbroker.balancing.moves.started", () => Started.Total, description: "Replica and leader moves started automatically");
        meter.CreateObservableCounter(
            "actorbroker.balancing.moves.cancelled", () => Cancelled.Total, description: "Automatic moves that could not complete");
        Gauge("actorbroker.balancing.moves.active", () => BalancingLedger.Moves(cluster.Image).Count(), "Automatic moves in progress");
        Gauge("actorbroker.balancing.moves.pending", () => Round?.Pending ?? 0, "Planned automatic moves that wait to start");
        Gauge("actorbroker.balancing.moves.blocked", () => Round?.Refusals.Count ?? 0, "Partitions that must move but cannot");
        Gauge("actorbroker.balancing.waiting", () => Round?.Restriction is null ? 0 : 1, "1 while balancing postpones optional moves");
        Gauge("actorbroker.balancing.brokers.draining", () => cluster.Image.Modes.Draining.Count, "Brokers being decommissioned");
        Gauge("actorbroker.balancing.brokers.maintenance", () => cluster.Image.Modes.Maintenance.Count, "Brokers in maintenance");

        void Gauge(string name, Func<long> value, string description) => meter.CreateObservableGauge(name, value, description: description);
    }
}
