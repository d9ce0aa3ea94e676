using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Rows of an incremental snapshot that wait for the stream to reach the LSN at which they were read.</summary>
/// <param name="identity">The columns that identify a row.</param>
internal sealed class IncrementalChunk(CapturedTable table, string[] identity, PgVisibility visibility, long lsn)
{
    private readonly List<object?[]?> rows = [];
    private readonly Dictionary<object, int> positions = new(ConnectValueComparer.Instance);
    private int existing = int.MaxValue;

    public CapturedTable Table => table;

    public PgVisibility Visibility => visibility;

    public long Lsn => lsn;

    /// <summary>Gets or sets the key after which the next chunk starts, or null if this chunk is the last.</summary>
    public string[]? LastKey { get; set; }

    public IEnumerable<object?[]> Rows => rows.Take(existing).OfType<object?[]>();

    /// <summary>Gets the requested keys that have no row.</summary>
    public IEnumerable<object?[]> Missing => rows.Skip(existing).OfType<object?[]>();

    /// <summary>Adds the keys that were requested, after all rows that were found.</summary>
    public void AddMissing(IEnumerable<object?[]> requested)
    {
        existing = rows.Count;
        foreach (var row in requested.Where(row => !positions.ContainsKey(KeyOf(table, row))))
        {
            Add(row);
        }
    }

    public void Add(object?[] row)
    {
        positions[KeyOf(table, row)] = rows.Count;
        rows.Add(row);
    }

    /// <summary>Copies unchanged TOAST values into an update, since the row that has them will not be delivered.</summary>
    public void FillUnchanged(CapturedTable streamed, RowChange change)
    {
        if (change.After is not { } after || !positions.TryGetValue(KeyOf(streamed, change.Before ?? after), out var position))
        {
            return;
        }

        foreach (var (index, column) in streamed.Definition.Columns.Index())
        {
            if (after[index] == CapturedColumn.Unchanged && Array.IndexOf(table.Definition.Columns, column) is >= 0 and var source)
            {
                after[index] = rows[position]![source];
            }
        }
    }

    /// <summary>Drops the rows that a newer, delivered change replaces.</summary>
    public void Supersede(CapturedTable streamed, RowChange change)
    {
        if (change.Operation == "t")
        {
            rows.Clear();
            positions.Clear();
        }

        foreach (var row in new[] { change.Before, change.After })
        {
            if (row is not null && positions.Remove(KeyOf(streamed, row), out var position))
            {
                rows[position] = null;
            }
        }
    }

    private object?[] KeyOf(CapturedTable owner, object?[] row) =>
        Array.ConvertAll(identity, name => row.ElementAtOrDefault(owner.Definition.IndexOf(name)));
}
