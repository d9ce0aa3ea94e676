using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>Puts a broker's health into its heartbeats, and applies the controller's responses. Not thread-safe.</summary>
/// <param name="syncLatencyMs">Returns the current sync latency without blocking.</param>
/// <param name="clock">Null if clocks are not compared.</param>
internal sealed class HealthReporter(NodeId self, ClusterState cluster, HealthOptions options, Func<int> syncLatencyMs, ClusterClock? clock)
{
    /// <summary>How often <see cref="IsUrgent"/> is checked between heartbeats.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    private volatile HealthReport last = new(0, null);

    /// <summary>Gets whether the controller should receive a report before the next regular heartbeat. Thread-safe.</summary>
    public bool IsUrgent => options.SlowSyncThresholdMs > 0 && Math.Max(syncLatencyMs(), last.SyncLatencyMs) >= options.SlowSyncThresholdMs;

    /// <summary>
    /// Gets or sets whether the broker must be fenced once, because its coordinators may have started with a wrong time. They
    /// keep the time of their start, and load again after an election.
    /// </summary>
    public bool MustResign { get; set; }

    /// <summary>Gets the source of <see cref="HealthReport.StalledLinks"/>.</summary>
    public Func<ImmutableArray<NodeId>> FindStalledLinks { get; init; } = static () => [];

    public HealthReport CreateReport(ILogger log)
    {
        var report = new HealthReport(syncLatencyMs(), clock?.LocalMs)
        {
            WasDemoted = cluster.Health.Any(broker => broker is { IsDemoted: true, StalledWith: null } && broker.Node == self),
            StalledLinks = FindStalledLinks() is [_, ..] stalled ? stalled : null,
            ClockOffsetMs = clock?.OffsetMs ?? 0,
            Clock = clock?.Condition ?? ClockCondition.Confirmed,
        };
        if (report.Clock == ClockCondition.Wrong && last.Clock != ClockCondition.Wrong)
        {
            HealthTrace.ClockWrong(log, report.ClockOffsetMs);
        }
        else if (report.Clock != ClockCondition.Wrong && last.Clock == ClockCondition.Wrong)
        {
            HealthTrace.ClockCorrected(log);
        }

        return last = report;
    }

    /// <param name="summary">Null from a controller of an earlier release, which cannot check the clock.</param>
    public void OnResponse(HealthSummary? summary, long roundTripMs, ILogger log)
    {
        if ((summary is null ? clock?.LocalMs : summary.ClusterTimeMs) is { } clusterTimeMs && clock is not null)
        {
            MustResign |= clock.Synchronize(clusterTimeMs, summary is null ? 0 : roundTripMs);
        }

        foreach (var broker in summary?.Brokers.Where(broker => broker.IsDemoted != cluster.IsDemoted(broker.Node)) ?? [])
        {
            if (broker.StalledWith is { } peer)
            {
                HealthTrace.DemotedForLink(log, broker.Node, peer);
            }
            else if (broker.IsDemoted)
            {
                HealthTrace.Demoted(log, broker.Node, broker.SyncLatencyMs);
            }
            else
            {
                HealthTrace.Restored(log, broker.Node, broker.SyncLatencyMs);
            }
        }

        cluster.Health = summary?.Brokers ?? [];
    }
}
