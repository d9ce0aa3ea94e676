using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Postgres.Settings;

internal static partial class CdcLog
{
    [LoggerMessage(7520, LogLevel.Warning, "Lost the connection to PostgreSQL: {Reason}. Reconnecting in {DelayMs} ms")]
    public static partial void Reconnecting(this ILogger logger, string reason, long delayMs);

    [LoggerMessage(7521, LogLevel.Information, "Streaming changes from slot {Slot} at {Lsn}")]
    public static partial void StreamingChanges(this ILogger logger, string slot, string lsn);

    [LoggerMessage(7519, LogLevel.Information,
        "The offset is from another cluster. Replaying slot {Slot} from {Lsn}, and skipping the changes that the topics have")]
    public static partial void Replaying(this ILogger logger, string slot, string lsn);

    [LoggerMessage(7522, LogLevel.Information, "Snapshot of {Table} ({Number} of {Tables}): read {Rows} rows")]
    public static partial void SnapshotProgress(this ILogger logger, string table, int number, int tables, long rows);

    [LoggerMessage(7523, LogLevel.Warning,
        "PostgreSQL rejects UPDATE and DELETE on {Table} while it is published, because it has no replica identity. "
        + "Add a primary key, set REPLICA IDENTITY FULL, or exclude it and use publication.autocreate.mode=filtered")]
    public static partial void NoReplicaIdentity(this ILogger logger, string table);

    [LoggerMessage(7524, LogLevel.Warning,
        "Deletes from {Table} will have wrong keys: the key is not in the replica identity. Set REPLICA IDENTITY FULL")]
    public static partial void KeyOutsideIdentity(this ILogger logger, string table);

    [LoggerMessage(7525, LogLevel.Warning,
        "Column {Column} is omitted because its type {Type} has no mapping. Set include.unknown.datatypes=true to capture it")]
    public static partial void UnknownColumnType(this ILogger logger, string column, string type);

    [LoggerMessage(7526, LogLevel.Warning, "Values of {Column} are replaced with null: {Reason}")]
    public static partial void ValueNotConverted(this ILogger logger, string column, string reason);

    [LoggerMessage(7527, LogLevel.Warning, "Continuing without some changes, as configured: {Reason}")]
    public static partial void ChangesSkipped(this ILogger logger, string reason);

    [LoggerMessage(7528, LogLevel.Warning, "Ignored signal {Id}: {Reason}")]
    public static partial void SignalIgnored(this ILogger logger, string? id, string reason);

    [LoggerMessage(7529, LogLevel.Information, "Received signal {Id} of type {Type} {Message}")]
    public static partial void SignalReceived(this ILogger logger, string? id, string? type, string? message);

    [LoggerMessage(7530, LogLevel.Information, "Finished the incremental snapshot of {Table}")]
    public static partial void IncrementalSnapshotFinished(this ILogger logger, string table);

    [LoggerMessage(7531, LogLevel.Warning, "Abandoned the incremental snapshot of {Table}: {Reason}")]
    public static partial void IncrementalSnapshotFailed(this ILogger logger, string table, string reason);

    [LoggerMessage(7532, LogLevel.Warning, "Failed to drop slot {Slot}: {Reason}. Drop it with pg_drop_replication_slot")]
    public static partial void SlotNotDropped(this ILogger logger, string slot, string reason);

    [LoggerMessage(7533, LogLevel.Information, "Creating slot {Slot}. PostgreSQL first waits for open transactions to end")]
    public static partial void CreatingSlot(this ILogger logger, string slot);

    [LoggerMessage(7534, LogLevel.Warning,
        "Changes to {Table} are not captured because it is not in publication {Publication}. Add it with ALTER PUBLICATION")]
    public static partial void TableNotPublished(this ILogger logger, string table, string publication);

    [LoggerMessage(7535, LogLevel.Warning,
        "Changes to {Table} are not captured because they are published as {PublishedTable}. "
        + "Capture that table too, or change publish_via_partition_root with ALTER PUBLICATION {Publication}")]
    public static partial void PublishedUnderOtherName(this ILogger logger, string table, string publishedTable, string publication);

    [LoggerMessage(7536, LogLevel.Warning,
        "Removed {Table} from publication {Publication} because the filters exclude it. "
        + "If another connector needs that table, give each connector its own publication.name")]
    public static partial void TableUnpublished(this ILogger logger, string table, string publication);

    [LoggerMessage(7537, LogLevel.Warning, "No table matches {Pattern} in {Setting}. Names have the form schema.table")]
    public static partial void NoTableMatches(this ILogger logger, string pattern, string setting);

    [LoggerMessage(7538, LogLevel.Warning, "Row-level security may hide rows of {Table} from the snapshot. Give the role BYPASSRLS")]
    public static partial void RowsMayBeHidden(this ILogger logger, string table);

    [LoggerMessage(7539, LogLevel.Warning,
        "Column {Column} is not masked because its type {Type} is not captured as a string. Hide it with column.exclude.list")]
    public static partial void ColumnNotMasked(this ILogger logger, string column, string type);

    [LoggerMessage(7518, LogLevel.Warning,
        "Column {Column} is masked or excluded, but the records' keys still have it. Choose another key with message.key.columns")]
    public static partial void KeyNotHidden(this ILogger logger, string column);
}
