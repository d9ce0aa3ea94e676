using System.Buffers;
using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>
/// Reads the tables in one transaction. An interrupted snapshot continues after its last key in a new transaction, but keeps its
/// first position, so the stream still has every change of the rows that were delivered.
/// </summary>
internal sealed class MySqlSnapshot(CaptureScope scope, CaptureIo io)
{
    private readonly MySqlCdcSettings settings = scope.Settings;
    private readonly MySqlRecordBuffer records = scope.Records;
    private readonly ArrayBufferWriter<byte> heldKey = new();
    private readonly ArrayBufferWriter<byte> lastKey = new();
    private EventOrigin origin = null!;
    private ConnectStruct? middleSource;
    private SnapshotPlan plan = null!;
    private TableScanCursor cursor = null!;

    // The last row is held back, because its marker depends on whether another row follows.
    private (TableSelect Select, int Table, object?[] Row, string? Marker)? held;
    private TableSelect? unfinished;
    private long rowCount;

    /// <summary>Stores the current definitions as those of the offset, whose history is lost.</summary>
    public async Task RecoverHistoryAsync()
    {
        using var session = await io.OpenAsync();
        using var start = new SnapshotStart(scope, io, session);
        await start.OpenAsync(mayLock: false);
        scope.History.Reset(start.Catalog, new BinlogOffset(scope.Offset.Place) { IsInSnapshot = true }.StorePlace(), start.Statements);
    }

    public async IAsyncEnumerable<SourceBatch> ReadAsync(bool resumes)
    {
        var mode = settings.Options.SnapshotMode;
        using var session = await io.OpenAsync();
        using var start = new SnapshotStart(scope, io, session);
        var position = mode == "never" ? await start.FindOldestAsync() : await start.OpenAsync(mayLock: !resumes);
        var now = records.NowMicros;
        if (!resumes)
        {
            scope.Offset = new(position) { IsInSnapshot = true, Seconds = now / 1_000_000, Cursor = TableScanCursor.Start };
            scope.History.Reset(start.Catalog, scope.Offset.StorePlace(), start.Statements);
            await (mode == "initial_only" ? Task.CompletedTask : new PositionCheck(scope, io).StampAsync());
            scope.MarkStart();
        }

        origin = new(now, 0, null, scope.Offset.File) { Position = scope.Offset.Position };
        plan = new(settings, scope.History.Catalog, start.Catalog);
        cursor = plan.Resume(scope.Offset.Cursor);
        foreach (var statement in start.Statements.Where(_ => scope.Offset.Cursor == TableScanCursor.Start && mode != "never"))
        {
            records.AddSchemaChange(statement, records.Source(origin, statement.Database, statement.Table, 0, "true"));
            if (records.IsFull)
            {
                yield return await io.FlushAsync(scope, isPartial: true);
            }
        }

        for (var index = cursor.Table; index < plan.Tables.Count; index++)
        {
            if (plan.Tables[index] is not { } table)
            {
                continue;
            }

            var select = await StartAsync(session, table, index == cursor.Table ? cursor.LastKey : null);
            for (var isDone = false; !isDone;)
            {
                isDone = ReadRows(session.Channel, select, index, out var rejected);
                if (records.IsFull || rejected is not null)
                {
                    yield return await FlushAsync();
                }
                else if (!isDone)
                {
                    await session.Channel.FillAsync(io.Cancellation);
                }

                if (rejected is var (place, cause))
                {
                    io.Task.Report(place, cause);
                }
            }

            // This releases the table's metadata lock. DDL that waited for it would block the table's writes.
            await session.QueryAsync("ROLLBACK TO SAVEPOINT unlocked");
            settings.Logger.SnapshotProgress(select.Table.Id, index + 1, plan.Tables.Count, rowCount);
        }

        Release("last");
        start.Dispose();
        session.Dispose();
        (scope.Offset.IsInSnapshot, scope.Offset.Cursor) = (false, null);
        yield return await io.FlushAsync(scope);
    }

    private async Task<TableSelect> StartAsync(MySqlSession session, MySqlTable table, string[]? after)
    {
        var custom = settings.Options.SelectOverrides.GetValueOrDefault(table.Name.ToString());
        var select = new TableSelect(scope.ConverterOf(table), []);
        rowCount = 0;
        try
        {
            await session.QueryAsync("SAVEPOINT unlocked");
            if (custom is null && await KeyOrder.FindAsync(session, table, table.Key) is { } order)
            {
                select = new(select.Table, table.Key, order);
            }

            await (custom is null ? session.StartQueryAsync(select.Build(after)) : select.StartCustomAsync(session, custom));
            return select;
        }
        catch (MySqlServerException error) when (custom is null
            && error.Number is MySqlErrorNumber.UnknownColumn or MySqlErrorNumber.UnknownTable)
        {
            throw new MySqlServerException(MySqlErrorNumber.TableChanged, $"{table.Name} was changed during the snapshot: {error.Message}");
        }
    }

    /// <returns>Whether the table has ended. Otherwise, the batch is full, a row was rejected, or more data is needed.</returns>
    private bool ReadRows(PacketChannel channel, TableSelect select, int table, out (string, Exception)? rejected)
    {
        rejected = null;
        while (!records.IsFull && channel.TryRead(out var packet))
        {
            if (select.IsEnd(packet.Span))
            {
                return true;
            }

            var row = select.Read(packet.Span, out var failure);
            var continues = held?.Table == table;
            Release(held?.Marker == "first" ? "first" : continues ? held!.Value.Marker : "last_in_data_collection", endsTable: !continues);
            if (failure is not null)
            {
                rejected = (select.Table.Describe(row), failure);
                return false;
            }

            var startsTable = rowCount == 0 && (table != cursor.Table || cursor.LastKey is null);
            held = (select, table, row, !startsTable ? null : table == 0 ? "first" : "first_in_data_collection");
            rowCount++;
            records.Bytes += packet.Length;
            heldKey.ResetWrittenCount();
            heldKey.Write(select.KeyPart(packet.Span));
        }

        return false;
    }

    private void Release(string? marker, bool endsTable = true)
    {
        if (held is not var (select, table, row, _))
        {
            return;
        }

        var name = select.Table.Definition.Name;
        middleSource = marker is null ? middleSource ?? records.Source(origin, name.Database, name.Table, 0, "true") : null;
        records.AddSnapshotRow(select.Table, row, middleSource ?? records.Source(origin, name.Database, name.Table, 0, marker));
        if (endsTable || unfinished != select)
        {
            cursor = plan.StartOf(endsTable ? table + 1 : table);
        }

        (held, unfinished) = (null, endsTable ? null : select);
        lastKey.ResetWrittenCount();
        lastKey.Write(heldKey.WrittenSpan);
    }

    private ValueTask<SourceBatch> FlushAsync()
    {
        scope.Offset.Cursor = unfinished is { IsOrdered: true } ? cursor with { LastKey = unfinished.KeyOf(lastKey.WrittenSpan) } : cursor;
        return io.FlushAsync(scope, isPartial: unfinished is { IsOrdered: false });
    }
}
