using System.Globalization;
using System.Text.Json;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.History;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>The connector's offset. Within a transaction, it names the transaction's start and what to skip, as Debezium's does.</summary>
internal sealed class BinlogOffset(BinlogPosition start)
{
    private const string ServerName = "binlog_server";
    private const string CreatedName = "binlog_created";
    private const string CursorName = "snapshot_cursor";
    private const string PartialGtidName = "partial_gtid";
    private const string StatementsName = "statements_counted";

    public string File { get; set; } = start.File;

    public long Position { get; set; } = start.Offset;

    public GtidSet? Gtids { get; set; } = start.Set;

    /// <summary>Gets or sets the identity of the server that has the file; null if it is unknown.</summary>
    public string? Server { get; set; }

    /// <summary>Gets or sets a file's name and creation time, which differs after a reset or a restore of the server.</summary>
    public string? Created { get; set; }

    public long Seconds { get; set; }

    public long ServerId { get; set; }

    /// <summary>Gets or sets the number of delivered events of the next transaction.</summary>
    public int Events { get; set; }

    /// <summary>Gets or sets the number of delivered rows of the event after those.</summary>
    public int Rows { get; set; }

    /// <summary>Gets or sets the transaction that the counts refer to. After a failover, another one may come first.</summary>
    public string? PartialGtid { get; set; }

    /// <summary>Gets or sets whether <see cref="Events"/> includes MariaDB's statement texts. Null follows <c>include.query</c>.</summary>
    public bool? CountsStatements { get; set; }

    /// <summary>Gets or sets whether Debezium has delivered the BEGIN record of the next transaction.</summary>
    public bool HasBegun { get; set; }

    public bool IsInSnapshot { get; set; }

    /// <summary>Gets or sets the progress of an unfinished snapshot; null if that is Debezium's.</summary>
    public TableScanCursor? Cursor { get; set; }

    /// <summary>Gets or sets the next offset of the signal topic.</summary>
    public long? Signals { get; set; }

    public IncrementalQueue Incremental { get; } = new();

    public bool IsInTransaction => Events > 0 || Rows > 0;

    public BinlogPosition Place => new(File, Position, Gtids?.ToString());

    /// <exception cref="ArgumentException">The offset is invalid.</exception>
    public static BinlogOffset Parse(IReadOnlyDictionary<string, object?> stored)
    {
        try
        {
            var file = stored.GetValueOrDefault("file") as string ?? throw new FormatException("It needs a \"file\".");
            var position = Number("pos") ?? throw new FormatException("It needs a \"pos\".");
            var offset = new BinlogOffset(new(file, position, stored.GetValueOrDefault("gtids") as string))
            {
                Server = stored.GetValueOrDefault(ServerName) as string,
                Created = stored.GetValueOrDefault(CreatedName) as string,
                Seconds = Number("ts_sec") ?? 0,
                ServerId = Number("server_id") ?? 0,
                Events = checked((int)(Number("event") ?? 0)),
                Rows = checked((int)(Number("row") ?? 0)),
                Signals = Number(SignalTopic.OffsetMember),
                PartialGtid = stored.GetValueOrDefault(PartialGtidName) as string,
                CountsStatements = stored.GetValueOrDefault(StatementsName) as bool?,
                IsInSnapshot = stored.GetValueOrDefault("snapshot") is true or "true" or "INITIAL"
                    && stored.GetValueOrDefault("snapshot_completed") is not true,
                Cursor = StoredOffset.ParseJson<TableScanCursor>(stored, CursorName),
            };
            offset.HasBegun = offset.IsInTransaction || stored.GetValueOrDefault("transaction_id") is string;
            offset.Incremental.Load(stored);
            return offset;
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            throw new ArgumentException($"The offset is invalid: {error.Message}", error);
        }

        long? Number(string name) => stored.GetValueOrDefault(name) is { } value
            ? long.TryParse(
                Convert.ToString(value, CultureInfo.InvariantCulture), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number
                : throw new FormatException($"Its \"{name}\" must be a whole number that is not negative.")
            : null;
    }

    /// <summary>Returns the members that a position in the schema history has.</summary>
    public Dictionary<string, object?> StorePlace()
    {
        var stored = new Dictionary<string, object?> { ["ts_sec"] = Seconds, ["file"] = File, ["pos"] = Position };
        Put(stored, "gtids", Gtids?.ToString());
        Put(stored, "server_id", ServerId > 0 ? ServerId : null);
        Put(stored, "snapshot", IsInSnapshot ? "INITIAL" : null);
        Put(stored, "snapshot_completed", IsInSnapshot ? false : null);
        return stored;
    }

    public Dictionary<string, object?> Store()
    {
        var stored = StorePlace();
        Put(stored, ServerName, Server);
        Put(stored, CreatedName, Created);
        Put(stored, CursorName, IsInSnapshot && Cursor is not null ? JsonSerializer.Serialize(Cursor) : null);
        if (IsInTransaction)
        {
            (stored["event"], stored["row"]) = ((long)Events, (long)Rows);
            Put(stored, PartialGtidName, PartialGtid);
            Put(stored, StatementsName, CountsStatements);
        }

        Put(stored, SignalTopic.OffsetMember, Signals);
        Incremental.Store(stored);
        return stored;
    }

    private static void Put(Dictionary<string, object?> stored, string name, object? value)
    {
        if (value is not null)
        {
            stored[name] = value;
        }
    }
}
