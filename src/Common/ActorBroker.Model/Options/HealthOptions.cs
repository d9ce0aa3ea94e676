namespace ActorBroker.Model.Options;

/// <summary>The detection of sick disks and wrong clocks. Use the same values on every node.</summary>
internal sealed record HealthOptions
{
    /// <summary>
    /// A broker is demoted when its syncs stay slower than this for three seconds, and several times slower than those of the other
    /// brokers. It then loses its leaderships, and leaves the in-sync replicas as far as min.insync.replicas allows. 0 disables demotion,
    /// also for hung disks.
    /// </summary>
    [NodeSetting("slow-sync-threshold")]
    public int SlowSyncThresholdMs { get; init; } = 100;

    /// <summary>A broker is demoted immediately when a sync takes this long, unless the other brokers are slow too.</summary>
    [NodeSetting("hung-sync-threshold", Min = 100)]
    public int HungSyncThresholdMs { get; init; } = 2_000;

    /// <summary>
    /// How long the disk of a demoted broker must be healthy before the broker returns. Doubles with each further demotion that follows
    /// within cluster.flapping.window, up to cluster.flapping.max-pause.
    /// </summary>
    [NodeSetting("recovery-time", Min = 100)]
    public int RecoveryTimeMs { get; init; } = 10_000;

    /// <summary>
    /// A broker whose clock differs from that of the majority by more than this suspends retention and compaction, and uses the majority's
    /// time for timestamps. 0 disables the check.
    /// </summary>
    [NodeSetting("max-clock-offset")]
    public int MaxClockOffsetMs { get; init; } = 5_000;
}
