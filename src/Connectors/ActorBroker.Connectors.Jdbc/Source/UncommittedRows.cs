using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>
/// Finds the rows of open transactions on MySQL, by comparing a dirty read with a committed one. That takes no lock, and unlike the
/// server's list of transactions it needs no privilege and is never stale.
/// </summary>
internal sealed class UncommittedRows(JdbcSourceOptions options, SqlDatabase database, TableQuery query, TimeProvider time)
{
    private const int MaxPositions = 50_000;

    private static readonly TimeSpan WarningDelay = TimeSpan.FromMinutes(1);

    private (long Position, long Since)? blocker;

    /// <summary>Returns the id or timestamp before which a poll may read, or null if it must not read anything yet.</summary>
    public async Task<long?> FindBoundAsync(long? from, SourceTaskContext task, CancellationToken cancellationToken)
    {
        var dirty = await CountAsync("READ UNCOMMITTED", from, "DESC", cancellationToken);
        var committed = dirty is [] ? [] : (await CountAsync("READ COMMITTED", dirty[^1].Position, "", cancellationToken)).ToDictionary();
        var oldest = dirty.FindLastIndex(one => one.Rows > committed.GetValueOrDefault(one.Position));
        blocker = oldest < 0 ? null : blocker?.Position == dirty[oldest].Position ? blocker : (dirty[oldest].Position, time.GetTimestamp());
        task.SetProblem(
            $"rows of {query}",
            blocker is { Since: var since } && time.GetElapsedTime(since) > WarningDelay
                ? "An open transaction has held back newer rows for over a minute. End it, or set wait.for.open.transactions=false."
                : null);

        // A transaction that reaches far back may have still older rows.
        return dirty is [] || (dirty.Count == MaxPositions && oldest > MaxPositions / 2) ? null
            : oldest < 0 ? long.CreateSaturating((Int128)dirty[0].Position + 1)
            : dirty[oldest].Position;
    }

    private async Task<List<(long Position, long Rows)>> CountAsync(
        string isolation, long? from, string order, CancellationToken cancellationToken)
    {
        var sql = $"SELECT {query.Major}, COUNT(*) FROM {query.Source} WHERE {query.Major} "
            + $"{(from is null ? "IS NOT NULL" : $">= {database.Parameter(0)}")} GROUP BY 1 ORDER BY 1 {order} LIMIT {MaxPositions}";
        List<(long, long)> counts = [];
        await database.BeginAsync(isolation, cancellationToken);
        await using (var command = database.CreateCommand(sql, from is { } low ? [query.MajorParameter(low)] : []))
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
        {
            while (await reader.ReadAsync(cancellationToken))
            {
                // A zero date is null.
                if (database.ReadValue(reader, 0, options.UsesTimestamp ? SqlKind.Timestamp : SqlKind.Int64) is long position)
                {
                    counts.Add((position, reader.GetInt64(1)));
                }
            }
        }

        await database.CommitAsync(cancellationToken);
        return counts;
    }
}
