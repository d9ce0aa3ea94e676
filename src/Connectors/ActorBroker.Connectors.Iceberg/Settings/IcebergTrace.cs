using ActorBroker.Connect;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Iceberg.Settings;

internal static partial class IcebergTrace
{
    [LoggerMessage(7740, LogLevel.Warning, "Failed to delete unused files of a table: {Reason}")]
    public static partial void CleanUpFailed(ILogger logger, string reason);

    [LoggerMessage(7741, LogLevel.Warning, "The outcome of a commit to {Table} is unknown; checking the table: {Reason}")]
    public static partial void OutcomeUnknown(ILogger logger, string table, string reason);

    [LoggerMessage(7742, LogLevel.Warning, "Failed to compact {Table} or to expire its snapshots; retrying after a later commit: {Reason}")]
    public static partial void MaintenanceFailed(ILogger logger, string table, string reason);

    [LoggerMessage(7743, LogLevel.Warning,
        "Dropping the field {Field}, for which {Table} has no column; to add columns, set iceberg.tables.evolve-schema-enabled")]
    public static partial void FieldDropped(ILogger logger, string field, string table);

    [LoggerMessage(
        7744, LogLevel.Warning, "The tables have offsets of an earlier topic with the name of {Partition}; treating its records as new")]
    public static partial void TopicRecreated(ILogger logger, SinkPartition partition);

    [LoggerMessage(7745, LogLevel.Warning, "The offsets {First} to {Last} of {Partition} were deleted before they reached the table")]
    public static partial void RecordsLost(ILogger logger, SinkPartition partition, long first, long last);

    [LoggerMessage(7746, LogLevel.Information, "Reading the uncommitted records again: {Reason}")]
    public static partial void Rewinding(ILogger logger, string reason);

    [LoggerMessage(7747, LogLevel.Warning, "Skipped {Count} records whose route field selects no table")]
    public static partial void Unrouted(ILogger logger, long count);

    [LoggerMessage(7748, LogLevel.Warning, "Rejected {Count} records to {Table}, the last at offset {Offset} of {Partition}: {Reason}")]
    public static partial void DeadLettered(ILogger logger, long count, string table, SinkPartition partition, long offset, string reason);

    [LoggerMessage(7749, LogLevel.Warning,
        "Java's connector has written {Table}. Starting at its group's offsets, which skips records that it read but did not commit")]
    public static partial void TakingOver(ILogger logger, string table);

    [LoggerMessage(7750, LogLevel.Warning, "The catalog has lost a commit to {Table} that it acknowledged; writing its records again")]
    public static partial void CommitLost(ILogger logger, string table);

    [LoggerMessage(7751, LogLevel.Warning,
        "The tables no longer have the records of {Partition} before offset {Offset}; to write them again, reset the connector's offsets")]
    public static partial void TableEmptied(ILogger logger, SinkPartition partition, long offset);

    [LoggerMessage(7752, LogLevel.Warning, "The catalog's metadata file of {Table} no longer exists; continuing from {Location}")]
    public static partial void PointerOutdated(ILogger logger, string table, string location);

    [LoggerMessage(7753, LogLevel.Warning,
        "The tables have the offsets {First} to {Last} of {Partition} from another cluster or from before a truncation; "
        + "treating the records at these offsets as new")]
    public static partial void LogDiverged(ILogger logger, long first, long last, SinkPartition partition);

    [LoggerMessage(7754, LogLevel.Information, "Rewriting the files of {Table} to widen {Columns}")]
    public static partial void Rewriting(ILogger logger, string table, string columns);

    [LoggerMessage(7755, LogLevel.Warning,
        "Skipping the updates in {Topic} that have no document; that is right only if the document was deleted meanwhile, so make sure "
        + "that the source's capture.mode is change_streams_update_full")]
    public static partial void UpdateWithoutDocument(ILogger logger, string topic);
}
