namespace ActorBroker.Model.Options;

/// <summary>Continuous balancing. See docs/operations/balancing.md.</summary>
internal sealed record BalancingOptions
{
    public const string EnabledConfig = "balancing.enabled";

    /// <summary>
    /// Whether the controller fills new brokers, relieves full disks and rebuilds the replicas of dead brokers by itself. Set it on every
    /// node, or at run time for all brokers. Moves in progress continue after it is switched off.
    /// </summary>
    [NodeSetting("enabled", Kafka = "balancing.enabled", Note = "not in Kafka; the broker property is balancing.enabled")]
    public bool Enabled { get; init; }

    /// <summary>How often brokers report their load and the controller starts further moves.</summary>
    [NodeSetting("interval", Min = 10, Max = 3_600_000)]
    public int IntervalMs { get; init; } = 10_000;

    /// <summary>
    /// How long the brokers must stay unchanged before the controller evens them out, and the time between plans. Keep it above the pauses
    /// of a rolling restart and above file.delete.delay.ms.
    /// </summary>
    [NodeSetting("settle-time")]
    public int SettleTimeMs { get; init; } = 300_000;

    /// <summary>How long a broker must be down before its replicas are rebuilt elsewhere. Time in maintenance does not count.</summary>
    [NodeSetting("dead-broker-timeout", Min = 100)]
    public int DeadBrokerTimeoutMs { get; init; } = 900_000;

    /// <summary>
    /// An automatic move is cancelled if the size of its new replica does not change for this long. Keep it at several intervals.
    /// </summary>
    [NodeSetting("stalled-move-timeout", Min = 100)]
    public int StalledMoveTimeoutMs { get; init; } = 300_000;

    /// <summary>How long no automatic move starts after a client has started or cancelled a reassignment.</summary>
    [NodeSetting("manual-pause")]
    public int ManualPauseMs { get; init; } = 300_000;

    /// <summary>Maximum automatic moves in progress in the cluster. Further moves wait.</summary>
    [NodeSetting("max-moves", Min = 1, Max = 1_000)]
    public int MaxMoves { get; init; } = 16;

    /// <summary>The disk use above which replicas move off a broker. No move that would exceed it on its target starts.</summary>
    [NodeSetting("max-disk-percentage", Min = 1, Max = 100)]
    public int MaxDiskPercentage { get; init; } = 90;

    /// <summary>How far a broker's bytes and replica count may differ from its share. Traffic may differ by twice as much.</summary>
    [NodeSetting("tolerance-percentage", Min = 1, Max = 100)]
    public int TolerancePercentage { get; init; } = 10;

    /// <summary>The difference from a broker's share of the bytes that is always tolerated. The default is one segment.</summary>
    [NodeSetting("tolerated-bytes", Max = 1L << 50)]
    public long ToleratedBytes { get; init; } = 1L << 30;
}
