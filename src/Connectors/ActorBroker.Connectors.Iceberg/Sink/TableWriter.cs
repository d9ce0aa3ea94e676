using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Mirrors;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Tables;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>Collects a task's rows for one commit to one table.</summary>
internal sealed class TableWriter
{
    private const int MaxKnownSchemas = 100;
    private const string RouteProperty = "actorbroker.route";

    private readonly Lakehouse lake;
    private readonly bool isForDeadLetters;
    private readonly RowChanges? changes;
    private readonly List<AvroRow> added = [];
    private readonly HashSet<ConnectSchema> knownSchemas = new(ReferenceEqualityComparer.Instance);

    /// <summary>The offset after the last row of each partition in this commit.</summary>
    private readonly Dictionary<PartitionCursor, long> written = [];

    private RowRules rules;
    private RowShredder? shredder;

    /// <summary>The metadata with which the commit began. Its files share that partition spec.</summary>
    private TableMetadata? basis;
    private OpenDataFiles? files;
    private MirrorBatch? mirror;
    private string[]? declaredKey;
    private string? route;

    public TableWriter(Lakehouse lake, TableName name, TableSession? session)
    {
        (this.lake, Name, isForDeadLetters) = (lake, name, name.Text == lake.Options.DeadLetterTable);
        rules = isForDeadLetters ? new() : lake.Options.Rules;
        changes = lake.Options.Mirrors && !isForDeadLetters ? new(lake.Options) : null;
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

    public IEnumerable<DataFileWriter> OpenFiles => files?.All ?? [];

    public IEnumerable<string> UploadedPaths => added.Select(static file => (string)file[EntryIds.Path]!);

    /// <summary>Gets the memory that the descriptions of the uploaded files and a mirror's keys take.</summary>
    public long PendingBytes =>
        (added.Count == 0 ? 0 : added.Count * TableCompactor.EntryBytes(basis!.Schema)) + (mirror?.MemoryBytes ?? 0);

    public bool HasRows => written.Count > 0;

    private RowShredder Shredder => shredder ??= new(new(basis!.Schema, basis.SchemaId), basis.Spec, rules);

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

    /// <summary>Applies a record, after creating or changing the table if necessary.</summary>
    /// <returns>The memory that it takes, or null if the earlier rows must be committed first.</returns>
    /// <exception cref="ConnectDataException">The record does not fit the table.</exception>
    public async ValueTask<int?> WriteAsync(PartitionCursor cursor, long offset, ConnectRecord record, CancellationToken cancellationToken)
    {
        var operation = changes?.OperationOf(record.Value);
        if (operation == RowOperation.Delete && Session is null && lake.Options.CreatesTables)
        {
            return 0;
        }

        if (changes is not null && !await TryPrepareMirrorAsync(record, cancellationToken))
        {
            return null;
        }

        var partial = changes is null ? null : PartialRow.Of(record.Value, changes.Placeholder, basis?.Schema);
        var data = partial?.Row ?? record.Value;
        int? size;
        while ((size = Session is null ? null : TryWrite(operation, record.Key, data, partial)) is null)
        {
            // Keys are compared within one schema, and a rewrite reaches only committed rows.
            if (HasRows && (changes is not null || basis!.Schema.MissingFrom(PlanEvolution(data) ?? basis.Schema).Any()))
            {
                return null;
            }

            await AdaptAsync(data, cancellationToken);
        }

        written[cursor] = offset + 1;
        if (files!.IsLastFull)
        {
            await UploadAsync([files.Last], cancellationToken);
        }

        return size;
    }

    public Task UploadAsync(HashSet<DataFileWriter> chosen, CancellationToken cancellationToken) =>
        files?.UploadAsync(chosen, cancellationToken) ?? Task.CompletedTask;

    /// <summary>Commits the rows with the cursors' offsets. Returns false if another writer has changed one of those offsets.</summary>
    public async Task<bool> CommitAsync(IReadOnlyCollection<PartitionCursor> all, CancellationToken cancellationToken)
    {
        await UploadAsync([.. OpenFiles], cancellationToken);

        // A table that gets only some records needs only the offsets of their partitions.
        var cursors = lake.Options.RouteField == "" && !isForDeadLetters ? all : written.Keys;
        var committed = Offsets;
        var isCommitted = await (mirror?.CommitAsync(added, Prepare, cancellationToken) ?? AppendAsync());
        Offsets = isCommitted ? committed : Offsets;
        return isCommitted;

        Task<bool> AppendAsync()
        {
            var change = new SnapshotChange("append");
            added.ForEach(change.Add);
            return Session!.CommitAsync(change, basis!, _ => Prepare(change), cancellationToken);
        }

        bool Prepare(SnapshotChange change)
        {
            committed = Session!.ReadOffsets();
            if (all.Any(cursor => Mark(committed, cursor) != Mark(Offsets, cursor)) || !Session.Metadata.HasSchemaOf(basis!))
            {
                return false;
            }

            foreach (var cursor in cursors)
            {
                Advance(committed, cursor);
            }

            if (route is not null)
            {
                change.Properties[RouteProperty] = route;
            }

            Session.SetOffsets(change, committed);
            return route is null || (Session.Metadata.Property(RouteProperty) ?? route) == route;
        }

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
        Session = session;
        Offsets = session.ReadOffsets();
        Use(session.Metadata);
        if (changes is not null && session.Metadata.FormatVersion < 2)
        {
            throw new NotSupportedException($"The table {Name} cannot have deletes. Set its property format-version to 2.");
        }

        if (session.WriteProperty("write.format.default") is { } format && !format.Equals("parquet", StringComparison.OrdinalIgnoreCase))
        {
            throw new NotSupportedException(
                $"The table {Name} is written as {format}. Set iceberg.tables.write-props.write.format.default=parquet.");
        }
    }

    /// <summary>Checks a record's route and key against the table's. Returns false if the earlier rows must be committed first.</summary>
    private async ValueTask<bool> TryPrepareMirrorAsync(ConnectRecord record, CancellationToken cancellationToken)
    {
        if (lake.Options.IsDynamic && record.Value.Schema is { IsChangeEvent: true })
        {
            var given = ColumnValues.NameOf(RecordFields.Find(record.Value, lake.Options.RouteField.Split('.')).Value);
            route ??= basis?.Property(RouteProperty) ?? given;
            if (given != route)
            {
                throw new ConnectDataException(
                    $"The table mirrors {route}, from which {given} differs only in case. Give that topic another cdc.target.pattern.");
            }
        }

        var columns = basis?.Schema.Fields.Select(static field => field.Name);
        var names = columns is null ? [] : declaredKey ?? RowKeys.NamesOf(RowKeys.AsRow(record.Key, columns));
        if (names.AsSpan().SequenceEqual(mirror?.KeyNames))
        {
            return true;
        }

        while (!HasRows && await new KeyColumnChange(Session!, rules).ApplyAsync(names, record.Value, cancellationToken))
        {
            Use(Session!.Metadata);
        }

        return !HasRows;
    }

    private void Use(TableMetadata metadata)
    {
        basis = metadata;
        rules = rules.For(metadata);
        declaredKey = RowKeys.Declared(lake.Options, Name, metadata);
        shredder = null;
        mirror = null;
        knownSchemas.Clear();
        files = new(Session!, metadata);
        files.Uploaded += (file, description) =>
        {
            added.Add(description);
            mirror?.OnUploaded(file, description);
        };
    }

    /// <summary>Returns the memory that the record takes, or null if the schema or the key columns must change first.</summary>
    private int? TryWrite(RowOperation? operation, ConnectData key, ConnectData data, PartialRow? partial)
    {
        try
        {
            return (operation == RowOperation.Delete ? [] : TryShred(data)) is not { } partition ? null
                : operation is null ? files!.Append(Shredder, partition)
                : TryMirror(operation.Value, key, data, partial, partition);
        }
        catch (ConnectDataException error) when (data.Value is not null)
        {
            if (rules.Evolves && PlanEvolution(data) is not null)
            {
                return null;
            }

            if (error.InnerException is ColumnMisfitException misfit
                && ColumnDomains.Widen(basis!.Schema, misfit, data.Schema?.IsChangeEvent == true) is not null)
            {
                throw new ConnectDataException($"{error.Message} To widen the column, set iceberg.tables.evolve-schema-enabled=true.");
            }

            throw;
        }
    }

    private int? TryMirror(RowOperation operation, ConnectData key, ConnectData data, PartialRow? partial, byte[]?[] partition)
    {
        key = RowKeys.AsRow(key, basis!.Schema.Fields.Select(static field => field.Name));
        var names = declaredKey ?? RowKeys.NamesOf(key);
        if (!names.AsSpan().SequenceEqual(mirror?.KeyNames))
        {
            if (HasRows)
            {
                return null;
            }

            mirror = names is [] ? null : new(Session!, basis!, new(basis!.Schema, names, rules), Shredder, files!);
        }

        if (mirror is null)
        {
            return operation == RowOperation.Insert
                ? files!.Append(Shredder, partition)
                : throw new ConnectDataException($"The record has no key, so its row cannot be changed. {RowKeys.Advice}");
        }

        var before = mirror.MemoryBytes;
        var size = 0;
        if (operation == RowOperation.Delete)
        {
            mirror.Delete(RowKeys.OfDelete(key, data, names));
        }
        else if (partial is not null)
        {
            mirror.Defer(partial);
        }
        else
        {
            size = mirror.Upsert(data, partition);
        }

        return size + (int)(mirror.MemoryBytes - before);
    }

    /// <summary>Returns the partition, or null if the schema must change first.</summary>
    private byte[]?[]? TryShred(ConnectData data)
    {
        if (rules.Evolves && data.Schema is { } schema && !knownSchemas.Contains(schema))
        {
            if (PlanEvolution(data) is not null)
            {
                return null;
            }

            if (knownSchemas.Count == MaxKnownSchemas)
            {
                knownSchemas.Clear();
            }

            knownSchemas.Add(schema);
        }

        var partition = Shredder.Shred(data);
        if (Shredder.UnknownField is { } field)
        {
            if (rules.Evolves && data.Schema is null && PlanEvolution(data) is not null)
            {
                return null;
            }

            lake.WarnAboutDroppedField(Name, field);
        }

        return partition;
    }

    private IcebergType? PlanEvolution(ConnectData data) => TableDefinitions.PlanEvolution(basis!, rules, data);

    private async Task AdaptAsync(ConnectData data, CancellationToken cancellationToken)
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
            await UploadAsync([.. OpenFiles], cancellationToken);
            var keepsRows = !HasRows || (Session.Metadata.SpecId == basis!.SpecId && Session.Metadata.HasSchemaOf(basis));
            Use(keepsRows ? Session.Metadata : throw new StaleTableException(Name));
        }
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
