using ActorBroker.Coordination.Sharing;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>What the settings of a share group mean for its partitions.</summary>
internal static class ShareConfigs
{
    /// <summary>How far the group reads.</summary>
    public static ReadIsolation ToIsolation(this ShareGroupConfig config) => config.ReadsCommittedOnly ? ReadIsolation.Committed : ReadIsolation.HighWatermark;

    public static SharePartitionSettings ToSettings(this ShareGroupConfig config) => new()
    {
        LockDurationMs = config.RecordLockDurationMs,
        DeliveryCountLimit = config.DeliveryCountLimit,
        MaxRecordLocks = config.PartitionMaxRecordLocks,
        IsRenewAllowed = config.IsRenewAllowed,
        KeepsDeadLetters = config.DeadLetters is not null,
        RedeliveryBackoffMs = config.RedeliveryBackoffMs,
        RedeliveryBackoffMaxMs = config.RedeliveryBackoffMaxMs,
        MaxDelayedRecords = config.PartitionMaxDelayedRecords,
        SchedulesRecords = config.SchedulesRecords,
        OrdersByPriority = config.PriorityHeader.Length > 0,
        LookAheadRecords = config.PriorityWindowRecords,
        HasDeliveryTimes = config.DeliveryTimeHeader.Length > 0,
    };
}
