namespace ActorBroker.Model.Options;

/// <summary>The limits beyond which a broker's disk or clock is considered faulty.</summary>
internal sealed record HealthOptions
{
    /// <summary>Gets the sync latency above which a disk can be considered slow; 0 disables demotion.</summary>
    public int SlowSyncThresholdMs { get; init; } = 100;

    /// <summary>Gets the sync latency above which a disk is considered hung.</summary>
    public int HungSyncThresholdMs { get; init; } = 2_000;

    /// <summary>Gets how long a disk must be healthy before its broker returns from its first demotion.</summary>
    public int RecoveryTimeMs { get; init; } = 10_000;

    /// <summary>Gets the largest accepted difference from the majority's clock; 0 disables the check.</summary>
    public int MaxClockOffsetMs { get; init; } = 5_000;
}
