using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata;

/// <summary>What the controller remembers of one broker's sync latency, and the rule that demotes and restores the broker.</summary>
internal sealed record DiskHistory
{
    /// <summary>How long syncs must be slow before a demotion, and how long a peak counts as a peer's latency.</summary>
    private const int WindowMs = 3_000;

    /// <summary>
    /// How many times slower than its peers a broker must be. Below that, the load or shared storage is the likelier
    /// cause.
    /// </summary>
    private const int MinFactor = 4;

    public int LatencyMs { get; private init; }

    public DiskCondition Condition { get; private init; }

    public bool IsDemoted { get; private init; }

    /// <summary>Gets when the last demotion ended; null if none has.</summary>
    public MonotonicTime? RestoredAt { get; private init; }

    private int PeakMs { get; init; }

    private MonotonicTime PeakAt { get; init; }

    private MonotonicTime? SlowSince { get; init; }

    /// <summary>Gets since when the broker has been slow and much slower than its peers.</summary>
    private MonotonicTime? OutlierSince { get; init; }

    private MonotonicTime LastOutlierAt { get; init; }

    /// <summary>Gets the number of demotions that followed each other within the flapping window.</summary>
    private int Demotions { get; init; }

    /// <summary>Returns the history of a broker that an earlier controller had demoted.</summary>
    public static DiskHistory Demoted(MonotonicTime now) => new() { IsDemoted = true, Demotions = 1, LastOutlierAt = now };

    public static bool IsSlow(int latencyMs, HealthOptions options) =>
        options.SlowSyncThresholdMs > 0 && latencyMs >= Math.Min(options.SlowSyncThresholdMs, options.HungSyncThresholdMs);

    /// <summary>Returns the highest recent latency. Shared storage stalls and recovers on all nodes, but not in the same instant.</summary>
    public int RecentPeakMs(MonotonicTime now) => now - PeakAt <= WindowMs ? PeakMs : LatencyMs;

    /// <param name="peerLatencyMs">The typical latency of the other brokers; null if too few have reported.</param>
    public DiskHistory With(int latencyMs, int? peerLatencyMs, HealthOptions options, FlappingRule flapping, MonotonicTime now)
    {
        var isSlow = IsSlow(latencyMs, options);
        var isHung = isSlow && latencyMs >= options.HungSyncThresholdMs;
        var isOutlier = isSlow && (peerLatencyMs is { } peers ? latencyMs >= (long)peers * MinFactor : IsDemoted);
        var slowSince = isSlow ? SlowSince ?? now : (MonotonicTime?)null;
        var isPeak = latencyMs >= PeakMs || now - PeakAt > WindowMs;
        var next = this with
        {
            LatencyMs = latencyMs,
            Condition = isHung ? DiskCondition.Hung : now - (slowSince ?? now) >= WindowMs ? DiskCondition.Slow : DiskCondition.Healthy,
            PeakMs = isPeak ? latencyMs : PeakMs,
            PeakAt = isPeak ? now : PeakAt,
            SlowSince = slowSince,
            OutlierSince = isOutlier ? OutlierSince ?? now : null,
            LastOutlierAt = isOutlier ? now : LastOutlierAt,
        };
        if (IsDemoted)
        {
            return now - next.LastOutlierAt >= RecoveryTimeMs(options, flapping) ? next with { IsDemoted = false, RestoredAt = now } : next;
        }

        if (next.OutlierSince is not { } since || !(isHung || now - since >= WindowMs))
        {
            return next;
        }

        var isRepeated = RestoredAt is { } restored && now - restored <= flapping.WindowMs;
        return next with { IsDemoted = true, Demotions = isRepeated ? Demotions + 1 : 1 };
    }

    private long RecoveryTimeMs(HealthOptions options, FlappingRule flapping) =>
        Math.Max(options.RecoveryTimeMs, new Backoff(options.RecoveryTimeMs, flapping.MaxPauseMs).DelayMs(Demotions));
}
