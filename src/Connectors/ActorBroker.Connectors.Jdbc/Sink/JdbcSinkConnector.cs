using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Writes each delivered batch to a database in one transaction.</summary>
[Plugin("io.confluent.connect.jdbc.JdbcSinkConnector")]
internal sealed class JdbcSinkConnector : SinkConnector<JdbcSinkOptions>, IVerifiableSink
{
    private SqlDatabase database = null!;
    private SinkRowMapper mapper = null!;
    private SinkBatchWriter writer = null!;
    private SinkTaskContext task = null!;
    private SinkOffsetTable? offsetTable;
    private int retries;

    public override bool ReadsCommitted => true;

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        this.task = task;
        mapper.OnProblem = task.SetProblem;
        writer = new(Options, database, mapper, offsetTable, task);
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
            await writer.WriteAsync(records, cancellationToken);
            retries = 0;
        }
        catch (Exception error)
        {
            await database.DisposeAsync();
            mapper.ClearCache();
            cancellationToken.ThrowIfCancellationRequested();
            if (!database.IsTransient(error) && !database.IsFatalRow(error))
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

    public Task<ICopyTable> OpenCopyAsync(ConnectRecord sample, CancellationToken cancellationToken) =>
        Task.FromResult<ICopyTable>(new JdbcCopyTable(Options, SqlDatabase.Create(Options, Context, isSource: false), sample));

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
        offsetTable =
            Options.OffsetsTable is "" ? null : new(database, database.ParseTableName(Options.OffsetsTable), Context.ConnectorName);
    }
}
