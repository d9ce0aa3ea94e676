using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Commands;

/// <summary>The log events of the SQL service.</summary>
internal static partial class SqlServiceTrace
{
    public const string Category = "ActorBroker.Sql";

    [LoggerMessage(8250, LogLevel.Warning, "Skipped the command at offset {Offset} of {Topic}: {Reason}")]
    public static partial void CommandSkipped(ILogger logger, long offset, string topic, string reason);

    [LoggerMessage(8251, LogLevel.Information, "{Principal} executed SQL command {Offset}: {CommandId}")]
    public static partial void CommandExecuted(ILogger logger, string principal, long offset, string commandId);

    [LoggerMessage(8252, LogLevel.Warning, "Query {QueryId} failed and restarts in {BackoffMs} ms: {Reason}")]
    public static partial void QueryFailed(ILogger logger, string queryId, long backoffMs, string reason);

    [LoggerMessage(8253, LogLevel.Warning, "Failed to {Operation}: {Reason}")]
    public static partial void OperationFailed(ILogger logger, string operation, string reason);

    [LoggerMessage(8254, LogLevel.Information, "Removed a member that no longer runs on {Host} from group {GroupId}")]
    public static partial void MemberEvicted(ILogger logger, string host, string groupId);

    [LoggerMessage(8270, LogLevel.Warning, "Failed to load SQL functions from {Path}: {Reason}")]
    public static partial void FunctionsNotLoaded(ILogger logger, string path, string reason);

    [LoggerMessage(8271, LogLevel.Warning, "RocksDB is unavailable, so persistent queries hold their state in memory: {Reason}")]
    public static partial void RocksDbUnavailable(ILogger logger, string reason);
}
