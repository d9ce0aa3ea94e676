using System.Diagnostics.Metrics;
using System.Text.Json;
using ActorBroker.Model;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Node.Lag;

/// <summary>The lag of the groups that this node coordinates. Queues have their own metrics.</summary>
internal sealed class LagMetrics(LagMonitor monitor, int maxGroups, TimeProvider clock)
{
    public const string MeterName = "ActorBroker.Lag";

    public void Declare(NodeMeters meters)
    {
        var meter = meters.Create(MeterName);
        Gauge("lag.records", static lag => lag.Records, "Unread records, without markers and aborted or deleted records");
        Gauge("lag.seconds", AgeSeconds, "Age of the oldest unread record");
        Gauge("catch_up.seconds", static lag => lag.Report.CatchUpTime?.TotalSeconds, "Estimated time to catch up, while the lag shrinks");
        Gauge("retention.used", static lag => lag.RetentionUsed,
            "The part of its topic's retention that an unread record has used, from 0 to 1");
        Gauge("retention.at_risk", static lag => lag.PartitionsAtRisk,
            "Partitions in which retention is about to delete unread records");
        Gauge("deleted.records", static lag => lag.DeletedRecords,
            "Records that were deleted before the group read them");
        meter.CreateObservableGauge(
            "actorbroker.group.lag.cause",
            () => Reported().Where(static lag => lag.Report.Cause != LagCause.None).Select(static lag => new Measurement<int>(
                1, new("group", lag.Report.GroupId), new("cause", JsonNamingPolicy.SnakeCaseLower.ConvertName($"{lag.Report.Cause}")))),
            description: "1 while a group is behind for a known reason, by group and cause");
        meter.CreateObservableGauge(
            "actorbroker.groups.unreported", () => Math.Max(0, Sampled().Count() - maxGroups),
            description: "Sampled groups without lag metrics, because of metrics.max-groups");

        void Gauge(string name, Func<SampledLag, double?> read, string description) => meter.CreateObservableGauge(
            $"actorbroker.group.{name}",
            () => from lag in Reported()
                  let value = read(lag)
                  where value is not null
                  select new Measurement<double>(value.Value, new KeyValuePair<string, object?>("group", lag.Report.GroupId)),
            description: $"{description}, by group");
    }

    /// <summary>Idle groups take turns, so their sample can be minutes old.</summary>
    private double? AgeSeconds(SampledLag lag) => lag.Age is { } age
        ? Math.Round(age.TotalSeconds + (lag.Report.Cause == LagCause.None ? 0 : SecondsSince(lag.AtMs)), 1)
        : 0;

    private double SecondsSince(long atMs) => Math.Max(0, clock.GetUtcNow().ToUnixTimeMilliseconds() - atMs) / 1000.0;

    private IEnumerable<SampledLag> Sampled() =>
        monitor.Latest.Where(static lag => !lag.IsManaged && (lag.Report.Partitions.Count > 0 || lag.Report.Cause != LagCause.None));

    /// <summary>Beyond the limit, groups that lose records come first, then those that have stalled, then the oldest lag.</summary>
    private IEnumerable<SampledLag> Reported() => Sampled().ToList() is var all && all.Count <= maxGroups ? all : all
        .OrderByDescending(static lag => lag.PartitionsAtRisk > 0 || lag.DeletedRecords > 0)
        .ThenByDescending(static lag => lag.Report.Cause is not (LagCause.None or LagCause.NoMembers))
        .ThenByDescending(static lag => lag.Age)
        .ThenBy(static lag => lag.Report.GroupId, StringComparer.Ordinal).Take(maxGroups);
}
