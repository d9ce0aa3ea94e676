using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.MySql.Settings;

internal static partial class MySqlCdcLog
{
    [LoggerMessage(7660, LogLevel.Warning, "Lost the connection to the database: {Reason}. Reconnecting in {DelayMs} ms")]
    public static partial void Reconnecting(this ILogger logger, string reason, long delayMs);

    [LoggerMessage(7661, LogLevel.Information, "Streaming changes from {Position}")]
    public static partial void StreamingChanges(this ILogger logger, string position);

    [LoggerMessage(7662, LogLevel.Information, "Snapshot of {Table} ({Number} of {Tables}): read {Rows} rows")]
    public static partial void SnapshotProgress(this ILogger logger, string table, int number, int tables, long rows);

    [LoggerMessage(7663, LogLevel.Warning, "{Reason} Taking a new snapshot, which does not show deleted rows")]
    public static partial void SnapshotNeeded(this ILogger logger, string reason);

    [LoggerMessage(7664, LogLevel.Warning, "Skipped an event at {Position}: {Reason}")]
    public static partial void EventSkipped(this ILogger logger, string position, string reason);

    [LoggerMessage(7665, LogLevel.Warning, "Delivering null for a value of {Column}: {Reason} Later values are not logged")]
    public static partial void ValueNotConverted(this ILogger logger, string column, string reason);

    [LoggerMessage(7666, LogLevel.Warning, "A partition or tablespace of {Table} was changed. The binlog does not have the affected rows")]
    public static partial void RowsMoved(this ILogger logger, string table);

    [LoggerMessage(7667, LogLevel.Warning, "Ignored the signal {Id}: {Reason}")]
    public static partial void SignalIgnored(this ILogger logger, string id, string reason);

    [LoggerMessage(7668, LogLevel.Information, "Finished the incremental snapshot of {Table}")]
    public static partial void IncrementalSnapshotFinished(this ILogger logger, string table);

    [LoggerMessage(7669, LogLevel.Information, "Signal {Id}: {Message}")]
    public static partial void SignalMessage(this ILogger logger, string id, string message);

    [LoggerMessage(7670, LogLevel.Warning, "No table matches the connector's filters, or its account cannot see one")]
    public static partial void NothingCaptured(this ILogger logger);

    [LoggerMessage(7671, LogLevel.Warning, "The column {Column} is not masked, because only text can be")]
    public static partial void ColumnNotMasked(this ILogger logger, string column);

    [LoggerMessage(7672, LogLevel.Warning,
        "Column {Column} is masked or excluded, but the records' keys still have it. Choose another key with message.key.columns")]
    public static partial void KeyNotHidden(this ILogger logger, string column);
}
