using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;
using ActorBroker.Connectors.Postgres.Settings;
using Npgsql;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>
/// Reads tables in chunks between the stream's transactions. A chunk is delivered after every change that it contains, and
/// without the rows of newer changes. Transaction ids distinguish the two, so nothing is written to the database.
/// </summary>
internal sealed class IncrementalSnapshot(CaptureState state, PgCatalog catalog)
{
    /// <summary>A streamed commit is invisible only while its backend finishes it, so only recent ones need checking.</summary>
    private const int MaxRecentTransactions = 8192;

    /// <summary>Limits the rows that are fetched and discarded when large values end a chunk early.</summary>
    private const int MaxFetchSize = 256;

    private readonly CdcSettings settings = state.Settings;
    private readonly IncrementalQueue queue = state.Offset.Incremental;
    private readonly PgSession session = catalog.Session;
    private readonly Queue<uint> recent = new();
    private CapturedTable? table;
    private string[]? maxKey;
    private IncrementalChunk? chunk;
    private (CaptureRequest Request, long Lsn)? verification;

    /// <summary>Gets or sets a row of the signal table for <see cref="HandleSignalAsync"/>.</summary>
    public object?[]? Signal { get; set; }

    /// <summary>Gets whether a chunk can be read or delivered.</summary>
    public bool IsDue => IsWorking && state.Offset.Snapshot is null && state.Offset.Commit >= (verification?.Lsn ?? chunk?.Lsn ?? 0);

    public bool IsWorking => queue.Active is not null || verification is not null || settings.Requests.Current is not null;

    public void OnBegin(uint transactionId)
    {
        if (recent.Count == MaxRecentTransactions)
        {
            recent.Dequeue();
        }

        recent.Enqueue(transactionId);
    }

    public IncrementalChunk? ChunkOutdatedBy(CapturedTable changed, uint transactionId) =>
        chunk?.Table.Name.Oid == changed.Name.Oid && !chunk.Visibility.Sees(transactionId) ? chunk : null;

    /// <summary>Applies the signal. An invalid one is logged, because failing would block the stream permanently.</summary>
    public async Task HandleSignalAsync()
    {
        var (row, active) = (Signal!, queue.Active);
        var (id, type) = (row.ElementAtOrDefault(0)?.ToString(), row.ElementAtOrDefault(1) as string);
        Signal = null;
        try
        {
            var signal = SnapshotSignal.Parse(row.ElementAtOrDefault(2) as string);
            await ApplyAsync(type, signal);
            settings.Logger.SignalReceived(id, type, signal.Message);
        }
        catch (Exception error) when (error is JsonException or PluginSettingsException or ConnectDataException)
        {
            settings.Logger.SignalIgnored(id, error.Message);
        }

        if (!ReferenceEquals(active, queue.Active))
        {
            (table, maxKey, chunk) = (null, null, null);
            verification = null;
        }
    }

    /// <summary>Reads or delivers a chunk, and returns whether the offset changed.</summary>
    public async Task<bool> AdvanceAsync()
    {
        if (IsDue && chunk is null && verification is null && settings.Requests.Current is { } next)
        {
            await StartAsync(next);
        }

        if (IsDue && verification is { Request: var served })
        {
            AddRecords();
            (chunk, verification) = (null, null);
            settings.Requests.MarkServed(served);
            return true;
        }

        if (!IsDue || queue.Active is not { } request)
        {
            return false;
        }

        try
        {
            chunk ??= await ReadChunkAsync(request);
        }
        catch (Exception error) when (error is PostgresException { IsTransient: false } or NotSupportedException)
        {
            await session.ExecuteAsync("ROLLBACK");
            settings.Logger.IncrementalSnapshotFailed(request.Table, error.Message);
            state.Task.SetProblem(SubjectOf(request), $"{error.Message.TrimEnd('.')}. Fix the cause, and send the signal again.");
            Finish(request);
            return true;
        }

        if (chunk is null || !IsDue)
        {
            return false;
        }

        AddRecords();

        (queue.LastKey, chunk) = (chunk.LastKey, null);
        if (queue.LastKey is null)
        {
            settings.Logger.IncrementalSnapshotFinished(request.Table);
            state.Task.SetProblem(SubjectOf(request), null);
            Finish(request);
        }

        return true;
    }

    private static string SubjectOf(IncrementalRequest request) => $"the incremental snapshot of {request.Table}";

    private void AddRecords()
    {
        if (chunk is null)
        {
            return;
        }

        var (records, commit) = (state.Records, state.Offset.Commit);
        var source = records.Source(new(null, records.NowMicros, commit), chunk.Table, commit, "incremental");
        foreach (var row in chunk.Missing)
        {
            records.AddMissingRow(chunk.Table, row, source);
        }

        foreach (var row in chunk.Rows)
        {
            records.AddSnapshotRow(chunk.Table, row, source);
        }
    }

    /// <summary>Reads the requested keys, if any, and finds the LSN that the stream must reach.</summary>
    private async Task StartAsync(CaptureRequest request)
    {
        try
        {
            if (request.Table is null)
            {
                await state.Watch.CheckAsync(session, state.Offset);
            }
            else
            {
                chunk = await ReadAsync(await FindAsync(request.Table), (definition, visibility) =>
                    new PgKeyLookup(settings, new(settings, catalog.Mapper, definition)).ReadAsync(session, request, visibility));
            }

            if (request.Table is null || chunk is not null)
            {
                verification = (request, await session.VisibleLsnAsync(settings.Context.Time));
            }
        }
        catch (Exception error) when (error is PostgresException { IsTransient: false } or NotSupportedException or FormatException
            or ConnectDataException)
        {
            await session.ExecuteAsync("ROLLBACK");
            chunk = null;
            request.Fail(error);
        }
    }

    private void Finish(IncrementalRequest request)
    {
        queue.Remove(candidate => ReferenceEquals(candidate, request));
        (table, maxKey) = (null, null);
    }

    private async Task ApplyAsync(string? type, SnapshotSignal signal)
    {
        var patterns = signal.Tables();
        switch (type)
        {
            case "execute-snapshot" when signal.Type?.ToLowerInvariant() is not (null or "incremental"):
                throw new ConnectDataException("Only snapshots of type incremental are supported.");
            case "execute-snapshot":
                var requests = (await PgCatalog.ListAsync(session))
                    .Where(name => patterns.Matches(name.Id) && settings.Includes(name.Schema, name.Name))
                    .OrderBy(name => patterns.IndexOf(name.Id)).Select(name => signal.RequestFor(name.Id)).ToList();
                if (requests.Count == 0)
                {
                    throw new ConnectDataException("No captured table matches data-collections.");
                }

                requests.ForEach(queue.Add);
                break;
            case "stop-snapshot":
                queue.Remove(request => patterns.IsEmpty || patterns.Matches(request.Table));
                break;
            case "pause-snapshot" or "resume-snapshot":
                queue.IsPaused = type == "pause-snapshot";
                break;
            case not ("log" or "snapshot-window-open" or "snapshot-window-close"):
                throw new ConnectDataException("Expected execute-snapshot, stop-snapshot, pause-snapshot, resume-snapshot or log.");
        }
    }

    private async Task<PgTableName> FindAsync(string id) =>
        (await PgCatalog.ListAsync(session)).Find(found => found.Id == id && settings.Includes(found.Schema, found.Name))
        ?? throw new NotSupportedException("The table no longer exists or is no longer captured.");

    private async Task<IncrementalChunk?> ReadChunkAsync(IncrementalRequest request) =>
        await ReadAsync(table?.Name ?? await FindAsync(request.Table), (found, visibility) => ScanAsync(request, found, visibility));

    /// <summary>Returns null if the rows would be older than changes that are already delivered.</summary>
    private async Task<IncrementalChunk?> ReadAsync(PgTableName name, Func<PgTable, PgVisibility, Task<IncrementalChunk>> scan)
    {
        // Locking before the first query keeps the table from being rewritten after the transaction's snapshot.
        await session.ExecuteAsync($"BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; LOCK {name.Quoted} IN ACCESS SHARE MODE");
        var visibility = await session.VisibilityAsync();
        IncrementalChunk? next = null;
        if (recent.All(visibility.Sees))
        {
            recent.Clear();
            next = await scan(await catalog.DescribeAsync(name), visibility);
        }

        await session.ExecuteAsync("ROLLBACK");
        return next;
    }

    private async Task<IncrementalChunk> ScanAsync(IncrementalRequest request, PgTable definition, PgVisibility visibility)
    {
        // The unique key breaks ties, in case the surrogate key has duplicates.
        var unique = definition.CanPageBy(definition.UniqueKey) ? definition.UniqueKey : [];
        var order = request.SurrogateKey is { Length: > 0 } surrogate ? [.. unique.Prepend(surrogate).Distinct()] : unique;
        if (!definition.CanPageBy(order))
        {
            throw new NotSupportedException("The table needs a primary key, or a surrogate-key that is unique and NOT NULL.");
        }

        if (table is null || !table.Definition.Columns.SequenceEqual(definition.Columns))
        {
            table = new(settings, catalog.Mapper, definition);
            await PgCatalog.WarnAboutRowSecurityAsync(session, settings, table.Name);
        }

        var next = new IncrementalChunk(table, unique.Length > 0 ? unique : order, visibility, await session.CurrentLsnAsync());
        maxKey = maxKey?.Length == order.Length ? maxKey : await new TableScan(session, table, order).MaxKeyAsync();
        if (maxKey is null)
        {
            return next;
        }

        // With the key as a parameter, the server accepts only one statement, whatever the filter contains.
        var filter = string.IsNullOrWhiteSpace(request.Filter) ? null : request.Filter;
        var scan = new TableScan(session, table, order) { After = queue.LastKey, UpTo = maxKey, Filter = filter };
        var (rows, bytes) = (0, 0L);
        await foreach (var row in scan.ReadAsync(Math.Min(settings.Options.ChunkSize, MaxFetchSize)))
        {
            next.Add(row.Cells);
            bytes += row.Bytes;
            if (++rows == settings.Options.ChunkSize || bytes >= settings.MaxBatchBytes)
            {
                next.LastKey = row.Key;
                break;
            }
        }

        return next;
    }
}
