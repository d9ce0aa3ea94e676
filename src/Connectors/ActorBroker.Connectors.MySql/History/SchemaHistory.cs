using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connectors.MySql.Ddl;
using static ActorBroker.Connectors.MySql.History.TableChangeJson;

namespace ActorBroker.Connectors.MySql.History;

/// <summary>Builds the entries of Debezium's schema history, and rebuilds the catalog from them. It does no I/O.</summary>
internal sealed class SchemaHistory(string topicPrefix, bool isMariaDb, Func<MySqlCatalog> createCatalog, TimeProvider time)
{
    // The first entry of a snapshot has the number of its entries. A complete snapshot replaces everything before it.
    private const string SnapshotEntries = "snapshotEntries";

    private readonly HashSet<UInt128> stored = [];
    private readonly List<byte[]> unwritten = [];
    private (MySqlCatalog Catalog, BinlogPosition Position, int Missing)? snapshot;
    private BinlogPosition? baseline;
    private bool hasSeenOffsetsFile;

    public MySqlCatalog Catalog { get; private set; } = createCatalog();

    /// <summary>Gets whether any entry applied to the offset.</summary>
    public bool IsRecovered { get; private set; }

    /// <summary>Gets whether the server has GTIDs, so that an entry without them precedes any offset with them.</summary>
    public bool HasGtids { get; init; }

    /// <summary>Applies a stored entry if it is before the offset. Each position is applied once.</summary>
    /// <exception cref="JsonException">The entry is not in Debezium's format.</exception>
    public void Recover(ReadOnlyMemory<byte> entry, BinlogPosition offset)
    {
        using var document = JsonDocument.Parse(entry);
        var json = document.RootElement;
        if (Member(json, "source") is not { } source || Text(source, "server") != topicPrefix)
        {
            return;
        }

        var place = Member(json, "position") ?? throw new JsonException("The entry has no position.");
        var position = new BinlogPosition(Text(place, "file") ?? "", Member(place, "pos")?.GetInt64() ?? 0, Text(place, "gtids"));
        var isSnapshot = Member(place, "snapshot") is { ValueKind: JsonValueKind.True or JsonValueKind.String };
        var applies = IsBefore(position, isSnapshot, Member(place, "event") is not null, offset);

        // Debezium's snapshot has the same text for equal tables in different databases.
        var statement = (isSnapshot ? $"{Text(json, "databaseName")}\0" : "") + Text(json, "ddl");
        if (Member(json, SnapshotEntries) is { } count)
        {
            snapshot = applies ? (createCatalog(), position, count.GetInt32()) : null;
        }

        if (snapshot is var (catalog, start, missing) && isSnapshot && start == position)
        {
            Apply(catalog, json);
            snapshot = missing > 1 ? (catalog, start, missing - 1) : null;
            if (missing <= 1)
            {
                (Catalog, baseline, IsRecovered) = (catalog, position, true);
                stored.Clear();
            }
        }
        else if (!IsStale(position) && stored.Add(KeyOf(position, statement)) && applies)
        {
            Apply(Catalog, json);
            IsRecovered = true;
        }
    }

    /// <summary>Adds a statement from the binlog. As in Debezium, its position is after it, but its GTIDs exclude it.</summary>
    public void Add(
        Dictionary<string, object?> offset, BinlogPosition position, string database, string ddl, IEnumerable<MySqlTableChange> changes)
    {
        if (!stored.Contains(KeyOf(position, ddl)))
        {
            unwritten.Add(Serialize(offset, database, ddl, changes, null));
        }
    }

    /// <summary>Replaces the catalog with that of a snapshot.</summary>
    public void Reset(MySqlCatalog catalog, Dictionary<string, object?> offset, IReadOnlyList<SchemaChange> statements)
    {
        (Catalog, IsRecovered) = (catalog, true);
        stored.Clear();
        unwritten.AddRange(statements.Select((statement, index) => Serialize(
            offset, statement.Database, statement.Ddl, statement.Change is { } change ? [change] : [], index == 0
                ? statements.Count
                : null)));
    }

    /// <summary>Returns the new entries. They must be durable before any offset after them is.</summary>
    public byte[][] TakeUnwritten()
    {
        byte[][] entries = [.. unwritten];
        unwritten.Clear();
        return entries;
    }

    private static UInt128 KeyOf(BinlogPosition position, string ddl) =>
        XxHash128.HashToUInt128(Encoding.UTF8.GetBytes($"{position.Set?.ToString() ?? position.ToString()} {ddl}"));

    // A fenced task can write an entry after its successor has taken a new snapshot.
    private bool IsStale(BinlogPosition position) => baseline is not null && (baseline.Set is { } first && position.Set is { } own
        ? first.Contains(own) && !own.Contains(first)
        : position.Gtids is null && position.BaseName == baseline.BaseName && position.CompareByFile(baseline) < 0);

    private bool IsBefore(BinlogPosition position, bool isSnapshot, bool isInTransaction, BinlogPosition offset)
    {
        if (offset.Set is { } done && position.Set is { } preceding)
        {
            return done.Contains(preceding) && (isSnapshot || !preceding.Contains(done));
        }

        if (HasGtids && offset.Gtids is not null)
        {
            // The entry's file may be another server's.
            return true;
        }

        // Files with another base name do not compare, but the entries are in order.
        hasSeenOffsetsFile |= position.BaseName == offset.BaseName;
        return position.BaseName == offset.BaseName ? position.CompareByFile(offset) < (isInTransaction ? 0 : 1) : !hasSeenOffsetsFile;
    }

    private void Apply(MySqlCatalog catalog, JsonElement json)
    {
        var changes = Items(json, "tableChanges").Select(Read).ToList();
        foreach (var change in changes)
        {
            catalog.Apply(change with { Table = change.Table is { } table ? WithCharsets(table, catalog) : null });
        }

        if (changes.Count == 0)
        {
            var session = new DdlSession(Text(json, "databaseName") ?? "", isMariaDb);
            catalog.ApplyOrForget(DdlParser.Parse(Text(json, "ddl") ?? "", session), session, out _);
        }
    }

    private static MySqlTable WithCharsets(MySqlTable table, MySqlCatalog catalog)
    {
        var charset = table.Charset == "" ? catalog.CharsetOf(table.Name.Database) : table.Charset;
        return table with
        {
            Charset = charset,
            Columns = [.. table.Columns.Select(column => column is { Charset: null, Type.HasCharset: true }
                ? column with { Charset = charset }
                : column)],
        };
    }

    private byte[] Serialize(
        Dictionary<string, object?> offset, string database, string ddl, IEnumerable<MySqlTableChange> changes, int? count)
    {
        var json = new JsonObject
        {
            ["source"] = new JsonObject { ["server"] = topicPrefix },
            ["position"] = JsonSerializer.SerializeToNode(offset),
            ["ts_ms"] = time.GetUtcNow().ToUnixTimeMilliseconds(),
            ["databaseName"] = database,
            ["ddl"] = ddl,
            ["tableChanges"] = new JsonArray(changes.Select(Write).ToArray<JsonNode?>()),
        };
        if (count is not null)
        {
            json[SnapshotEntries] = count.Value;
        }

        return JsonSerializer.SerializeToUtf8Bytes(json);
    }
}
