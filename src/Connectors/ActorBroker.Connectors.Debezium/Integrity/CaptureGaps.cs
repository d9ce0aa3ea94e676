using System.Text.Json;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Integrity;

/// <summary>
/// The tables whose topics may differ from them, because the database's log lacks a change. They are shown in the task's status, and
/// stored in its offset until a verification finds them equal.
/// </summary>
internal sealed class CaptureGaps(CaptureOptions options, PluginContext context)
{
    public const string OffsetMember = "unlogged_changes";
    public const string AllTables = "*";

    public const string Truncated = "It was truncated, and its topic keeps the old rows.";
    public const string Removed = "It was dropped or renamed, and its topic keeps the old rows.";
    public const string Replaced = "It was replaced by a rename or a swap, and the log has no events for the new rows.";
    public const string PartitionChanged = "A partition was dropped, truncated, attached or rebuilt without events for its rows.";
    public const string Rewritten = "ALTER TABLE filled, converted or renamed a column, or changed the key, without events for the rows.";
    public const string NullInKey = "A row has NULL in its unique key, so its record has no key. Add a primary key.";
    public const string PositionLost = "The position in the log was lost, so changes are missing. A new snapshot does not show deletes.";

    private const string LossPrefix = "Values are lost: ";
    private const string TooMany = "More tables have changes without events than the status can list.";
    private const int MaxEntries = 32;

    private readonly NamePatterns ignored = new(CaptureOptions.IgnoredGapsSetting, options.IgnoredGaps);
    private readonly Dictionary<(string Table, string Reason), long> seenAt = [];
    private SourceTaskContext? task;
    private string? json;

    // A mark has a random number in its upper half, so that a restarted task does not accept those of its predecessor.
    private long epoch = (long)Random.Shared.Next() << 32;

    /// <summary>Gets whether the next offset differs from the last one.</summary>
    public bool HasChanged { get; private set; }

    /// <summary>Shows the stored entries in the status. Only the task's first call has an effect.</summary>
    public void Load(SourceTaskContext running, IReadOnlyDictionary<string, object?>? stored)
    {
        if (task is not null)
        {
            return;
        }

        task = running;
        foreach (var entry in (stored is null ? null : StoredOffset.ParseJson<string?[]?[]>(stored, OffsetMember)) ?? [])
        {
            if (entry is [{ } table, { } reason])
            {
                Add(table, reason);
            }
        }
    }

    public bool Ignores(string table) => ignored.Matches(table) || ShadowTables.IsTemporary(table);

    public void Add(string table, string reason)
    {
        var isNew = !seenAt.ContainsKey((table, reason));
        if (isNew && Ignores(table))
        {
            return;
        }

        if (isNew && seenAt.Count >= MaxEntries && table != AllTables)
        {
            Add(AllTables, TooMany);
            return;
        }

        seenAt[(table, reason)] = epoch;
        if (isNew)
        {
            Publish(table);
        }
    }

    /// <summary>Adds an entry that no verification removes, because it reads the table with the same loss.</summary>
    public void AddLoss(string table, string reason) => Add(table, LossPrefix + reason);

    /// <summary>Returns a mark that covers the entries so far.</summary>
    public long Mark() => epoch++;

    /// <summary>Removes a table's entries, unless their cause has occurred again since a mark.</summary>
    /// <param name="table">Null after all tables were verified. The entries of those that no longer exist then go too.</param>
    public void Resolve(string? table, long mark)
    {
        var covered = seenAt.Where(one => one.Value <= mark && mark >> 32 == epoch >> 32).Select(static one => one.Key);
        foreach (var entry in covered.Where(one => (table is null || one.Table == table) && !IsLoss(one.Reason)).ToList())
        {
            seenAt.Remove(entry);
            Publish(entry.Table);
        }
    }

    /// <summary>Adds the entries to an offset, and returns it.</summary>
    public Dictionary<string, object?> Store(Dictionary<string, object?> offset)
    {
        if (json is not null)
        {
            offset[OffsetMember] = json;
        }

        HasChanged = false;
        return offset;
    }

    private static bool IsLoss(string reason) => reason.StartsWith(LossPrefix, StringComparison.Ordinal);

    private void Publish(string table)
    {
        json = seenAt.Count == 0 ? null : JsonSerializer.Serialize(seenAt.Keys.Select(static one => new[] { one.Table, one.Reason }));
        HasChanged = true;
        var reasons = string.Join(' ', seenAt.Keys.Where(one => one.Table == table).Select(static one => one.Reason));
        var command = $"actorbroker connectors verify {context.ConnectorName} --repair";
        var advice = table == AllTables ? $"Run {command}." : $"Run {command}, or add it to {CaptureOptions.IgnoredGapsSetting}.";
        if (seenAt.Keys.Any(one => one.Table == table && IsLoss(one.Reason)))
        {
            advice = $"Then run {command}, and add it to {CaptureOptions.IgnoredGapsSetting} once to remove this entry.";
        }

        task?.SetProblem(table == AllTables ? "all tables" : table, reasons == "" ? null : $"{reasons} {advice}");
    }
}
