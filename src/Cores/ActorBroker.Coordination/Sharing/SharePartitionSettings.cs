using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>What a share group may set for its partitions.</summary>
public sealed record SharePartitionSettings
{
    /// <summary>Kafka: share.record.lock.duration.ms. How long a member has a record before others may.</summary>
    public int LockDurationMs { get; init; } = 30_000;

    /// <summary>Kafka: share.delivery.count.limit. A record that was delivered so often is archived when it is released.</summary>
    public int DeliveryCountLimit { get; init; } = 5;

    /// <summary>Kafka: share.partition.max.record.locks. Offsets from the first that is not done to the last that was delivered.</summary>
    public int MaxRecordLocks { get; init; } = 2_000;

    /// <summary>Kafka: share.renew.acknowledge.enable.</summary>
    public bool IsRenewAllowed { get; init; } = true;

    /// <summary>Whether records that are given up go to a dead-letter topic before the group is done with them (KIP-1191).</summary>
    public bool KeepsDeadLetters { get; init; }

    /// <summary>How long a record that comes back after its first delivery has to wait for the next one; twice as long after each further delivery. 0: not at all.</summary>
    public int RedeliveryBackoffMs { get; init; }

    /// <summary>The longest wait between two deliveries.</summary>
    public int RedeliveryBackoffMaxMs { get; init; } = 60_000;

    /// <summary>Records that may wait for their time. While there are so many, nobody gets new ones.</summary>
    public int MaxDelayedRecords { get; init; } = 10_000;

    /// <summary>Whether records are given out only after <see cref="SharePartition.Schedule"/> has taken them.</summary>
    public bool SchedulesRecords { get; init; }

    /// <summary>Scheduled records that somebody may have at once: when there are so many, no further ones are looked at.</summary>
    public int LookAheadRecords { get; init; } = 1_000;

    /// <summary>Whether the scheduled records of the highest priority go first.</summary>
    public bool OrdersByPriority { get; init; }

    /// <summary>Whether the headers of records say when they may be delivered.</summary>
    public bool HasDeliveryTimes { get; init; }

    /// <summary>Whether records may have to wait for their time. Then it counts how many are out, and not how far the last is from the first.</summary>
    public bool DelaysRecords => RedeliveryBackoffMs > 0 || HasDeliveryTimes;

    /// <summary>From this count on a record is suspected to bring its members down, and is delivered with few others.</summary>
    internal int SuspicionCount => Math.Max(2, (DeliveryCountLimit + 1) / 2);

    /// <summary>How long a record waits that has come back after so many deliveries, in milliseconds.</summary>
    internal long BackoffAfter(int deliveries) =>
        deliveries == 0 ? 0 : new Backoff(RedeliveryBackoffMs, RedeliveryBackoffMaxMs).DelayMs(deliveries);
}
