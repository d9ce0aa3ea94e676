using System.Data.Common;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Writes each delivered batch to a database in one transaction.</summary>
[Plugin("io.confluent.connect.jdbc.JdbcSinkConnector")]
internal sealed class JdbcSinkConnector : SinkConnector<JdbcSinkOptions>
{
    private readonly HashSet<(SinkPartition, long)> reported = [];
    private SqlDatabase database = null!;
    private SinkRowMapper mapper = null!;
    private SinkRowWriter writer = null!;
    private SinkTaskContext task = null!;
    private SinkOffsetTable? offsetTable;
    private int retries;

    /// <summary>The record whose report has thrown.</summary>
    private SinkRecord? untolerated;

    public override bool ReadsCommitted => true;

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        this.task = task;
        return default;
    }

    public override async ValueTask OpenAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        if (offsetTable is null)
        {
            return;
        }

        // The group is ahead of the table if the database was restored from a backup.
        await database.OpenAsync(cancellationToken);
        await offsetTable.CreateAsync(cancellationToken);
        task.SetProblem("offsets.table", offsetTable.Problem);
        await database.BeginAsync(null, cancellationToken);
        var stored = await offsetTable.LockAsync(partitions, cancellationToken);
        await database.CommitAsync(cancellationToken);
        Dictionary<SinkPartition, LogPosition?> valid = [];
        foreach (var partition in partitions.Where(stored.ContainsKey))
        {
            var position = await task.ValidateAsync(partition, stored[partition], cancellationToken);
            task.Seek(partition, position);
            if (position != stored[partition])
            {
                valid[partition] = position;
            }
        }

        if (valid.Count > 0)
        {
            // No row was locked during the validation, so the previous owner may have written meanwhile.
            await database.BeginAsync(null, cancellationToken);
            var current = await offsetTable.LockAsync(valid.Keys, cancellationToken);
            var unchanged = valid.Where(one => current.GetValueOrDefault(one.Key) == stored[one.Key]).ToDictionary();
            await offsetTable.StoreAsync(unchanged, cancellationToken);
            await database.CommitAsync(cancellationToken);
        }
    }

    public override async ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (records.Count == 0)
        {
            return;
        }

        try
        {
            await database.OpenAsync(cancellationToken);
            await WriteBatchAsync(records, cancellationToken);
            reported.Clear();
            retries = 0;
        }
        catch (Exception error)
        {
            await database.DisposeAsync();
            mapper.ClearCache();
            cancellationToken.ThrowIfCancellationRequested();
            if (!database.IsTransient(error))
            {
                throw;
            }

            // An outage fails the task at worst. It never sends good records to the dead-letter topic.
            throw retries++ < Options.MaxRetries
                ? new RetriableConnectException(
                    $"Failed to write to the database: {error.Message}", error) { RetryAfter = Options.RetryBackoff }
                : new IOException(
                    $"Failed to write to the database after {Options.MaxRetries} retries (max.retries): {error.Message}", error);
        }
    }

    public override async Task<bool> AlterOffsetsAsync(
        IReadOnlyDictionary<SinkPartition, long?> offsets, CancellationToken cancellationToken)
    {
        if (offsetTable is not null)
        {
            await database.OpenAsync(cancellationToken, retry: false);
            await offsetTable.CreateAsync(cancellationToken);
            var positions = offsets.ToDictionary(
                static one => one.Key, static one => one.Value is { } offset ? LogPosition.At(offset) : default(LogPosition?));
            await offsetTable.StoreAsync(positions, cancellationToken);
        }

        return true;
    }

    public override async ValueTask DisposeAsync()
    {
        await (database?.DisposeAsync() ?? default);
        await base.DisposeAsync();
    }

    protected override void Configure()
    {
        PluginSettingError? error = Options switch
        {
            { DeletesRows: true, KeyMode: not JdbcKeyMode.RecordKey } => new("delete.enabled", "Deletes need pk.mode=record_key."),
            { InsertMode: not JdbcInsertMode.Insert, KeyMode: JdbcKeyMode.None } =>
                new("pk.mode", "Upserts and updates need a key. Set pk.mode."),
            { KeyMode: JdbcKeyMode.None, KeyFields.Count: > 0 } =>
                new("pk.fields", "It has no effect with pk.mode=none. Set pk.mode, or remove it."),
            { KeyMode: JdbcKeyMode.Kafka, KeyFields.Count: not (0 or 3) } =>
                new("pk.fields", "With pk.mode=kafka, name three columns: the topic, the partition and the offset."),
            { TableNameFormat: "" } => new("table.name.format", "The name must not be empty."),
            { OffsetsTable: [_, ..] name } when name.Split('.') is not ([not ""] or [not "", not ""]) =>
                new("offsets.table", "Expected table or schema.table."),
            _ => null,
        };
        database = error is null ? SqlDatabase.Create(Options, Context, isSource: false) : throw new PluginSettingsException([error]);
        mapper = new(Options, database, Context);
        writer = new(database, Math.Max(Options.BatchSize, 1));
        offsetTable =
            Options.OffsetsTable is "" ? null : new(database, database.ParseTableName(Options.OffsetsTable), Context.ConnectorName);
    }

    private async Task WriteBatchAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        try
        {
            mapper.ExpireCache();
            await TransactAsync(records, isolatesErrors: false, cancellationToken);
        }
        catch (Exception error) when (error is ConnectDataException || (error is DbException && !database.IsTransient(error)))
        {
            // The table may have changed, so a record is rejected only against a fresh description.
            await RollbackAsync(cancellationToken);
            mapper.ClearCache();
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

            var row = await mapper.MapAsync(record, cancellationToken);
            await ReportAsync(record, row is { } mapped ? Explain(mapped, error) : error, cancellationToken);
            await TransactAsync(records, isolatesErrors: true, cancellationToken);
        }

        Array.ForEach(records, task.MarkWritten);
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
        var rows = await MapAsync(records, isolatesErrors, cancellationToken);
        await database.BeginAsync(null, cancellationToken);
        if (offsetTable is not null)
        {
            await ClaimAsync(offsetTable, records, rows, cancellationToken);
        }

        // Grouping by table can violate a foreign key, so the second attempt keeps the records' order.
        await (isolatesErrors
            ? writer.WriteIsolatingAsync(
                rows.ToArray(), (row, error) => ReportAsync(row.Record, Explain(row, error), cancellationToken), cancellationToken)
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
        }

        return rows;
    }

    private ConnectDataException Explain(JdbcRow row, Exception error) => Options.TrimsErrors
        ? new($"The table {row.Write.Table} rejected the record (SQLSTATE {(error as DbException)?.SqlState ?? "unknown"}).")
        : new($"The table {row.Write.Table} rejected the record: {error.Message}", error);

    private async ValueTask ReportAsync(SinkRecord record, Exception cause, CancellationToken cancellationToken)
    {
        untolerated = record;
        await task.ReportAsync(record, cause, cancellationToken);
        untolerated = null;
        reported.Add((record.Origin, record.Offset));
    }
}
