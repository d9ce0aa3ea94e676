using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>The store that answers pull queries on a table.</summary>
/// <param name="project">Computes the table's columns from a stored value, or null if the table has no such row.</param>
internal sealed class SqlMaterialization(SqlQueryPlan plan, Func<SqlKey, object?[], object?[]?> project)
{
    private readonly SqlSource table = plan.Sink ?? plan.Inputs[0].Source;

    public string StoreName => plan.Store!;

    /// <summary>Gets a value indicating whether a key's hash gives its partition.</summary>
    public bool IsRoutable => plan.IsRoutable;

    /// <summary>Gets a value indicating whether it is a key-value store with windows in its keys, which must be scanned.</summary>
    public bool HasWindowedKeys => table.Window is not null && plan.Aggregation?.Window is null;

    /// <summary>Returns a row with the table's <see cref="SqlSource.RowFields"/>, or null if HAVING excludes it.</summary>
    public object?[]? ToRow(QueryEntry<SqlKey, object?[]> entry)
    {
        var key = entry is { StartMs: { } startMs, EndMs: { } endMs } ? new(entry.Key.Values, startMs, endMs) : entry.Key;
        if (project(key, entry.Value) is not { } columns)
        {
            return null;
        }

        // A row that was stored before CREATE OR REPLACE lacks the new columns.
        Array.Resize(ref columns, table.Columns.Count);
        object?[] bounds = table.Window is null ? [] : [key.StartMs, key.EndMs];
        return [.. columns, entry.TimestampMs, entry.Partition, null, .. bounds];
    }
}
