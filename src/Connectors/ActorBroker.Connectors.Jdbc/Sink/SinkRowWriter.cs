using System.Collections;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Writes rows in order within the open transaction, with as few statements as possible.</summary>
internal sealed class SinkRowWriter(SqlDatabase database, int batchSize)
{
    private static readonly EqualityComparer<object?[]> KeyComparer = EqualityComparer<object?[]>.Create(
        StructuralComparisons.StructuralEqualityComparer.Equals, StructuralComparisons.StructuralEqualityComparer.GetHashCode);

    /// <summary>Gets a row of the statement that is running or has failed.</summary>
    public JdbcRow? Current { get; private set; }

    public async Task WriteAsync(ArraySegment<JdbcRow> rows, CancellationToken cancellationToken)
    {
        while (rows is [var first, ..])
        {
            Current = first;
            var count = first.UpdatesFirst
                ? 1
                : rows.Take(batchSize).TakeWhile(row => ReferenceEquals(row.Write, first.Write) && !row.UpdatesFirst).Count();
            await (first.UpdatesFirst
                ? UpdateOrInsertAsync(first, cancellationToken)
                : database.WriteAsync(first.Write, Collapse(first.Write, rows[..count]), cancellationToken));
            rows = rows[count..];
            Current = null;
        }
    }

    /// <summary>Writes the rows that the database accepts, and finds the others by bisection.</summary>
    public async Task WriteIsolatingAsync(
        ArraySegment<JdbcRow> rows, Func<JdbcRow, Exception, ValueTask> reject, CancellationToken cancellationToken)
    {
        try
        {
            await database.ExecuteAsync("SAVEPOINT attempt", [], cancellationToken);
            await WriteAsync(rows, cancellationToken);
            if (database is PostgresSqlDatabase)
            {
                // Checks deferred constraints now. At the commit, a violation could not be traced to its row.
                await database.ExecuteAsync("SET CONSTRAINTS ALL IMMEDIATE", [], cancellationToken);
            }

            await database.ExecuteAsync("RELEASE SAVEPOINT attempt", [], cancellationToken);
        }
        catch (Exception error) when (database.IsBadRow(error))
        {
            await database.ExecuteAsync("ROLLBACK TO SAVEPOINT attempt; RELEASE SAVEPOINT attempt", [], cancellationToken);
            if (rows is [var row])
            {
                await reject(row, error);
                return;
            }

            await WriteIsolatingAsync(rows[..(rows.Count / 2)], reject, cancellationToken);
            await WriteIsolatingAsync(rows[(rows.Count / 2)..], reject, cancellationToken);
        }
    }

    /// <summary>Keeps the last row of each key, because a PostgreSQL statement cannot change a row twice.</summary>
    private static List<object?[]> Collapse(SqlWrite write, IEnumerable<JdbcRow> rows)
    {
        var values = rows.Select(static row => row.Values);
        return write.Operation == SqlOperation.Insert
            ? [.. values]
            : [.. values.Reverse().DistinctBy(row => row[..write.KeyCount], KeyComparer).Reverse()];
    }

    private async Task UpdateOrInsertAsync(JdbcRow row, CancellationToken cancellationToken)
    {
        var update = row.Write with { Operation = SqlOperation.Update, Columns = Available(row.Write.Columns) };
        if (await database.WriteAsync(update, [Available(row.Values)], cancellationToken) == 0
            && row.Write.Operation == SqlOperation.Upsert)
        {
            await database.WriteAsync(row.Write with { Operation = SqlOperation.Insert }, [row.Values], cancellationToken);
            row.WarnAboutPlaceholders?.Invoke();
        }

        T[] Available<T>(T[] all) => row.Available is null ? all : Array.ConvertAll(row.Available, index => all[index]);
    }
}
