using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// What a controller remembers of its brokers' disks and clocks, as an immutable value. It is not part of the image: a new
/// controller rebuilds it from the next heartbeats.
/// </summary>
internal sealed class BrokerHealth
{
    private readonly ImmutableSortedDictionary<NodeId, Entry> brokers;

    private BrokerHealth(ImmutableSortedDictionary<NodeId, Entry> brokers) => this.brokers = brokers;

    public static BrokerHealth None { get; } = new(ImmutableSortedDictionary<NodeId, Entry>.Empty);

    public bool IsDemoted(NodeId id) => DiskOf(id) is { IsDemoted: true };

    public DiskHistory? DiskOf(NodeId id) => brokers.GetValueOrDefault(id)?.Disk;

    public BrokerHealth Forget(NodeId id) => new(brokers.Remove(id));

    /// <param name="report">Null for the heartbeat of an earlier release.</param>
    public BrokerHealth With(NodeId id, HealthReport? report, ClusterImage image, ControllerOptions options, MonotonicTime now)
    {
        if (report is null)
        {
            return new(brokers.SetItem(id, new Entry(null, now, new DiskHistory())));
        }

        var disk = DiskOf(id) ?? (report.WasDemoted ? DiskHistory.Demoted(now) : new DiskHistory());
        disk = disk.With(report.SyncLatencyMs, PeerLatencyMs(id, image, options, now), options.Health, options.Flapping, now);
        return new(brokers.SetItem(id, new Entry(report, now, disk)));
    }

    public HealthSummary Summarize(ClusterImage image, ControllerOptions options, MonotonicTime now)
    {
        var current = Current(options, now).ToList();
        var readingsMs = current.Select(broker => broker.Value.Report?.WallClockMs + (now - broker.Value.At)).OfType<long>().ToList();
        var acceptsOne = image.Brokers.Count == 1 || readingsMs.Count < current.Count;
        return new HealthSummary(
            ClockAgreement.Find(readingsMs, options.Health.MaxClockOffsetMs, acceptsOne),
            [.. current.Select(static broker => broker.Value.Describe(broker.Key)).OfType<BrokerCondition>()]);
    }

    /// <summary>Returns the upper median of the other active brokers' latencies, or null unless half of them have reported one.</summary>
    private int? PeerLatencyMs(NodeId id, ClusterImage image, ControllerOptions options, MonotonicTime now)
    {
        var latencies = Current(options, now)
            .Where(broker => broker.Key != id && broker.Value.Report is not null)
            .Where(broker => image.Brokers.GetValueOrDefault(broker.Key) is { IsActive: true })
            .Select(broker => broker.Value.Disk.RecentPeakMs(now))
            .Order()
            .ToList();
        var peers = image.Brokers.Values.Count(broker => broker.Id != id && broker.IsActive);
        return latencies.Count > 0 && latencies.Count * 2 >= peers ? latencies[latencies.Count / 2] : null;
    }

    private IEnumerable<KeyValuePair<NodeId, Entry>> Current(ControllerOptions options, MonotonicTime now) =>
        brokers.Where(broker => now - broker.Value.At < options.BrokerSessionTimeoutMs);

    private sealed record Entry(HealthReport? Report, MonotonicTime At, DiskHistory Disk)
    {
        public BrokerCondition? Describe(NodeId id) => Report is null
            ? null
            : new BrokerCondition(id, Disk.LatencyMs, Disk.Condition, Disk.IsDemoted, Report.ClockOffsetMs, Report.Clock);
    }
}
