using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Tables;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>Collects a task's rows for one commit to one table.</summary>
internal sealed class TableWriter
{
    private const int MaxKnownSchemas = 100;

    private readonly Lakehouse lake;
    private readonly bool isForDeadLetters;
    private readonly SnapshotChange change = new("append");
    private readonly Dictionary<string, DataFileWriter> open = [];
    private readonly HashSet<ConnectSchema> knownSchemas = new(ReferenceEqualityComparer.Instance);

    /// <summary>The offset after the last row of each partition in this commit.</summary>
    private readonly Dictionary<PartitionCursor, long> written = [];

    private RowRules rules;
    private RowShredder? shredder;

    /// <summary>The metadata with which the commit began. Its files share that partition spec.</summary>
    private TableMetadata? basis;
    private long targetBytes;

    public TableWriter(Lakehouse lake, TableName name, TableSession? session)
    {
        (this.lake, Name, isForDeadLetters) = (lake, name, name.Text == lake.Options.DeadLetterTable);
        rules = isForDeadLetters ? new() : lake.Options.Rules;
        if (session is not null)
        {
            Attach(session);
        }
    }

    public TableName Name { get; }

    /// <summary>Gets the table, or null if it does not exist.</summary>
    public TableSession? Session { get; private set; }

    /// <summary>Gets the offsets that the table had when it was loaded.</summary>
    public Dictionary<SinkPartition, TableOffset> Offsets { get; private set; } = [];

    public IEnumerable<DataFileWriter> OpenFiles => open.Values;

    public IEnumerable<string> UploadedPaths => change.AddedPaths;

    /// <summary>Gets the memory that the descriptions of the uploaded files take.</summary>
    public long PendingBytes => change.Entries.Count == 0 ? 0 : change.Entries.Count * TableCompactor.EntryBytes(basis!.Schema);

    public bool HasRows => written.Count > 0;

    /// <summary>Returns the offset up to which the table had a partition when it was loaded, or null.</summary>
    public long? StoredOffset(PartitionCursor cursor) =>
        Offsets.TryGetValue(cursor.Partition, out var stored) ? cursor.Translate(stored) : null;

    /// <summary>Returns <see cref="StoredOffset"/> with its leader epoch, which is valid only in the topic that it was read from.</summary>
    public LogPosition? StoredPosition(PartitionCursor cursor) => StoredOffset(cursor) is { } next && Offsets[cursor.Partition] is var at
        ? new(Guid.Empty, at.Log?.TopicId == cursor.TopicId ? at.LeaderEpoch : LogPosition.NoEpoch, next)
        : null;

    /// <summary>Returns whether an earlier commit has a record. Without an epoch, only its timestamp can reveal a reused offset.</summary>
    public bool Contains(PartitionCursor cursor, in SinkRecord record) => !written.ContainsKey(cursor)
        && StoredPosition(cursor)?.Covers(record.Offset, record.LeaderEpoch) == true
        && (record.Record.Timestamp ?? -1) <= Offsets[cursor.Partition].TimestampMs;

    /// <summary>Adds a row, after creating or changing the table if necessary, and returns the memory that it takes.</summary>
    /// <exception cref="ConnectDataException">The record does not fit the table.</exception>
    public async ValueTask<int> AppendAsync(PartitionCursor cursor, long offset, ConnectData data, CancellationToken cancellationToken)
    {
        var partition = (Session is null ? null : TryShred(data)) ?? await AdaptAsync(data, cancellationToken);
        if (shredder!.UnknownField is { } field)
        {
            lake.WarnAboutDroppedField(Name, field);
        }

        var (key, size) = (partition.Length == 0 ? "" : ManifestFiles.KeyOf(partition), 0);
        if (!open.TryGetValue(key, out var file))
        {
            open[key] = file = new(shredder.Layout, Session!.Codec, partition, lake.Scratch);
            size = (int)file.MemoryBytes;
        }

        size += file.Append(shredder.Row);
        written[cursor] = offset + 1;
        if (file.Bytes >= targetBytes)
        {
            await UploadAsync([file], cancellationToken);
        }

        return size;
    }

    public async Task UploadAsync(HashSet<DataFileWriter> files, CancellationToken cancellationToken)
    {
        foreach (var (key, file) in open.Where(entry => files.Contains(entry.Value)).ToList())
        {
            await Session!.RenewAsync(cancellationToken);
            var (content, description) = file.Finish(basis!, Session.WriteProperty);
            await Session.Files.WriteAsync((string)description[EntryIds.Path]!, content, cancellationToken);
            change.Add(description);
            open.Remove(key);
        }
    }

    /// <summary>Commits the rows with the cursors' offsets. Returns false if another writer has changed one of those offsets.</summary>
    public async Task<bool> CommitAsync(IReadOnlyCollection<PartitionCursor> cursors, CancellationToken cancellationToken)
    {
        await UploadAsync([.. open.Values], cancellationToken);
        var committed = Offsets;
        var isCommitted = await Session!.CommitAsync(change, basis!, _ =>
        {
            committed = Session.ReadOffsets();
            if (cursors.Any(cursor => Mark(committed, cursor) != Mark(Offsets, cursor)) || !Session.Metadata.HasSchemaOf(basis!))
            {
                return false;
            }

            foreach (var cursor in cursors)
            {
                Advance(committed, cursor);
            }

            change.Offsets = TableOffsets.Format(committed);
            return true;
        }, cancellationToken);
        Offsets = isCommitted ? committed : Offsets;
        return isCommitted;

        // Other tasks raise the timestamp, which a topic's partitions share. Those of release 0.5.0 drop the epoch.
        static TableOffset Mark(Dictionary<SinkPartition, TableOffset> offsets, PartitionCursor cursor) =>
            offsets.GetValueOrDefault(cursor.Partition) with { TimestampMs = 0, LeaderEpoch = 0 };
    }

    private void Advance(Dictionary<SinkPartition, TableOffset> offsets, PartitionCursor cursor)
    {
        // A record can be in this table although another table has rejected it, which stops the cursor.
        var next = written.TryGetValue(cursor, out var end) ? Math.Max(end, cursor.Next ?? 0)
            : cursor.Next < StoredOffset(cursor) ? null
            : cursor.Next;
        if (next is not null)
        {
            var earlier = StoredOffset(cursor) is null ? -1 : offsets[cursor.Partition].TimestampMs;
            var epoch = cursor.LeaderEpoch < 0 && StoredPosition(cursor) is { } stored
                ? stored.MoveTo(next.Value).LeaderEpoch
                : cursor.LeaderEpoch;
            offsets[cursor.Partition] =
                new(cursor.Origin, next.Value, Math.Max(earlier, cursor.TimestampMs), cursor.TopicId == "" ? null : cursor.Log, epoch);
        }
    }

    private void Attach(TableSession session)
    {
        (Session, basis, Offsets, targetBytes) = (session, session.Metadata, session.ReadOffsets(), session.TargetFileBytes);
        rules = rules.WithNameMapping(basis.Property("schema.name-mapping.default"));
        if (session.WriteProperty("write.format.default") is { } format && !format.Equals("parquet", StringComparison.OrdinalIgnoreCase))
        {
            throw new NotSupportedException(
                $"The table {Name} is written as {format}. Set iceberg.tables.write-props.write.format.default=parquet.");
        }
    }

    /// <summary>Returns the partition, or null if the schema must change first.</summary>
    private byte[]?[]? TryShred(ConnectData data)
    {
        shredder ??= new(new(basis!.Schema, basis.SchemaId), basis.Spec, rules);
        if (rules.Evolves && data.Schema is { } schema && !knownSchemas.Contains(schema))
        {
            if (NeedsEvolution(data))
            {
                return null;
            }

            if (knownSchemas.Count == MaxKnownSchemas)
            {
                knownSchemas.Clear();
            }

            knownSchemas.Add(schema);
        }

        var mayEvolve = rules.Evolves && data.Schema is null;
        try
        {
            return shredder.Shred(data) is var partition && mayEvolve && shredder.UnknownField is not null && NeedsEvolution(data)
                ? null
                : partition;
        }
        catch (ConnectDataException) when (mayEvolve && NeedsEvolution(data))
        {
            return null;
        }
    }

    private bool NeedsEvolution(ConnectData data) => TableDefinitions.PlanEvolution(basis!, rules, data) is not null;

    private async Task<byte[]?[]> AdaptAsync(ConnectData data, CancellationToken cancellationToken)
    {
        if (Session is null)
        {
            var partitionBy = lake.Options.ForTable(Name, "partition-by") ?? (isForDeadLetters ? "" : lake.Options.PartitionBy);
            Attach(lake.Options.CreatesTables || isForDeadLetters
                ? await TableDefinitions.CreateAsync(lake, Name, rules, partitionBy, data, cancellationToken)
                : throw Missing());

            // A task that this one has replaced may have created the table and committed to it.
            if (Offsets.Count > 0)
            {
                throw new StaleTableException(Name);
            }
        }
        else
        {
            await Session.ReloadAsync(cancellationToken);
            await TableDefinitions.EvolveAsync(Session, rules, data, cancellationToken);
            await UploadAsync([.. open.Values], cancellationToken);
            basis = Session.Metadata.SpecId == basis!.SpecId && Session.Metadata.HasSchemaOf(basis)
                ? Session.Metadata
                : throw new StaleTableException(Name);
            shredder = null;
            knownSchemas.Clear();
        }

        return TryShred(data) ?? await AdaptAsync(data, cancellationToken);
    }

    private Exception Missing()
    {
        var advice = "Create it, or set iceberg.tables.auto-create-enabled=true.";
        return lake.Options.IsDynamic
            ? new ConnectDataException($"The table does not exist. {advice}")
            : new IOException($"The table {Name} does not exist. {advice}");
    }
}

/// <summary>Another writer has changed a table, so the task must read its uncommitted records again.</summary>
internal sealed class StaleTableException(TableName table) : Exception($"Another writer has changed the table {table}.");
