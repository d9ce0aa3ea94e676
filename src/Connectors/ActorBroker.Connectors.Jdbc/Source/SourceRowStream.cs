using System.Data.Common;
using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Streams a query's result within the open transaction.</summary>
internal static class SourceRowStream
{
    /// <summary>Yields the reader once for each row.</summary>
    public static async IAsyncEnumerable<DbDataReader> ReadAsync(
        SqlDatabase database, DbCommand command, int fetchSize, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // statement_timeout includes the time spent waiting for Kafka, so one statement might never finish a large table.
        var usesCursor = database is PostgresSqlDatabase;
        if (usesCursor)
        {
            command.CommandText = $"DECLARE connect_rows NO SCROLL CURSOR FOR ({command.CommandText}\n)";
            await command.ExecuteNonQueryAsync(cancellationToken);
            command.Parameters.Clear();
            command.CommandText = $"FETCH {fetchSize} FROM connect_rows";
        }

        long count;
        do
        {
            var isFinished = false;
            var reader = await command.ExecuteReaderAsync(cancellationToken);
            try
            {
                for (count = 0; await reader.ReadAsync(cancellationToken); count++)
                {
                    yield return reader;
                }

                if (await reader.NextResultAsync(cancellationToken))
                {
                    throw new PluginSettingsException("query.suffix", "The query and its suffix must form a single statement.");
                }

                isFinished = true;
            }
            finally
            {
                await (isFinished ? reader.DisposeAsync() : AbandonAsync(command, reader));
            }
        }
        while (usesCursor && count == fetchSize);
    }

    /// <summary>Cancels the query, because closing its reader would first receive all remaining rows.</summary>
    private static async ValueTask AbandonAsync(DbCommand command, DbDataReader reader)
    {
        try
        {
            command.Cancel();
            await reader.DisposeAsync();
        }
        catch (Exception error) when (error is DbException or OperationCanceledException or InvalidOperationException)
        {
            // The caller closes the connection next, and reports the original failure.
        }
    }
}
