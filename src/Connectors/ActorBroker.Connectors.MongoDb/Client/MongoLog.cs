using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.MongoDb.Client;

internal static partial class MongoLog
{
    [LoggerMessage(7700, LogLevel.Warning, "Lost the connection to MongoDB: {Reason}. Reconnecting in {DelayMs} ms")]
    public static partial void MongoReconnecting(this ILogger logger, string reason, long delayMs);

    [LoggerMessage(7701, LogLevel.Information, "Snapshot of {Collection}: read {Documents} documents")]
    public static partial void CollectionRead(this ILogger logger, string collection, long documents);

    [LoggerMessage(7702, LogLevel.Warning, "{Collection} is not captured: it is of type {Type}, for which MongoDB reports no changes")]
    public static partial void CollectionNotCaptured(this ILogger logger, string collection, string type);

    [LoggerMessage(7703, LogLevel.Warning,
        "The oplog no longer has the stored position, so a new snapshot starts. The topics will lack the deletes since that position")]
    public static partial void OplogPositionLost(this ILogger logger);

    [LoggerMessage(7704, LogLevel.Warning, "Skipped an oversized change to document {Id} of {Collection}, as configured")]
    public static partial void OversizedChangeSkipped(this ILogger logger, string id, string collection);

    [LoggerMessage(7705, LogLevel.Warning, "Ignored signal {Id}: {Reason}")]
    public static partial void MongoSignalIgnored(this ILogger logger, string id, string reason);

    [LoggerMessage(7706, LogLevel.Information, "Received signal {Id} of type {Type} {Message}")]
    public static partial void MongoSignalReceived(this ILogger logger, string id, string type, string? message);

    [LoggerMessage(7707, LogLevel.Information, "Finished the incremental snapshot of {Collection}")]
    public static partial void CollectionReadAgain(this ILogger logger, string collection);

    [LoggerMessage(7708, LogLevel.Warning, "Abandoned the incremental snapshot of {Collection}: {Reason}")]
    public static partial void CollectionAbandoned(this ILogger logger, string collection, string reason);

    [LoggerMessage(7709, LogLevel.Warning, "No collection matches the filters. Names have the form database.collection")]
    public static partial void NoCollectionMatches(this ILogger logger);

    [LoggerMessage(7710, LogLevel.Warning, "MongoDB reported {Operation} for {Collection}. The topics get no records for its documents")]
    public static partial void NamespaceChanged(this ILogger logger, string operation, string collection);

    [LoggerMessage(7720, LogLevel.Warning, "Skipped the record at offset {Offset} of {Partition}, as configured: {Reason}")]
    public static partial void MongoRecordSkipped(this ILogger logger, long offset, string partition, string reason);

    [LoggerMessage(7721, LogLevel.Warning, "Skipped a change stream event of type {Operation}, which changes no document")]
    public static partial void StreamEventSkipped(this ILogger logger, string operation);
}
