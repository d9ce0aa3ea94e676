using System.Runtime.InteropServices;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Events;

/// <summary>The values of <c>source</c> that the records of a transaction share, boxed once.</summary>
internal sealed class EventOrigin(long micros, long serverId, string? gtid, string file)
{
    public object Millis { get; } = micros / 1000;

    public object Micros { get; } = micros;

    public object Nanos { get; } = micros * 1000;

    public object ServerId { get; } = serverId;

    public string? Gtid { get; } = gtid;

    public string File { get; } = file;

    public object Position { get; set; } = 0L;

    public object? Thread { get; set; }

    public string? Query { get; set; }
}

/// <summary>Builds Debezium's records and collects them for the next batch.</summary>
internal sealed class MySqlRecordBuffer(MySqlCdcSettings settings)
{
    /// <summary>The Debezium release whose format the records have.</summary>
    private const string FormatVersion = "3.7.1.Final";

    private static readonly object FirstRow = 0;

    private readonly MySqlCdcOptions options = settings.Options;
    private readonly string skipped = string.Concat(settings.Options.SkippedOperations.Except(["none"]));
    private readonly Dictionary<string, long> counts = [];
    private readonly ConnectHeader[] headers = !settings.Options.ContextHeaders ? [] :
    [
        new("__debezium.context.connectorLogicalName", settings.Options.TopicPrefix),
        new("__debezium.context.taskId", "0"),
        new("__debezium.context.connectorName", settings.ConnectorName),
        new("__debezium.context.runId", Guid.CreateVersion7().ToString()),
    ];

    private List<ConnectRecord> records = [];
    private long maxBytes = settings.MaxBatchBytes;
    private EventOrigin? processed;
    private string? transaction;
    private long total;

    public MySqlEventSchemas Schemas { get; init; } = new(settings.ConnectorName);

    public int Count => records.Count;

    public bool IsFull => records.Count >= options.MaxBatchSize || Bytes >= maxBytes;

    /// <summary>Gets or sets the size of the row data that was read for this batch.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets or sets whether records are only counted, because they were delivered before a restart.</summary>
    public bool IsReplaying { get; set; }

    public long NowMicros => EpochMicros.From(settings.Context.Time.GetUtcNow().UtcDateTime);

    public List<ConnectRecord> Take()
    {
        var batch = records;
        (records, Bytes, processed, maxBytes) = (new(batch.Count), 0, null, settings.MaxBatchBytes);
        return batch;
    }

    public ConnectStruct Source(EventOrigin origin, string database, string? table, int row, string? snapshot = null) => new(
        Schemas.Source,
        [
            FormatVersion, settings.ConnectorName, options.TopicPrefix, origin.Millis, snapshot, database, null, origin.Micros,
                origin.Nanos,
            table, origin.ServerId, origin.Gtid, origin.File, origin.Position, row == 0 ? FirstRow : row, origin.Thread, origin.Query,
        ]);

    public void AddSnapshotRow(TableConverter table, object?[] row, ConnectStruct source) =>
        Add(table.Topic, table.Key(row), Envelope(table, "r", null, row, source, null), headers);

    /// <summary>Adds an insert, an update or a delete; or without rows, a truncation.</summary>
    public void AddChange(TableConverter table, object?[]? before, object?[]? after, EventOrigin origin, int row)
    {
        if (before is null || after is null)
        {
            Emit(after is not null ? "c" : before is not null ? "d" : "t", before, after, headers);
        }
        else if (!skipped.Contains('u') && table.KeyDiffers(before, after))
        {
            Emit("d", before, null, [new("__debezium.newkey", table.Key(after)), .. headers]);
            Emit("c", null, after, [new("__debezium.oldkey", table.Key(before)), .. headers]);
        }
        else if (!options.SkipsUnchanged || table.ValueDiffers(before, after))
        {
            Emit("u", before, after, headers);
        }

        void Emit(string operation, object?[]? old, object?[]? current, ConnectHeader[] attached)
        {
            if (skipped.Contains(operation[0]))
            {
                return;
            }

            var key = table.Key(current ?? old);
            var source = Source(origin, table.Definition.Name.Database, table.Definition.Name.Table, row);
            var order = transaction is null ? null : new ConnectStruct(
                DebeziumSchemas.TransactionBlock,
                    [transaction, ++total, ++CollectionsMarshal.GetValueRefOrAddDefault(counts, table.Id, out _)]);
            Add(table.Topic, key, Envelope(table, operation, old, current, source, order), attached);
            if (operation == "d" && options.Tombstones)
            {
                Add(table.Topic, key, null, attached);
            }
        }
    }

    public void AddSchemaChange(SchemaChange change, ConnectStruct source)
    {
        var isCaptured = change.Table is { Length: > 0 } table
            ? settings.Captures(new(change.Database, table))
            : change.Database == "" || settings.IncludesDatabase(change.Database);
        if (options.PublishesDdl && settings.Tracks(change.Database) && (isCaptured || !options.OnlyCapturedTables))
        {
            object?[] value = [source, NowMicros / 1000, change.Database, null, change.Ddl,
                MySqlEventSchemas.Describe(change.Change, options.IncludesComments)];
            Bytes += 8L * change.Ddl.Length;
            Add(options.TopicPrefix, new(Schemas.ChangeKey, [change.Database]), new(Schemas.ChangeValue, value), [], partition: 0);
        }
    }

    public void BeginTransaction(EventOrigin origin, long position)
    {
        // Reads the clock again, so that no record is processed before its commit time.
        processed = processed is not null && (long)processed.Micros >= (long)origin.Micros ? processed : null;
        if (options.TransactionMetadata)
        {
            (transaction, total) = (origin.Gtid ?? $"file={origin.File},pos={position}", 0);
            counts.Clear();
            AddBoundary(["BEGIN", transaction, null, null, origin.Millis]);
        }
    }

    public void EndTransaction(EventOrigin origin)
    {
        if (transaction is not null)
        {
            var tables = new ConnectMap();
            foreach (var (table, count) in counts)
            {
                tables[table] = new ConnectStruct(DebeziumSchemas.TableCount, [table, count]);
            }

            AddBoundary(
                ["END", transaction, total, JavaHashOrder.Apply(tables).Select(static entry => entry.Value).ToArray(), origin.Millis]);
            transaction = null;
        }
    }

    public void AddHeartbeat() => Add(
        settings.Topic(options.HeartbeatPrefix, options.TopicPrefix),
        new(DebeziumSchemas.HeartbeatKey, [options.TopicPrefix]),
        new(DebeziumSchemas.HeartbeatValue, [NowMicros / 1000]),
        []);

    private void AddBoundary(object?[] value) => Add(
        settings.Topic(options.TopicPrefix, options.TransactionTopic),
        new(DebeziumSchemas.TransactionKey, [transaction]),
        new(DebeziumSchemas.TransactionValue, value),
        []);

    private ConnectStruct Envelope(
        TableConverter table, string operation, object?[]? before, object?[]? after, ConnectStruct source, ConnectStruct? order)
    {
        var now = processed ??= new(NowMicros, 0, null, "");
        return new(table.Envelope, [table.Value(before), table.Value(after), source, order, operation, now.Millis, now.Micros, now.Nanos]);
    }

    private void Add(string topic, ConnectStruct? key, ConnectStruct? value, ConnectHeader[] attached, int? partition = null)
    {
        if (!IsReplaying)
        {
            records.Add(new() { Topic = topic, Partition = partition, Key = key, Value = value, Headers = attached });
        }
    }
}
