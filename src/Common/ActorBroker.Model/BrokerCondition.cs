namespace ActorBroker.Model;

/// <summary>The controller's assessment of a broker's disk. The numbers are on the wire.</summary>
internal enum DiskCondition
{
    Healthy = 0,

    /// <summary>Syncs have exceeded <c>cluster.health.slow-sync-threshold</c> for several seconds.</summary>
    Slow = 1,

    /// <summary>A sync has exceeded <c>cluster.health.hung-sync-threshold</c>.</summary>
    Hung = 2,
}

/// <summary>How a broker's wall clock compares with those of the other brokers. The numbers are on the wire.</summary>
internal enum ClockCondition
{
    /// <summary>No majority has confirmed the clock since the broker started. Retention is suspended.</summary>
    Unconfirmed = 0,

    Confirmed = 1,

    /// <summary>
    /// The clock differs from the majority's by more than <c>cluster.health.max-clock-offset</c>. Retention is
    /// suspended.
    /// </summary>
    Wrong = 2,
}

/// <summary>The health of one broker, as the active controller knows it from heartbeats.</summary>
/// <param name="SyncLatencyMs">The current sync latency of its slowest log directory, including a sync that has not returned.</param>
/// <param name="Disk">The condition of its disks. It is also reported if all brokers are slow and none is demoted.</param>
/// <param name="IsDemoted">
/// Whether it is kept from leading and from the ISRs. This lasts for some time after the disk has recovered.
/// </param>
/// <param name="ClockOffsetMs">Its wall clock minus the majority's; 0 while the clock is unconfirmed.</param>
internal sealed record BrokerCondition(
    NodeId Node, int SyncLatencyMs, DiskCondition Disk, bool IsDemoted, long ClockOffsetMs, ClockCondition Clock)
{
    /// <summary>Gets a broker with which it cannot replicate, if it is demoted for that; otherwise null.</summary>
    public NodeId? StalledWith { get; init; }
}
