using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Reports the captured tables whose rows a foreign key may change, when the binlog has the change of a parent.</summary>
internal sealed class CascadeWatch(CaptureScope scope)
{
    private readonly Dictionary<(MySqlTableName Child, string Key, bool IsDelete), List<(string Table, string Reason)>> effects = [];

    private readonly ILookup<MySqlTableName, (MySqlTable Child, MySqlForeignKey Key)> children = scope.History.Catalog.Tables
        .SelectMany(static table => table.ForeignKeys.Select(key => (Child: table, Key: key)))
        .Where(edge => (edge.Key.OnDelete ?? edge.Key.OnUpdate) is not null && !scope.Server.LogsCascades)
        .ToLookup(edge => NameOfParent(scope.History.Catalog, edge.Key));

    /// <param name="map">The body of the table map.</param>
    public void Observe(MySqlTableName table, byte[] map, in BinlogEvent rows)
    {
        const int NoForeignKeyChecks = 2;
        if (children.Count == 0 || !children.Contains(table)
            || (new PacketCursor(rows.Body.Span[TableMap.IdBytes..]).UInt16() & NoForeignKeyChecks) != 0
            || rows.Type is BinlogEventType.WriteRows or BinlogEventType.WriteRowsV1 or BinlogEventType.CompressedWriteRowsV1)
        {
            return;
        }

        var isDelete = rows.Type is BinlogEventType.DeleteRows or BinlogEventType.DeleteRowsV1 or BinlogEventType.CompressedDeleteRowsV1;
        bool[]? changed = null;
        foreach (var (child, key) in children[table])
        {
            var found = EffectsOf(child, key, isDelete);
            changed ??= isDelete || found.Count == 0 ? null : UpdatedColumns.Find(map, rows);
            if (changed is null || IsReferenceChanged(table, key, changed))
            {
                found.ForEach(effect => scope.Settings.Gaps.Add(effect.Table, effect.Reason));
            }
        }
    }

    private static MySqlTableName NameOfParent(MySqlCatalog catalog, MySqlForeignKey key) =>
        catalog.Find(new(key.ParentDatabase, key.ParentTable))?.Name ?? new(key.ParentDatabase, key.ParentTable);

    private bool IsReferenceChanged(MySqlTableName table, MySqlForeignKey key, bool[] changed) =>
        scope.History.Catalog.Find(table) is not { } parent || (key.ParentColumns.Count > 0 ? key.ParentColumns : parent.Key)
            .Select(parent.IndexOf).Any(index => index < 0 || index >= changed.Length || changed[index]);

    private List<(string Table, string Reason)> EffectsOf(MySqlTable first, MySqlForeignKey firstKey, bool startsWithDelete)
    {
        if (effects.TryGetValue((first.Name, firstKey.Name, startsWithDelete), out var found))
        {
            return found;
        }

        found = effects[(first.Name, firstKey.Name, startsWithDelete)] = [];
        HashSet<(MySqlTableName, string, bool)> visited = [];
        Queue<(MySqlTable Child, MySqlForeignKey Key, bool IsDelete)> pending = new([(first, firstKey, startsWithDelete)]);
        while (pending.TryDequeue(out var next))
        {
            var (child, key, isDelete) = next;
            if ((isDelete ? key.OnDelete : key.OnUpdate) is not { } action || !visited.Add((child.Name, key.Name, isDelete)))
            {
                continue;
            }

            if (scope.Settings.Includes(child.Name))
            {
                found.Add(($"{child.Name}", $"The binlog lacks the rows that the cascade of the foreign key to {key.ParentTable} "
                    + $"(ON {(isDelete ? "DELETE" : "UPDATE")} {action}) may have changed."));
            }

            foreach (var edge in children[child.Name])
            {
                pending.Enqueue((edge.Child, edge.Key, isDelete && action == "CASCADE"));
            }
        }

        return found;
    }
}
