using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;
using Npgsql;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <param name="Key">The text of the columns that the scan is ordered by.</param>
internal readonly record struct ScannedRow(object?[] Cells, string[] Key, long Bytes);

/// <summary>Reads a table through a cursor, in the session's open transaction.</summary>
/// <param name="order">The columns to order by. May be empty.</param>
internal sealed class TableScan(PgSession session, CapturedTable table, string[] order)
{
    private readonly string orderList = string.Join(", ", order.Select(PgSession.Quote));

    /// <summary>Gets the key after which the scan starts.</summary>
    public string[]? After { get; init; }

    /// <summary>Gets the key with which the scan ends.</summary>
    public string[]? UpTo { get; init; }

    public string? Filter { get; init; }

    /// <summary>Gets the values of the filter's placeholders.</summary>
    public IEnumerable<string?> Parameters { get; init; } = [];

    /// <summary>Gets a query that replaces the generated one. Its columns are matched by name.</summary>
    public string? Query { get; init; }

    /// <summary>Returns the highest key, or null if the table is empty.</summary>
    public ValueTask<string[]?> MaxKeyAsync()
    {
        var descending = string.Join(", ", order.Select(static column => PgSession.Quote(column) + " DESC"));
        return session.ReadTextAsync($"SELECT {orderList} FROM {table.Name.Quoted} ORDER BY {descending} LIMIT 1")
            .Select(row => Enumerable.Range(0, order.Length).Select(row.GetString).ToArray()).FirstOrDefaultAsync();
    }

    public async IAsyncEnumerable<ScannedRow> ReadAsync(int fetchSize)
    {
        var parameters = new List<object?>(Parameters);
        await session.ExecuteAsync($"DECLARE scan NO SCROLL CURSOR FOR {Query ?? BuildQuery(parameters)}", [.. parameters]);
        (int Column, int KeyPart)[]? layout = null;
        for (var fetched = fetchSize; fetched == fetchSize;)
        {
            fetched = 0;
            await foreach (var reader in session.ReadTextAsync($"FETCH {fetchSize} FROM scan"))
            {
                layout ??= Layout(reader);
                fetched++;
                yield return Convert(reader, layout);
            }
        }

        await session.ExecuteAsync("CLOSE scan");
    }

    /// <summary>Reads with a single query, which needs no transaction.</summary>
    public async IAsyncEnumerable<ScannedRow> ReadFirstAsync(long count)
    {
        var parameters = new List<object?>(Parameters);
        var query = $"{BuildQuery(parameters)} LIMIT {count}";
        (int Column, int KeyPart)[]? layout = null;
        await foreach (var reader in session.ReadTextAsync(query, [.. parameters]))
        {
            yield return Convert(reader, layout ??= Layout(reader));
        }
    }

    private (int Column, int KeyPart)[] Layout(NpgsqlDataReader reader) =>
    [
        .. Enumerable.Range(0, reader.FieldCount).Select(reader.GetName)
            .Select(name => (table.Definition.IndexOf(name), Array.IndexOf(order, name))),
    ];

    private ScannedRow Convert(NpgsqlDataReader reader, (int Column, int KeyPart)[] layout)
    {
        var cells = new object?[table.Columns.Length];
        var key = order.Length == 0 ? [] : new string[order.Length];
        long bytes = cells.Length * IntPtr.Size;
        ConnectDataException? failure = null;
        for (var field = 0; field < layout.Length; field++)
        {
            var (column, keyPart) = layout[field];
            if (column < 0 || reader.IsDBNull(field))
            {
                continue;
            }

            var text = reader.GetString(field);
            bytes += text.Length;
            try
            {
                cells[column] = table.Columns[column]?.Parse(text);
            }
            catch (ConnectDataException error)
            {
                failure ??= error; // The key may follow this column.
            }

            if (keyPart >= 0)
            {
                key[keyPart] = text;
            }
        }

        return failure is null ? new(cells, key, bytes) : throw table.Reject(cells, failure);
    }

    private string BuildQuery(List<object?> parameters)
    {
        // Excluded columns are not selected, since the role may not be allowed to read them.
        var columns = table.Definition.Columns.Select(static column => column.Name)
            .Where((name, index) => table.Columns[index] is not null || order.Contains(name));
        return $"SELECT {string.Join(", ", columns.Select(PgSession.Quote))} FROM {table.Name.Quoted} "
            + $"WHERE {Compare(">", After)} AND {Compare("<=", UpTo)} AND ({Filter ?? "true"}\n)"
            + (order.Length > 0 ? $" ORDER BY {orderList}" : "");

        string Compare(string comparison, string[]? key)
        {
            if (key is null or [] || key.Length != order.Length)
            {
                return "true";
            }

            var placeholders = Enumerable.Range(parameters.Count + 1, key.Length).Select(static number => $"${number}");
            parameters.AddRange(key);
            return $"({orderList}) {comparison} ({string.Join(", ", placeholders)})";
        }
    }
}
