using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Events;

/// <summary>Builds Debezium's records and collects them for the next batch.</summary>
internal sealed class ChangeRecordBuffer(CdcSettings settings)
{
    /// <summary>The Debezium release whose format the records have. Consumers choose their parser by it.</summary>
    private const string FormatVersion = "3.7.1.Final";
    private const string ConnectorType = "postgresql";

    private readonly CdcOptions options = settings.Options;
    private readonly int capacity = Math.Min(settings.Options.MaxBatchSize, settings.Options.MaxQueueSize);
    private readonly long maxBytes = settings.MaxBatchBytes;
    private readonly string skipped = string.Concat(settings.Options.SkippedOperations.Except(["none"]));
    private readonly string transactionTopic = settings.Topic(settings.Options.TopicPrefix, settings.Options.TransactionTopic);
    private readonly ConnectSchema messageSchema = EnvelopeSchemas.MessageValue(settings.BinarySchema);
    private readonly List<ConnectRecord> records = [];
    private readonly ConnectHeader[] contextHeaders = !settings.Options.ContextHeaders ? [] :
    [
        new("__debezium.context.connectorLogicalName", settings.Options.TopicPrefix),
        new("__debezium.context.taskId", "0"),
        new("__debezium.context.connectorName", ConnectorType),
        new("__debezium.context.runId", Guid.CreateVersion7().ToString()),
    ];

    private readonly List<UInt128>? sequences = settings.Options.FlushDelay > TimeSpan.Zero ? [] : null;
    private EnvelopeTime? processed;
    private UInt128 sequence;

    public int Count => records.Count;

    public bool IsEmpty => records.Count == 0;

    public bool IsFull => records.Count >= capacity || Bytes >= maxBytes;

    /// <summary>Gets or sets the size of the row data that was read for this batch.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets or sets whether records are only counted, because they were delivered before a restart.</summary>
    public bool IsReplaying { get; set; }

    public long NowMicros => (settings.Context.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Returns the numbers of the records that <see cref="Take"/> will return, or null if they are never replayed.</summary>
    public UInt128[]? CopySequences() => sequences?.ToArray();

    /// <summary>Numbers the next changes from the LSN of their commit.</summary>
    public void StartSequence(long lsn) => sequence = new((ulong)lsn, 0);

    public ConnectRecord[] Take()
    {
        var batch = records.ToArray();
        records.Clear();
        sequences?.Clear();
        (Bytes, processed) = (0, null);
        return batch;
    }

    public ConnectStruct Source(CapturedTransaction transaction, CapturedTable? table, long lsn, string? snapshot = null) => new(
        EnvelopeSchemas.Source,
        [
            FormatVersion, ConnectorType, options.TopicPrefix, transaction.Time.Millis, snapshot, options.Database,
            $"[{transaction.PreviousCommitJson},\"{lsn}\"]", transaction.Time.Micros, transaction.Time.Nanos, table?.Name.Schema ?? "",
            table?.Name.Name ?? "", transaction.Id, snapshot == "incremental" ? null : lsn, null, transaction.Origin.Name,
            transaction.Origin.Lsn,
        ]);

    public void AddSnapshotRow(CapturedTable table, object?[] row, ConnectStruct source)
    {
        table.AllowNullsOf(row);
        Add(table.Topic, table.Key(row), Envelope(table, new("r", null, row), source, null), contextHeaders, isFromWal: false);
    }

    /// <summary>Adds the delete of a key that a query has not found.</summary>
    public void AddMissingRow(CapturedTable table, object?[] row, ConnectStruct source)
    {
        var key = table.Key(row);
        Add(table.Topic, key, Envelope(table, new("d", row, null), source, null), contextHeaders, isFromWal: false);
        if (options.Tombstones)
        {
            Add(table.Topic, key, null, contextHeaders, isFromWal: false);
        }
    }

    /// <returns>False if the settings skip the change.</returns>
    public bool AddChange(CapturedTransaction transaction, long lsn, CapturedTable table, RowChange change)
    {
        var (_, before, after) = change;
        table.AllowNullsOf(before);
        table.AllowNullsOf(after);
        if (before is not null && after is not null)
        {
            if (!skipped.Contains('u') && table.KeyChanged(before, after))
            {
                Emit(new("d", before, null), [new("__debezium.newkey", table.Key(after)), .. contextHeaders]);
                return Emit(new("c", null, after), [new("__debezium.oldkey", table.Key(before)), .. contextHeaders]);
            }

            if (options.SkipUnchanged && !table.ValueChanged(before, after))
            {
                return false;
            }
        }

        return Emit(change, contextHeaders);

        bool Emit(RowChange part, ConnectHeader[] headers)
        {
            if (skipped.Contains(part.Operation[0]))
            {
                return false;
            }

            var key = table.Key(part.After ?? part.Before);
            var source = Source(transaction, table, lsn);
            var order = Order(transaction, table.Name.Id, lsn);
            Add(table.Topic, key, Envelope(table, part, source, order), headers);
            if (part.Operation == "d" && options.Tombstones)
            {
                Add(table.Topic, key, null, headers);
            }

            return true;
        }
    }

    public void AddMessage(CapturedTransaction transaction, long lsn, string prefix, ReadOnlySpan<byte> content)
    {
        if (settings.IncludesMessage(prefix))
        {
            var message = new ConnectStruct(messageSchema.Fields[^1].Schema, [prefix, settings.EncodeBinary(content.ToArray())]);
            object?[] value = ["m", NowMicros / 1000, Source(transaction, null, lsn), Order(transaction, "message", lsn), message];
            Add(options.TopicPrefix + ".message", new(EnvelopeSchemas.MessageKey, [prefix]), new(messageSchema, value), contextHeaders);
        }
    }

    public void AddBoundary(CapturedTransaction transaction, long lsn, bool isEnd)
    {
        // Reads the clock again, so that no record is processed before its commit time.
        processed = null;
        if (options.TransactionMetadata)
        {
            var id = $"{transaction.Id}:{lsn}";
            object?[] value = isEnd
                ? ["END", id, transaction.EventCount, transaction.TableCounts(), transaction.Time.Millis]
                : ["BEGIN", id, null, null, transaction.Time.Millis];
            Add(transactionTopic, new(DebeziumSchemas.TransactionKey, [id]), new(DebeziumSchemas.TransactionValue, value), []);
        }
    }

    public void AddHeartbeat() => Add(
        options.HeartbeatTopic is "" ? settings.Topic(options.HeartbeatPrefix, options.TopicPrefix) : options.HeartbeatTopic,
        new(DebeziumSchemas.HeartbeatKey, [options.TopicPrefix]),
        new(DebeziumSchemas.HeartbeatValue, [NowMicros / 1000]),
        [],
        isFromWal: false);

    private ConnectStruct? Order(CapturedTransaction transaction, string table, long lsn) =>
        options.TransactionMetadata && transaction.Id is not null ? transaction.CountEvent(table, lsn) : null;

    private ConnectStruct Envelope(CapturedTable table, RowChange change, ConnectStruct source, ConnectStruct? order)
    {
        var now = processed ??= new(NowMicros);
        return new(
            table.Envelope,
            [table.Value(change.Before), table.Value(change.After), source, order, change.Operation, now.Millis, now.Micros, now.Nanos]);
    }

    private void Add(string topic, ConnectStruct? key, ConnectStruct? value, ConnectHeader[] headers, bool isFromWal = true)
    {
        var number = isFromWal ? ++sequence : UInt128.Zero;
        if (!IsReplaying)
        {
            records.Add(new() { Topic = topic, Key = key, Value = value, Headers = headers });
            sequences?.Add(number);
        }
    }
}

/// <param name="Operation">The envelope's <c>op</c>.</param>
internal readonly record struct RowChange(string Operation, object?[]? Before, object?[]? After);
