using ActorBroker.Connect;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Jdbc.Databases;

internal static partial class JdbcLog
{
    [LoggerMessage(7540, LogLevel.Warning, "Failed to connect to the database (attempt {Attempt} of {Attempts}): {Reason}")]
    public static partial void ConnectionFailed(this ILogger logger, int attempt, int attempts, string reason);

    [LoggerMessage(7541, LogLevel.Information, "Created the table {Table}")]
    public static partial void TableCreated(this ILogger logger, SqlTableName table);

    [LoggerMessage(7542, LogLevel.Information, "Added the column {Column} to the table {Table}")]
    public static partial void ColumnAdded(this ILogger logger, string column, SqlTableName table);

    [LoggerMessage(7547, LogLevel.Information, "Changed the column {Column} of the table {Table}: {Statement}")]
    public static partial void ColumnChanged(this ILogger logger, string column, SqlTableName table, string statement);

    [LoggerMessage(7549, LogLevel.Warning,
        "Offset {Offset} of {Partition} adds a row to {Table} without the values of {Columns}, which the "
        + "source did not send. Set REPLICA IDENTITY FULL on the source table, and take an incremental snapshot")]
    public static partial void PlaceholderInserted(
        this ILogger logger, long offset, SinkPartition partition, SqlTableName table, string columns);

    [LoggerMessage(7543, LogLevel.Warning, "Failed to read {Source}; retrying: {Reason}")]
    public static partial void QueryFailed(this ILogger logger, string source, string reason);

    [LoggerMessage(7544, LogLevel.Warning, "No table matches the connector's settings; waiting for one to be created")]
    public static partial void NoTables(this ILogger logger);

    [LoggerMessage(7545, LogLevel.Warning, "Cannot see other users' open transactions, so rows that commit late can be missed. "
        + "Grant pg_read_all_stats to the connector's user, or set timestamp.delay.interval.ms")]
    public static partial void TransactionsHidden(this ILogger logger);

    [LoggerMessage(7546, LogLevel.Warning, "A database transaction has been open for {Seconds} s, and holds back newer rows. "
        + "End it, or set wait.for.open.transactions=false")]
    public static partial void HeldBack(this ILogger logger, long seconds);
}
