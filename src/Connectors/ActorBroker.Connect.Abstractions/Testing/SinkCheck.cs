namespace ActorBroker.Connect.Testing;

/// <summary>The checks of <see cref="SinkConformance{TConnector}"/>.</summary>
public enum SinkCheck
{
    /// <summary>Every setting has a description, validation succeeds and writes nothing, and plans respect <c>tasks.max</c>.</summary>
    Settings,

    /// <summary>Passwords are marked as secret, and appear in no task plan, validation error or log line.</summary>
    Secrets,

    /// <summary>The records of several partitions and batches arrive once, and their offsets are committed.</summary>
    Delivery,

    /// <summary>The changes of one key take effect in order, within a batch and across batches.</summary>
    Order,

    /// <summary>A task that is killed right after a commit has lost nothing below the committed offsets.</summary>
    Restart,

    /// <summary>Records that are delivered again after a crash are not lost, and are repeated only by an at-least-once sink.</summary>
    Redelivery,

    /// <summary>A task writes nothing for a partition that it has lost, and continues when it gets the partition back.</summary>
    Rebalance,

    /// <summary>A tombstone has the declared effect, also for an unknown key, and the records around it arrive.</summary>
    Tombstones,

    /// <summary>With <c>errors.tolerance=all</c>, exactly the bad record is reported, and the records around it arrive.</summary>
    BadRecordTolerated,

    /// <summary>By default, a bad record fails the task, and its offset is not committed.</summary>
    BadRecordFails,

    /// <summary>A cancelled write returns, and does not pass for a successful one.</summary>
    Cancellation,

    /// <summary>Stopping writes nothing, and an instance can be disposed of twice and without a start.</summary>
    Disposal,

    /// <summary>While the external system is unavailable, a write can be cancelled, and no record is lost.</summary>
    Outage,
}

/// <summary>What a sink promises about the records in the external system.</summary>
public enum SinkGuarantee
{
    /// <summary>Every record is appended. After a failure, some are repeated.</summary>
    AtLeastOnce,

    /// <summary>Every record is appended once, also after a failure.</summary>
    ExactlyOnce,

    /// <summary>Each key has one row, with its latest value.</summary>
    LatestByKey,
}

/// <summary>What a sink does with a record that has a key and no value.</summary>
public enum TombstoneEffect
{
    /// <summary>It stores no row for the record, and keeps the key's rows.</summary>
    Ignore,

    /// <summary>It deletes the key's row.</summary>
    Delete,

    /// <summary>It reports the record as a bad one.</summary>
    Report,
}

/// <summary>The content of a record that a conformance check writes, and of the row that it expects.</summary>
/// <param name="Id">The key.</param>
/// <param name="Revision">The number of the change to that key, from 1.</param>
public readonly record struct ConformanceRow(int Id, int Revision)
{
    /// <summary>Returns the id and the revision, such as <c>7/1</c>.</summary>
    public override string ToString() => $"{Id}/{Revision}";
}
