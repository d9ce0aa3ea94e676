using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.Values;
using ActorBroker.Connectors.MySql.Wire;
using static ActorBroker.Connectors.MySql.Binlog.BinlogEventType;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Turns the events of complete transactions into records, and advances the offset after each row. It does no I/O.</summary>
internal sealed class TransactionDecoder(CaptureScope scope)
{
    private const int MaxCachedTables = 4096;

    private readonly MySqlRecordBuffer records = scope.Records;
    private readonly Dictionary<long, (byte[] Map, RowImageReader? Reader, MySqlTableName Name)> tables = [];
    private (int Version, CascadeWatch Watch)? cascades;
    private int catalogVersion;
    private BinlogTransaction transaction = new();
    private BinlogTransaction commit = new();
    private (int Events, int Rows) delivered;
    private int index;
    private int counted;
    private int lastRow;
    private bool countsStatements;
    private bool includesRows;
    private (RowImageReader Reader, BinlogEventType Type, ReadOnlyMemory<byte> Unread, int Row)? rows;

    public StatementHandler Statements { get; } = new(scope);

    /// <summary>Gets a number that changes with each definition or truncation.</summary>
    public int DefinitionsVersion => Statements.Version + scope.Corrections;

    /// <summary>Gets whether the decoder stops at each new table map, until the caller has called <see cref="BindChecked"/>.</summary>
    public bool ChecksDefinitions { get; init; }

    /// <summary>Gets the table map at which the decoder has stopped.</summary>
    public (long Id, MySqlTableName Name, Binlog.TableMap Map)? Unchecked { get; private set; }

    /// <summary>Gets the position after the current transaction.</summary>
    public History.BinlogPosition EndOfTransaction => new(commit.File, commit.End);

    public EventOrigin Origin { get; private set; } = new(0, 0, null, "");

    /// <summary>Gets or sets the function that receives each new change: the rows before and after, and whether it has a record.</summary>
    public Action<TableConverter, object?[]?, object?[]?, bool>? OnChange { get; set; }

    /// <summary>Gets or sets a row that could not be converted. The caller reports and clears it, and the row is then skipped.</summary>
    public (string Place, Exception Cause)? Rejected { get; set; }

    /// <param name="changes">The transaction with the rows.</param>
    /// <param name="decision">The same transaction, or the later XA COMMIT. Offsets name this one.</param>
    public void Begin(BinlogTransaction changes, BinlogTransaction decision)
    {
        var (offset, header) = (scope.Offset, changes.Header);
        (transaction, commit, index, counted) = (changes, decision, 0, 0);
        var micros = decision.Header.CommitMicros > 0 ? decision.Header.CommitMicros : decision.Seconds * 1_000_000L;
        Origin = new(micros, changes.ServerId, header.Id?.ToString(), changes.File);
        Origin.Thread = scope.Server.IsMariaDb ? null : (long?)changes.Thread;
        includesRows = header.Id is not { } id || !scope.Settings.Options.FiltersSources || scope.Settings.IncludesSource(id.Source);
        var resumes = offset.PartialGtid is null || offset.PartialGtid == Origin.Gtid;
        delivered = resumes ? (offset.Events, offset.Rows) : default;
        countsStatements = (resumes ? offset.CountsStatements : null) ?? scope.Settings.Options.IncludesQuery;

        // Debezium's offset after DDL has the position after the statement, but GTIDs without it.
        var isRepeated = !changes.HasBegun
            && (offset.Position, offset.File, offset.ServerId) == (decision.End, decision.File, decision.ServerId);
        delivered = isRepeated ? (int.MaxValue, 0) : delivered;
        records.IsReplaying = resumes && offset.HasBegun && (offset.IsInTransaction || offset.Position == decision.Begin);
        if (changes.HasBegun)
        {
            records.BeginTransaction(Origin, changes.Begin);
        }

        (offset.File, offset.Position, offset.PartialGtid) = (decision.File, decision.Begin, Origin.Gtid);
        (offset.Events, offset.Rows) = delivered != (0, 0) || !changes.HasBegun ? delivered : (1, 0);
        (offset.Seconds, offset.ServerId) = (decision.Seconds, decision.ServerId);
        scope.StampOffset();
        offset.CountsStatements = scope.Server.IsMariaDb ? countsStatements : null;
    }

    /// <summary>Starts on the transaction's next event. Call <see cref="Continue"/> until it returns true.</summary>
    public void Apply(in BinlogEvent next)
    {
        var isUndone = transaction.IsUndone(index++);
        if (next.Type is BinlogEventType.Gtid or AnonymousGtid or TaggedGtid || (next.Type == AnnotateRows && !countsStatements))
        {
            return;
        }

        records.IsReplaying = counted++ < delivered.Events;
        switch (next.Type)
        {
            case BinlogEventType.TableMap:
                Map(next);
                break;
            case >= WriteRowsV1 and <= DeleteRowsV1 or >= WriteRows and <= DeleteRows or PartialUpdateRows
                or >= CompressedWriteRowsV1 and <= CompressedDeleteRowsV1:
                StartRows(next, isUndone || !includesRows);
                break;
            case Query or CompressedQuery:
                Origin.Position = next.Start;
                Origin.Thread = transaction.HasBegun ? Origin.Thread : null;
                Statements.Handle(next, transaction, Origin, lastRow);
                break;
            case RowsQuery or AnnotateRows when scope.Settings.Options.IncludesQuery && !next.Body.IsEmpty:
                Origin.Query = MySqlCharsets.Utf8(next.Body.Span[(next.Type == RowsQuery ? 1 : 0)..]);
                break;
            case ExecuteLoad:
                Statements.RejectStatement(null, Origin);
                break;
            case Incident:
                Statements.Fail(scope.Settings.Options.EventFailures, Origin,
                    "The server reports that it failed to log changes. "
                    + "Take a new snapshot, or set event.processing.failure.handling.mode=warn.");
                break;
            case var type when !Enum.IsDefined(type):
                throw new BinlogException($"The binlog has an event of the unknown type {(int)type}, which may contain changes.");
        }
    }

    /// <summary>Converts rows. Returns false if the batch is full or a row is <see cref="Rejected"/> before the event ends.</summary>
    public bool Continue()
    {
        while (rows is var (reader, type, rest, row) && !rest.IsEmpty)
        {
            if (records.IsFull || Rejected is not null)
            {
                return false;
            }

            var cursor = new PacketCursor(rest.Span);
            Exception? failure = null;
            var before = type == WriteRows ? null : reader.Read(ref cursor, ref failure);
            var after = type == DeleteRows ? null : reader.Read(ref cursor, ref failure, type == PartialUpdateRows ? before : null);
            rows = (reader, type, rest[^cursor.Rest.Length..], row + 1);
            records.IsReplaying = (counted - 1, row).CompareTo(delivered) < 0;
            if ((after ?? before) is not { } image)
            {
                continue;
            }

            if (failure is not null)
            {
                Rejected = records.IsReplaying ? null : ($"{reader.Table.Describe(image)} at {Origin.File}:{Origin.Position}", failure);
                continue;
            }

            var earlier = records.Count;
            records.AddChange(reader.Table, before, after, Origin, lastRow = row);
            if (!records.IsReplaying)
            {
                records.Bytes += rest.Length - cursor.Rest.Length + (Origin.Query?.Length ?? 0);
                (scope.Offset.Events, scope.Offset.Rows) = (counted - 1, row + 1);
                OnChange?.Invoke(reader.Table, before, after, records.Count > earlier);
            }
        }

        rows = null;
        return Rejected is null && Unchecked is null;
    }

    public void BindChecked()
    {
        var (id, name, map) = Unchecked!.Value;
        Unchecked = null;
        tables[id] = (tables[id].Map, Bind(name, map), name);
    }

    public void End()
    {
        // Debezium's offset after an END record has no row, and skips everything before the commit.
        records.IsReplaying = delivered.Rows == 0 && delivered.Events > 1 && delivered.Events >= counted - 1;
        records.EndTransaction(Origin);
        records.IsReplaying = false;
        Pass(commit);
    }

    /// <summary>Moves the offset behind a transaction.</summary>
    public void Pass(BinlogTransaction passed)
    {
        var offset = scope.Offset;
        (offset.File, offset.Position, offset.Seconds) = (passed.File, passed.End, passed.Seconds);
        scope.StampOffset();
        (offset.Events, offset.Rows, offset.PartialGtid, offset.CountsStatements, offset.HasBegun) = (0, 0, null, null, false);
        if (passed.Header.Id is { } id)
        {
            offset.Gtids?.Add(id);
        }
        else if (passed.EventCount > 1)
        {
            offset.Gtids = null;
        }
    }

    // A sequence is a table of one row in MariaDB's binlog, but not in its catalog of tables.
    private static bool IsSequence(Binlog.TableMap map) => map.Columns is [_, _, _, _, _, _, { Type: StoredType.Tiny }, _]
        && map.Columns.Count(static column => column.Type == StoredType.LongLong) == 7;

    private void Map(in BinlogEvent next)
    {
        if (catalogVersion != Statements.Version)
        {
            catalogVersion = Statements.Version;
            tables.Clear();
        }

        var cursor = new PacketCursor(next.Body.Span);
        var id = new PacketCursor(cursor.Rest).Integer(Binlog.TableMap.IdBytes);
        if (tables.TryGetValue(id, out var known) && cursor.Rest.SequenceEqual(known.Map))
        {
            return;
        }

        // One statement maps few tables, so only old entries are lost.
        if (tables.Count >= MaxCachedTables && index <= 4)
        {
            tables.Clear();
        }

        var (database, table) = Binlog.TableMap.ReadName(ref cursor);
        var name = new MySqlTableName(database, table);
        Origin.Position = next.Start;
        tables[id] = (next.Body.ToArray(), null, name);
        if (scope.Settings.Captures(name))
        {
            var map = Binlog.TableMap.Read(ref cursor);
            Unchecked = (id, name, map);
            if (!ChecksDefinitions || (scope.History.Catalog.Find(name) is null && IsSequence(map)))
            {
                BindChecked();
            }
        }
    }

    private RowImageReader? Bind(MySqlTableName name, Binlog.TableMap map)
    {
        try
        {
            return scope.History.Catalog.Find(name) is { } table ? new(scope.ConverterOf(table), map, scope.Server.IsMariaDb)
                : scope.Server.IsMariaDb && IsSequence(map) ? null
                : throw new InvalidDataException("the schema history does not have the table");
        }
        catch (InvalidDataException error)
        {
            records.IsReplaying = false;
            Statements.Fail(scope.Settings.Options.SchemaFailures, Origin,
                $"The rows of {name} do not fit its known definition: {error.Message}. If the table has not changed since this position, "
                + "delete the schema history topic and set snapshot.mode=recovery. Otherwise, take a new snapshot.",
                name);
            return null;
        }
    }

    private void StartRows(in BinlogEvent next, bool isSkipped)
    {
        var cursor = new PacketCursor(next.Body.Span);
        var isMapped = tables.TryGetValue(cursor.Integer(Binlog.TableMap.IdBytes), out var known);

        // An event without rows only ends a statement.
        if (!isMapped && cursor.Rest.Length > 8)
        {
            throw new InvalidDataException("A row event has no table map.");
        }

        if (isMapped && !isSkipped)
        {
            cascades = cascades?.Version == DefinitionsVersion ? cascades : (DefinitionsVersion, new(scope));
            cascades!.Value.Watch.Observe(known.Name, known.Map, next);
        }

        // Delivered rows are read again only to number the transaction's later records.
        if (known.Reader is not { } reader || isSkipped || (records.IsReplaying && !scope.Settings.Options.TransactionMetadata))
        {
            return;
        }

        cursor.UInt16();
        cursor.Take(next.Type is >= WriteRows and <= PartialUpdateRows ? cursor.UInt16() - 2 : 0);
        var type = next.Type switch
        {
            WriteRowsV1 or CompressedWriteRowsV1 => WriteRows,
            UpdateRowsV1 or CompressedUpdateRowsV1 => UpdateRows,
            DeleteRowsV1 or CompressedDeleteRowsV1 => DeleteRows,
            var other => other,
        };
        Origin.Position = next.Start;
        if (reader.ReadIsComplete(ref cursor, type is WriteRows or DeleteRows ? 1 : 2))
        {
            var images = next.Body[^cursor.Rest.Length..];
            rows = (reader, type, next.Type >= CompressedWriteRowsV1 ? MariaDbCompression.Inflate(images.Span) : images, 0);
            return;
        }

        Statements.Fail(scope.Settings.Options.EventFailures, Origin,
            $"A change of {reader.Table.Id} does not have all columns. Use binlog_row_image=FULL in all sessions. To skip it, "
            + "set event.processing.failure.handling.mode=warn, and then take a snapshot of the table.",
            reader.Table.Definition.Name);
    }
}
