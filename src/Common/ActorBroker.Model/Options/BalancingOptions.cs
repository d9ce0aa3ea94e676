namespace ActorBroker.Model.Options;

/// <summary>The settings of continuous balancing, which <c>hocon/reference.conf</c> describes.</summary>
internal sealed record BalancingOptions
{
    public const string EnabledConfig = "balancing.enabled";

    public bool Enabled { get; init; }

    public int IntervalMs { get; init; } = 10_000;

    public int SettleTimeMs { get; init; } = 300_000;

    public int DeadBrokerTimeoutMs { get; init; } = 900_000;

    public int StalledMoveTimeoutMs { get; init; } = 300_000;

    public int ManualPauseMs { get; init; } = 300_000;

    public int MaxMoves { get; init; } = 16;

    public int MaxDiskPercentage { get; init; } = 90;

    public int TolerancePercentage { get; init; } = 10;

    public long ToleratedBytes { get; init; } = 1L << 30;
}
