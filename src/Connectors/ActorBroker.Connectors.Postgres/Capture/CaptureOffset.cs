using System.Text.Json;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Postgres.Catalog;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>The last delivered event of an unfinished transaction. Within a transaction, LSNs never decrease.</summary>
/// <param name="Count">The number of delivered events with this LSN. The rows of a COPY share one.</param>
/// <param name="Kind">Debezium's <c>messageType</c>.</param>
internal readonly record struct TransactionProgress(uint Id, long Lsn, long Count, string Kind)
{
    // A BEGIN has no count, and its LSN is not comparable: Debezium stores that of the previous commit.
    public bool Covers(TransactionProgress other) =>
        Id == other.Id && (other.Count == 0 || (Count > 0 && (other.Lsn, other.Count).CompareTo((Lsn, Count)) <= 0));
}

/// <summary>How far an unfinished snapshot got.</summary>
/// <param name="Plan">A digest of the tables and their keys. The other members are void if it changes.</param>
/// <param name="Table">The number of finished tables.</param>
/// <param name="LastKey">The last delivered key of the next table: null before its first row, and empty if its rows are unordered.</param>
/// <param name="IsExact">Whether no row beyond this point was ever delivered.</param>
internal sealed record SnapshotCursor(string? Plan, int Table, string[]? LastKey, bool IsExact)
{
    public static SnapshotCursor Unknown { get; } = new(null, 0, null, false);
}

/// <summary>The position after the records built so far. It is stored in Debezium's format.</summary>
internal sealed class CaptureOffset
{
    /// <summary>Gets or sets the LSN before which every commit is delivered, or 0 to start wherever the slot is.</summary>
    public long Commit { get; set; }

    public TransactionProgress? Partial { get; set; }

    public long TimeMicros { get; set; }

    /// <summary>Gets or sets the server whose WAL the LSNs refer to; null if it is unknown.</summary>
    public PgHistory? History { get; set; }

    /// <summary>Gets or sets the state of <see cref="CatalogWatch"/>.</summary>
    public string? Tables { get; set; }

    public SnapshotCursor? Snapshot { get; set; }

    public IncrementalQueue Incremental { get; } = new();

    /// <summary>Gets or sets the next offset to read in the signal topic.</summary>
    public long? SignalPosition { get; set; }

    /// <summary>Gets or sets the id of the topic to which the offset was written, if the slot retains delivered changes.</summary>
    public string? TopicId { get; set; }

    /// <summary>Gets or sets the LSN before which the topics may have changes that follow this offset, or 0.</summary>
    public long ReplayUntil { get; set; }

    /// <summary>Gets the highest LSN that may have been confirmed to the slot. Debezium also confirms the LSNs of changes.</summary>
    public long Furthest => Math.Max(Commit, Partial?.Lsn ?? 0);

    /// <exception cref="ArgumentException">The offset is invalid.</exception>
    public static CaptureOffset Parse(IReadOnlyDictionary<string, object?> stored)
    {
        var commit = Number("lsn_commit");
        var lsn = Number("lsn_proc") ?? Number("lsn") ?? commit ?? throw new ArgumentException("The offset needs a number named lsn.");
        var offset = new CaptureOffset { Commit = commit ?? lsn, TimeMicros = Number("ts_usec") ?? 0 };
        (offset.TopicId, offset.ReplayUntil) = (Get("offset_topic_id") as string, Number("replay_until") ?? 0);
        offset.SignalPosition = Number(SignalTopic.OffsetMember);
        offset.Incremental.Load(stored);
        offset.Tables = Get("captured_tables") as string;
        offset.History = Get("system_id") is string system ? new(system, Number("timeline") ?? 1, Number("server_version") ?? 0) : null;
        if (Get("snapshot") is true or "true" or "INITIAL"
            && Get("snapshot_completed") is not true && Get("last_snapshot_record") is not true)
        {
            offset.Commit = commit ?? 0;
            offset.Snapshot = new(
                Get("snapshot_plan") as string,
                int.CreateSaturating(Number("snapshot_tables_done") ?? 0),
                StoredOffset.ParseJson<string[]>(stored, "snapshot_last_key"),
                Get("snapshot_exact") is true);
        }

        if (Number("lsn_proc") is not null && Get("messageType") is not "COMMIT")
        {
            var kind = Get("messageType") as string ?? "UPDATE";
            offset.Commit = commit ?? 0;
            offset.Partial = new((uint)(Number("txId") ?? 0), lsn, kind == "BEGIN" ? 0 : Number("lsn_events_processed") ?? 1, kind);
        }

        return offset;

        object? Get(string name) => stored.GetValueOrDefault(name);

        long? Number(string name) => Get(name) switch
        {
            null => null,
            long number and >= 0 => number,
            _ => throw new ArgumentException($"The offset's {name} must be a non-negative integer."),
        };
    }

    public Dictionary<string, object?> ToStored()
    {
        var stored = new Dictionary<string, object?>
        {
            ["lsn"] = Partial?.Lsn ?? Commit,
            ["lsn_proc"] = Partial?.Lsn ?? Commit,
            ["lsn_commit"] = Commit,
            ["messageType"] = Partial?.Kind ?? "COMMIT",
            ["ts_usec"] = TimeMicros,
        };
        if (Partial is { } partial)
        {
            stored["txId"] = (long)partial.Id;
            stored["lsn_events_processed"] = partial.Count;
        }

        if (Snapshot is { } cursor)
        {
            stored["snapshot"] = "INITIAL";
            stored["snapshot_completed"] = stored["last_snapshot_record"] = false;
            stored["snapshot_plan"] = cursor.Plan;
            stored["snapshot_tables_done"] = (long)cursor.Table;
            stored["snapshot_last_key"] = JsonSerializer.Serialize(cursor.LastKey);
            stored["snapshot_exact"] = cursor.IsExact;
        }

        if (History is not null)
        {
            stored["system_id"] = History.SystemId;
            stored["timeline"] = History.Timeline;
            stored["server_version"] = History.Version;
        }

        if (Tables is not null)
        {
            stored["captured_tables"] = Tables;
        }

        if (TopicId is not null)
        {
            stored["offset_topic_id"] = TopicId;
        }

        if (ReplayUntil > Commit)
        {
            stored["replay_until"] = ReplayUntil;
        }

        if (SignalPosition is { } position)
        {
            stored[SignalTopic.OffsetMember] = position;
        }

        Incremental.Store(stored);
        return stored;
    }
}
