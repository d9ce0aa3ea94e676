using System.Data.Common;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Writes a batch in one transaction. After an error, it finds out whether a row, a table or the server has failed.</summary>
internal sealed class SinkBatchWriter(
    JdbcSinkOptions options, SqlDatabase database, SinkRowMapper mapper, SinkOffsetTable? offsetTable, SinkTaskContext task)
{
    private const int MaxProbes = 8;

    private readonly SinkRowWriter writer = new(database, Math.Max(options.BatchSize, 1));
    private readonly HashSet<(SinkPartition, long)> reported = [];
    private readonly HashSet<(SinkPartition, long)> committed = [];
    private IReadOnlyList<SinkRecord> batch = [];

    /// <summary>The record whose report has thrown.</summary>
    private SinkRecord? untolerated;

    /// <summary>The record whose mapping or report has thrown last.</summary>
    private SinkRecord? failed;

    /// <summary>The last record of the last batch without errors.</summary>
    private SinkRecord? accepted;

    public async Task WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        committed.Clear();
        for (batch = records; batch.Count > 0;)
        {
            try
            {
                failed = null;
                await WriteBatchAsync(batch, cancellationToken);
                batch = [];
            }
            catch (Exception error) when (error is not OperationCanceledException && !IsOutage(error))
            {
                var origin = (failed ?? (error is DbException ? writer.Current?.Record : null))?.Origin;
                var left = batch.Where(record => !committed.Contains((record.Origin, record.Offset)))
                    .ToLookup(record => record.Origin == origin);
                if (!left.Contains(true) || !task.TrySuspend(left[true].First(), error))
                {
                    throw;
                }

                batch = [.. left[false]];
                mapper.ClearCache();
                await database.DisposeAsync();
                await database.OpenAsync(cancellationToken);
            }
        }

        reported.Clear();
    }

    private bool IsOutage(Exception error) => database.IsTransient(error) || database.IsFatalRow(error);

    private async Task WriteBatchAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        try
        {
            mapper.ExpireCache();
            await TransactAsync(records, isolatesErrors: false, cancellationToken);
            accepted = records[^1];
        }
        catch (Exception error) when (error is ConnectDataException || (error is DbException && !database.IsTransient(error)))
        {
            // The table may have changed, so a record is rejected only against a fresh description.
            await RollbackAsync(cancellationToken);
            mapper.ClearCache();
            failed = null;
            await WriteIsolatingAsync([.. records], cancellationToken);
        }
    }

    /// <summary>Writes the records that the database accepts, up to a rejected one that the connector does not tolerate.</summary>
    private async Task WriteIsolatingAsync(SinkRecord[] records, CancellationToken cancellationToken)
    {
        try
        {
            untolerated = null;
            await TransactAsync(records, isolatesErrors: true, cancellationToken);
        }
        catch (Exception) when (untolerated is { } bad)
        {
            await RollbackAsync(cancellationToken);
            if (Array.FindIndex(records, record => (record.Origin, record.Offset) == (bad.Origin, bad.Offset)) is > 0 and var count)
            {
                await WriteIsolatingAsync(records[..count], cancellationToken);
            }

            throw;
        }
        catch (Exception error) when (database.IsFatalRow(error))
        {
            await RollbackAsync(cancellationToken);
            if (records is not [var record])
            {
                await WriteIsolatingAsync(records[..(records.Length / 2)], cancellationToken);
                await WriteIsolatingAsync(records[(records.Length / 2)..], cancellationToken);
                return;
            }

            if (await mapper.MapAsync(record, cancellationToken) is not { } row || !await FailsAloneAsync(row, cancellationToken))
            {
                throw;
            }

            await RejectAsync(row, error, cancellationToken);
            await TransactAsync(records, isolatesErrors: true, cancellationToken);
        }

        Array.ForEach(records, task.MarkWritten);
        committed.UnionWith(records.Select(static record => (record.Origin, record.Offset)));
    }

    /// <summary>A damaged server reports an internal error for every row, so a row is at fault only while another one passes.</summary>
    private async Task<bool> FailsAloneAsync(JdbcRow row, CancellationToken cancellationToken)
    {
        var others = batch.Prepend(accepted ?? row.Record).Where(other => other.Record.Topic == row.Record.Record.Topic
            && other.Record.Value.Value is not null && (other.Origin, other.Offset) != (row.Record.Origin, row.Record.Offset)).ToList();
        foreach (var spread in others.Chunk((others.Count / MaxProbes) + 1))
        {
            if (await PassesAsync(spread[0], cancellationToken))
            {
                return !await PassesAsync(row.Record, cancellationToken) && await PassesAsync(spread[0], cancellationToken);
            }
        }

        return false;
    }

    /// <summary>Returns whether a record is written without an internal error, and rolls it back.</summary>
    private async Task<bool> PassesAsync(SinkRecord record, CancellationToken cancellationToken)
    {
        try
        {
            JdbcRow[] rows = await mapper.MapAsync(record, cancellationToken) is { } row ? [row] : [];
            await database.BeginAsync(null, cancellationToken);
            await writer.WriteAsync(rows, cancellationToken);
            return true;
        }
        catch (Exception error) when (error is ConnectDataException || database.IsBadRow(error) || database.IsFatalRow(error))
        {
            // A duplicate key shows that the server has evaluated the row.
            return error is DbException { SqlState: "23505" };
        }
        finally
        {
            await RollbackAsync(cancellationToken);
        }
    }

    /// <summary>Ends the transaction after an error, which may have closed the connection.</summary>
    private async Task RollbackAsync(CancellationToken cancellationToken)
    {
        if (database.IsOpen)
        {
            await database.RollbackAsync(cancellationToken);
            return;
        }

        await database.DisposeAsync();
        await database.OpenAsync(cancellationToken);
    }

    private async Task TransactAsync(IReadOnlyList<SinkRecord> records, bool isolatesErrors, CancellationToken cancellationToken)
    {
        // Mapping comes first because DDL would commit a MySQL transaction.
        List<JdbcRow> rows = [];
        for (var generation = -1; generation != mapper.Generation;)
        {
            generation = mapper.Generation;
            rows = await MapAsync(records, isolatesErrors, cancellationToken);
        }

        await database.BeginAsync(null, cancellationToken);
        if (offsetTable is not null)
        {
            await ClaimAsync(offsetTable, records, rows, cancellationToken);
        }

        // Grouping by table can violate a foreign key, so the second attempt keeps the records' order.
        await (isolatesErrors
            ? writer.WriteIsolatingAsync(rows.ToArray(), (row, error) => RejectAsync(row, error, cancellationToken), cancellationToken)
            : writer.WriteAsync(
                rows.GroupBy(static row => row.Write.Table).SelectMany(static table => table).ToArray(), cancellationToken));

        // The rows are locked by now. If the task pauses after this check, its successor's writes to them wait for the commit.
        await task.ConfirmLeaseAsync(cancellationToken);
        await database.CommitAsync(cancellationToken);
    }

    /// <summary>Removes the rows that the database already has, and stores the positions after the others.</summary>
    private async Task ClaimAsync(
        SinkOffsetTable table, IReadOnlyList<SinkRecord> records, List<JdbcRow> rows, CancellationToken cancellationToken)
    {
        var last = records.AggregateBy(static record => record.Origin, default(SinkRecord), static (_, record) => record).ToDictionary();
        var ends = last.ToDictionary(static one => one.Key, one => (LogPosition?)task.Locate(one.Key, one.Value.Offset + 1));
        var stored = await table.LockAsync(last.Keys, cancellationToken);
        rows.RemoveAll(row => IsStored(row.Record));
        await table.StoreAsync(ends.Where(end => !IsStored(last[end.Key])).ToDictionary(), cancellationToken);

        bool IsStored(SinkRecord record) => stored.TryGetValue(record.Origin, out var position)
            && position.Covers(record.Offset, record.LeaderEpoch) && position.MayBeIn(ends[record.Origin]!.Value.TopicId);
    }

    private async Task<List<JdbcRow>> MapAsync(IReadOnlyList<SinkRecord> records, bool isolatesErrors, CancellationToken cancellationToken)
    {
        var rows = new List<JdbcRow>(records.Count);
        foreach (var record in records.Where(record => !reported.Contains((record.Origin, record.Offset))))
        {
            try
            {
                if (await mapper.MapAsync(record, cancellationToken) is { } row)
                {
                    rows.Add(row);
                }
            }
            catch (ConnectDataException error) when (isolatesErrors)
            {
                await ReportAsync(record, error, cancellationToken);
            }
            catch (InvalidOperationException)
            {
                failed = record;
                throw;
            }
        }

        return rows;
    }

    private async ValueTask RejectAsync(JdbcRow row, Exception error, CancellationToken cancellationToken)
    {
        if (task.HasSuspensions && SqlDatabase.ViolatesForeignKey(error))
        {
            failed = row.Record;
            throw new InvalidOperationException($"A foreign key of {row.Write.Table} may be waiting for the rows of a suspended topic.");
        }

        var rejected = $"The table {row.Write.Table} rejected the record";
        var advice = await mapper.AdviseAsync(row, cancellationToken);
        ConnectDataException cause = options.TrimsErrors
            ? new($"{rejected} (SQLSTATE {(error as DbException)?.SqlState ?? "unknown"}).{advice}")
            : new($"{rejected}: {error.Message}{advice}", error);
        await ReportAsync(row.Record, cause, cancellationToken);
    }

    private async ValueTask ReportAsync(SinkRecord record, Exception cause, CancellationToken cancellationToken)
    {
        failed = untolerated = record;
        await task.ReportAsync(record, cause, cancellationToken);
        failed = untolerated = null;
        reported.Add((record.Origin, record.Offset));
    }
}
