using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// What a controller remembers of its brokers' disks, links and clocks, as an immutable value. It is not part of the image: a new
/// controller rebuilds it from the next heartbeats.
/// </summary>
internal sealed class BrokerHealth
{
    /// <summary>
    /// In a larger cluster, a broker is told only its own condition and those of the unhealthy brokers. Otherwise the heartbeats would
    /// cost the square of the cluster's size.
    /// </summary>
    public const int MaxListedBrokers = 32;

    private const int MaxDigestAgeMs = 1_000;

    private readonly ImmutableSortedDictionary<NodeId, Entry> brokers;

    /// <summary>The summary that the brokers of a large cluster share, and the time for which it was made.</summary>
    private readonly (HealthSummary Summary, MonotonicTime At)? digest;

    /// <summary>The brokers whose last report has a stalled link, so that a healthy cluster need not search for them.</summary>
    private readonly ImmutableHashSet<NodeId> accusers;

    private BrokerHealth(
        ImmutableSortedDictionary<NodeId, Entry> brokers, ImmutableHashSet<NodeId> accusers,
        (HealthSummary, MonotonicTime)? digest = null) => (this.brokers, this.accusers, this.digest) = (brokers, accusers, digest);

    public static BrokerHealth None { get; } = new(ImmutableSortedDictionary<NodeId, Entry>.Empty, []);

    public bool IsDemoted(NodeId id) => brokers.GetValueOrDefault(id) is { IsDemoted: true };

    /// <summary>Returns whether writes that wait for a demoted broker cannot complete at all.</summary>
    public bool IsStuck(NodeId id) => brokers.GetValueOrDefault(id) is { StalledWith: not null } or { Disk.Condition: DiskCondition.Hung };

    /// <summary>Returns when the broker's last demotion ended; null if none has.</summary>
    public MonotonicTime? RestoredAt(NodeId id) => brokers.GetValueOrDefault(id)?.RestoredAt;

    public DiskHistory? DiskOf(NodeId id) => brokers.GetValueOrDefault(id)?.Disk;

    public BrokerHealth Forget(NodeId id) => new(brokers.Remove(id), accusers.Remove(id));

    /// <param name="report">Null for the heartbeat of an earlier release.</param>
    public BrokerHealth With(NodeId id, HealthReport? report, ClusterImage image, ControllerOptions options, MonotonicTime now)
    {
        var before = brokers.GetValueOrDefault(id);
        var accusing = report?.StalledLinks is null ? accusers.Remove(id) : accusers.Add(id);
        var stalledWith = accusing.IsEmpty ? null : StalledLinkRule.Blame(id,
            from accuser in accusing
            from accused in (accuser == id ? report : brokers[accuser].Report)!.StalledLinks!.Value
            where image.Brokers.GetValueOrDefault(accuser) is { IsActive: true }
                && image.Brokers.GetValueOrDefault(accused) is { IsActive: true }
            select (accuser, accused));
        var entry = new Entry(report, now, report is null ? new DiskHistory() : NextDisk(id, report, image, options, now))
        {
            StalledWith = stalledWith,
            StallEndedAt = stalledWith is null && before?.StalledWith is not null ? now : before?.StallEndedAt,
        };
        var next = new BrokerHealth(brokers.SetItem(id, entry), accusing);
        if (next.brokers.Count <= MaxListedBrokers)
        {
            return next;
        }

        var isCurrent = digest is var (_, at) && now - at < MaxDigestAgeMs
            && !entry.IsNotable(now, options) && before?.IsNotable(now, options) != true;
        return new(
            next.brokers, accusing, isCurrent ? digest : (next.Summarize(image, options, now, one => one.IsNotable(now, options)), now));
    }

    /// <summary>Returns the response to the report that a broker has just made.</summary>
    public HealthSummary Summarize(NodeId recipient, ClusterImage image, ControllerOptions options, MonotonicTime now)
    {
        if (digest is not var (shared, at))
        {
            return Summarize(image, options, now, static _ => true);
        }

        var conditions = shared.Brokers.Where(broker => broker.Node != recipient).Append(brokers[recipient].Describe(recipient));
        return new(shared.ClusterTimeMs + (now - at), [.. conditions.OfType<BrokerCondition>().OrderBy(static broker => broker.Node)]);
    }

    private HealthSummary Summarize(ClusterImage image, ControllerOptions options, MonotonicTime now, Func<Entry, bool> isListed)
    {
        var current = Current(options, now).ToList();
        var readingsMs = current.Select(broker => broker.Value.Report?.WallClockMs + (now - broker.Value.At)).OfType<long>().ToList();
        var acceptsOne = image.Brokers.Count == 1 || readingsMs.Count < current.Count;
        var listed = current.Where(broker => isListed(broker.Value)).Select(static broker => broker.Value.Describe(broker.Key));
        return new HealthSummary(
            ClockAgreement.Find(readingsMs, options.Health.MaxClockOffsetMs, acceptsOne), [.. listed.OfType<BrokerCondition>()]);
    }

    private DiskHistory NextDisk(NodeId id, HealthReport report, ClusterImage image, ControllerOptions options, MonotonicTime now)
    {
        var disk = DiskOf(id) ?? (report.WasDemoted ? DiskHistory.Demoted(now) : new DiskHistory());
        var peersMs = DiskHistory.IsSlow(report.SyncLatencyMs, options.Health) ? PeerLatencyMs(id, image, options, now) : null;
        return disk.With(report.SyncLatencyMs, peersMs, options.Health, options.Flapping, now);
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
        /// <inheritdoc cref="BrokerCondition.StalledWith"/>
        public NodeId? StalledWith { get; init; }

        public MonotonicTime? StallEndedAt { get; init; }

        public bool IsDemoted => Disk.IsDemoted || StalledWith is not null;

        public MonotonicTime? RestoredAt =>
            Disk.RestoredAt is { } disk && StallEndedAt is { } link ? MonotonicTime.Max(disk, link) : Disk.RestoredAt ?? StallEndedAt;

        /// <summary>Returns whether the other brokers must be told of this one. That includes the end of a demotion.</summary>
        public bool IsNotable(MonotonicTime now, ControllerOptions options) =>
            IsDemoted || Disk.Condition != DiskCondition.Healthy || Report?.Clock is not (null or ClockCondition.Confirmed)
            || (RestoredAt is { } restored && now - restored < options.BrokerSessionTimeoutMs);

        public BrokerCondition? Describe(NodeId id) => Report is null
            ? null
            : new BrokerCondition(id, Disk.LatencyMs, Disk.Condition, IsDemoted, Report.ClockOffsetMs, Report.Clock)
            {
                StalledWith = StalledWith,
            };
    }
}
