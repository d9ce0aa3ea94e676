using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.History;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>
/// Takes incremental snapshots. A chunk is read once all streamed changes are visible, and is delivered when the stream reaches the
/// position after the read. Rows that the stream changes meanwhile are left out, because their change records are at least as new.
/// </summary>
internal sealed class ChunkedSnapshot(CaptureScope scope, CaptureIo io, TransactionDecoder decoder)
{
    private readonly MySqlCdcSettings settings = scope.Settings;
    private BinlogChunk? chunk;

    public bool IsWorking => chunk is not null || Queue.Active is not null || settings.Requests.Current is not null;

    public bool NeedsChunk => IsWorking && chunk is null;

    private IncrementalQueue Queue => scope.Offset.Incremental;

    public void Observe(TableConverter table, object?[]? before, object?[]? after, bool hasRecord)
    {
        if (table.IsSignalTable && before is null && after is [var id, string type, var data, ..]
            && settings.Options.SignalChannels.Contains("source"))
        {
            Signal($"{id}", type, data as string);
        }

        // A change that the settings skip has no record that could replace the chunk's row.
        if (hasRecord && chunk is not null && chunk.Table?.Id == table.Id && chunk.CatalogVersion == decoder.DefinitionsVersion)
        {
            foreach (var row in new[] { before, after }.OfType<object?[]>())
            {
                chunk.Changed(row);
            }
        }
    }

    public void Signal(string id, string type, string? data)
    {
        try
        {
            var signal = type.StartsWith("snapshot-window-", StringComparison.Ordinal) ? null : SnapshotSignal.Parse(data);
            switch (type)
            {
                case "execute-snapshot":
                    var patterns = signal!.Tables();
                    var tables = scope.History.Catalog.Tables.Select(static table => table.Name).Where(settings.Captures)
                        .Select(static name => name.ToString()).Where(patterns.Matches).OrderBy(patterns.IndexOf).ToList();
                    tables.ForEach(table => Queue.Add(signal.RequestFor(table)));
                    if (tables.Count == 0)
                    {
                        settings.Logger.SignalIgnored(id, "No captured table matches its data-collections.");
                    }

                    break;
                case "stop-snapshot":
                    var stopped = signal!.Tables();
                    Queue.Remove(request => stopped.IsEmpty || stopped.Matches(request.Table));
                    break;
                case "pause-snapshot" or "resume-snapshot":
                    Queue.IsPaused = type == "pause-snapshot";
                    break;
                case "log":
                    settings.Logger.SignalMessage(id, signal!.Message ?? "");
                    break;
                case var _ when signal is not null:
                    throw new JsonException($"The type {type} is not supported.");
            }
        }
        catch (Exception error) when (error is JsonException or PluginSettingsException)
        {
            settings.Logger.SignalIgnored(id, error.Message);
        }

        chunk = ReferenceEquals(chunk?.Request, Queue.Active) ? chunk : null;
    }

    public async Task ReadAsync()
    {
        if (settings.Requests.Current is { } verification)
        {
            await ReadAsync(verification);
            return;
        }

        if (Queue.Active is not { } request)
        {
            return;
        }

        var table = Find(request.Table);
        IReadOnlyList<string> key = request.SurrogateKey is { Length: > 0 } surrogate ? [surrogate] : table?.Key ?? [];
        chunk = new BinlogChunk(request, decoder.DefinitionsVersion);
        var session = await io.SharedAsync();
        if (table is null || key.Count == 0 || key.Any(name => table.IndexOf(name) < 0))
        {
            chunk.Problem = table is null
                ? "The table is not captured."
                : "The table has no primary key. Set surrogate-key to a unique column.";
        }
        else
        {
            try
            {
                await AwaitVisibilityAsync(session);
                var order = table.AreRequired(key) ? await KeyOrder.FindAsync(session, table, key) : null;
                var select = new TableSelect(scope.ConverterOf(table, request.SurrogateKey), key, order);
                await FillAsync(chunk, session, select, table.Key.Count > 0 ? table.Key : key);
            }
            catch (Exception error) when (error is MySqlServerException { IsTransient: false } or PluginSettingsException)
            {
                chunk.Problem = error.Message;
            }
        }

        chunk.End = await scope.Server.ReadPositionAsync(session);
    }

    /// <summary>Adds the chunk's rows if the stream has reached its end, and returns whether it did.</summary>
    public bool Deliver(BinlogFramer stream)
    {
        if (chunk is not { End: { } end } ready || new BinlogPosition(stream.File, stream.Position).CompareByFile(end) < 0)
        {
            return false;
        }

        // After DDL, the chunk may have the wrong definition, or rows that were truncated.
        chunk = null;
        if (ready.CatalogVersion != decoder.DefinitionsVersion && ready.Verification is not { Table: null })
        {
            return false;
        }

        ready.Rejected.ForEach(rejected => io.Task.Report(rejected.Place, rejected.Cause));
        if (ready.Table is { Definition.Name: var name } table)
        {
            var origin = new EventOrigin(scope.Records.NowMicros, scope.Offset.ServerId, decoder.Origin.Gtid, stream.File)
            {
                Position = stream.Position,
                Thread = decoder.Origin.Thread,
            };
            var source = scope.Records.Source(origin, name.Database, name.Table, 0, "incremental");

            // Deletes come first, because a copy may compare keys without case.
            foreach (var row in ready.Rows.Skip(ready.Existing).OfType<object?[]>())
            {
                scope.Records.AddChange(table, row, null, origin, 0);
            }

            foreach (var row in ready.Rows.Take(ready.Existing).OfType<object?[]>())
            {
                scope.Records.AddSnapshotRow(table, row, source);
            }
        }

        if (ready.Verification is { } served)
        {
            settings.Requests.MarkServed(served);
            return true;
        }

        Queue.LastKey = ready.LastKey;
        if (ready.Problem is not null || !ready.HasMore)
        {
            Finish(ready);
        }

        return true;
    }

    private MySqlTable? Find(string name) =>
        scope.History.Catalog.Tables.FirstOrDefault(table => table.Name.ToString() == name && settings.Captures(table.Name));

    /// <summary>Reads the requested keys. A request to catch up is a chunk without rows.</summary>
    private async Task ReadAsync(CaptureRequest request)
    {
        var next = new BinlogChunk(new(request.Table ?? "", null, null), decoder.DefinitionsVersion) { Verification = request };
        try
        {
            if (request.Table is null || await TryReadKeysAsync(next, request))
            {
                next.End = await scope.Server.ReadPositionAsync(await io.SharedAsync());
                chunk = next;
                return;
            }

            request.Shrink();
        }
        catch (Exception error) when (error is MySqlServerException { IsTransient: false } or NotSupportedException or FormatException
            or ConnectDataException or BinlogException)
        {
            request.Fail(error);
        }

        // The rest of the result is unread.
        io.CloseShared();
    }

    /// <returns>False if the rows exceed a batch.</returns>
    private async Task<bool> TryReadKeysAsync(BinlogChunk target, CaptureRequest request)
    {
        var session = await io.SharedAsync();
        target.Table = scope.ConverterOf(Find(request.Table!) ?? throw new NotSupportedException("The table is not captured."));
        var lookup = new KeyLookup(settings, target.Table, request.Keys);
        var select = new TableSelect(target.Table, []);
        target.Identity = lookup.Columns;

        // Without GTIDs, only a row's lock shows that a streamed transaction is still committing.
        var locks = !scope.Server.HasGtids;
        await (locks ? session.QueryAsync("SET TRANSACTION ISOLATION LEVEL READ COMMITTED") : AwaitVisibilityAsync(session));
        await session.StartQueryAsync(select.Build(null, lookup.Condition()) + (locks ? " LOCK IN SHARE MODE" : ""));
        for (var bytes = 0L; await session.Channel.ReadAsync(io.Cancellation) is var packet && !select.IsEnd(packet.Span);)
        {
            if (bytes > settings.MaxBatchBytes && request.CanShrink)
            {
                return false;
            }

            bytes += packet.Length;
            var row = select.Read(packet.Span, out var failure);
            target.Add(failure is null ? row : throw failure, null);
        }

        target.AddMissing(lookup.EmptyRows());
        return true;
    }

    private void Finish(BinlogChunk last)
    {
        Queue.Remove(request => ReferenceEquals(request, last.Request));
        io.Task.SetProblem($"incremental snapshot of {last.Request.Table}", last.Problem);
        if (last.Problem is null)
        {
            settings.Logger.IncrementalSnapshotFinished(last.Request.Table);
        }
        else
        {
            settings.Logger.SignalIgnored($"for {last.Request.Table}", last.Problem);
        }
    }

    // The server sends a transaction to its replicas before other sessions can see it.
    private async Task AwaitVisibilityAsync(MySqlSession session)
    {
        if (!scope.Server.HasGtids)
        {
            // Transactions become visible in the order of the binlog.
            var signals = scope.History.Catalog.Tables.FirstOrDefault(table => table.Name.ToString() == settings.Options.SignalTable);
            await session.QueryAsync(signals is not null && !settings.Options.IsReadOnly
                ? $"INSERT INTO {signals.Name.Quoted} VALUES ('{Guid.NewGuid()}', 'snapshot-window-open', NULL)"
                : throw new PluginSettingsException(
                    "read.only", "Without gtid_mode=ON, an incremental snapshot must write to the signal table."));
            return;
        }

        while (!await IsVisibleAsync(session))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), settings.Context.Time, io.Cancellation);
        }
    }

    private async Task<bool> IsVisibleAsync(MySqlSession session)
    {
        if (!scope.Server.IsMariaDb)
        {
            return decoder.Origin.Gtid is not { } last
                || await session.ScalarAsync($"SELECT GTID_SUBSET({MySqlSession.Literal(last)}, @@global.gtid_executed)") == "1";
        }

        var status = await session.QueryAsync("SHOW STATUS LIKE 'binlog\\_snapshot\\_%'");
        return decoder.Origin.Gtid is null
            || new BinlogPosition(status[0][1]!, MySqlServerInfo.Number(status[1][1])).CompareByFile(scope.Offset.Place) >= 0;
    }

    private async Task FillAsync(BinlogChunk target, MySqlSession session, TableSelect select, IReadOnlyList<string> identity)
    {
        var (limit, bytes) = (settings.Options.ChunkSize, 0L);
        (target.Table, target.LastKey) = (select.Table, Queue.LastKey);
        target.Identity = [.. identity.Select(select.Table.Definition.IndexOf)];
        await session.StartQueryAsync($"{select.Build(Queue.LastKey, target.Request.Filter)} LIMIT {limit}");
        for (var count = 1; await session.Channel.ReadAsync(io.Cancellation) is var packet && !MySqlSession.IsEnd(packet.Span); count++)
        {
            // The rest of a chunk of wide rows is dropped, and is read again with the next chunk.
            target.HasMore = count == limit || bytes >= settings.MaxBatchBytes;
            if (bytes < settings.MaxBatchBytes)
            {
                bytes += packet.Length;
                target.Add(select.Read(packet.Span, out var failure), failure);
                target.LastKey = select.KeyOf(select.KeyPart(packet.Span));
            }
        }
    }
}
