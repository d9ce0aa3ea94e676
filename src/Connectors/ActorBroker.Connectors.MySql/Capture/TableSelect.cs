using System.Text;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.Wire;
using static ActorBroker.Connectors.MySql.Wire.MySqlSession;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Builds the query for a table's rows after a key, and converts its result.</summary>
/// <param name="keyNames">The unique columns to order by; none for any order.</param>
/// <param name="order">The index of those columns; null for their ascending order.</param>
internal sealed class TableSelect(TableConverter table, IEnumerable<string> keyNames, KeyOrder? order = null)
{
    // A stored key ends with the directions unless all ascend, so that a scan in another order does not continue after it.
    private readonly string[] directions = order?.IsDescending.Contains(true) == true
        ? [string.Concat(order.IsDescending.Select(static descends => descends ? 'D' : 'A'))]
        : [];

    private readonly MySqlColumn[] key = [.. keyNames.Select(name => table.Definition.Columns[table.Definition.IndexOf(name)])];

    // For each column of the result, its index in the definition or -1. The key follows them.
    private int[] targets = [.. Enumerable.Range(0, table.Columns.Length).Where(index => table.Columns[index] is not null)];

    public TableConverter Table => table;

    public bool IsOrdered => key.Length > 0;

    /// <summary>Returns a query that continues after a key from <see cref="KeyOf"/>.</summary>
    public string Build(string[]? after, string? filter = null)
    {
        var columns = targets.Select(index => Exact(table.Definition.Columns[index])).Concat(key.Select(Comparable)).DefaultIfEmpty("1");
        var continues = IsOrdered && after?.Length >= key.Length && after.Skip(key.Length).SequenceEqual(directions);
        string?[] conditions = [filter, continues ? After(after!) : null];
        var where =
            string.Join(" AND ", conditions.Where(static text => !string.IsNullOrWhiteSpace(text)).Select(static text => $"({text})"));
        var name = table.Definition.Name.Quoted;
        var sort = key.Select((column, index) => $"{name}.{Quote(column.Name)}{(Descends(index) ? " DESC" : "")}");
        return $"SELECT {string.Join(", ", columns)} FROM {name}"
            + (order is null || filter is not null ? "" : $" FORCE INDEX ({Quote(order.Index)})")
            + (where == "" ? "" : " WHERE " + where)
            + (IsOrdered ? " ORDER BY " + string.Join(", ", sort) : "");
    }

    /// <summary>Starts a custom query, whose columns are matched by name.</summary>
    public async Task StartCustomAsync(MySqlSession session, string sql)
    {
        var definition = table.Definition;
        sql = sql.Trim().TrimEnd(';');
        if (definition.Columns.Any(static column => column.Type.Kind == MySqlTypeKind.Float))
        {
            var selected = await session.StartQueryAsync($"SELECT * FROM ({sql}\n) AS custom LIMIT 0");
            await session.Channel.ReadAsync(CancellationToken.None);
            var columns = selected.Select(name =>
                $"{(definition.IndexOf(name) is >= 0 and var index ? Exact(definition.Columns[index]) : "NULL")} AS {Quote(name)}");
            sql = $"SELECT {string.Join(", ", columns)} FROM ({sql}\n) AS custom";
        }

        var names = await session.StartQueryAsync(sql);
        targets = names.Length > 0
            ? [.. names.Select(definition.IndexOf).Select(index => index >= 0 && table.Columns[index] is not null ? index : -1)]
            : throw new Connect.PluginSettingsException($"snapshot.select.statement.overrides.{table.Id}", "The statement is not a query.");
    }

    /// <summary>Returns whether a packet ends the result. An error names the table.</summary>
    public bool IsEnd(ReadOnlySpan<byte> packet)
    {
        MySqlServerException.ThrowIfError(packet, table.Id);
        return MySqlSession.IsEnd(packet);
    }

    public object?[] Read(ReadOnlySpan<byte> packet, out Exception? failure)
    {
        var cursor = new PacketCursor(packet);
        var row = new object?[table.Columns.Length];
        failure = null;
        foreach (var index in targets)
        {
            if (cursor.TryCell(out var text) && index >= 0)
            {
                row[index] = table.Columns[index]!.Convert(table.Columns[index]!.Mapping.FromText, text, ref failure);
            }
        }

        return row;
    }

    /// <summary>Returns the part of a row that has its key.</summary>
    public ReadOnlySpan<byte> KeyPart(ReadOnlySpan<byte> packet)
    {
        var cursor = new PacketCursor(packet);
        for (var skipped = 0; skipped < targets.Length; skipped++)
        {
            cursor.TryCell(out _);
        }

        return cursor.Rest;
    }

    /// <summary>Returns the key's cells in hexadecimal digits, for an offset.</summary>
    public string[] KeyOf(ReadOnlySpan<byte> keyPart)
    {
        var cursor = new PacketCursor(keyPart);
        var cells = new string[key.Length];
        for (var index = 0; index < cells.Length; index++)
        {
            cells[index] = cursor.TryCell(out var text) ? Convert.ToHexString(text) : "NULL";
        }

        return [.. cells, .. directions];
    }

    // The text of a FLOAT has only six digits.
    private static string Exact(MySqlColumn column) =>
        Quote(column.Name) + (column.Type.Kind is MySqlTypeKind.Float or MySqlTypeKind.Double ? " * 1e0" : "");

    // These types are ordered by their numbers.
    private static string Comparable(MySqlColumn column) =>
        column.Type.Kind is MySqlTypeKind.Enum or MySqlTypeKind.Set or MySqlTypeKind.Bit ? Quote(column.Name) + " + 0" : Exact(column);

    /// <summary>Returns the literal for a value whose text is given in hexadecimal digits.</summary>
    public static string LiteralOf(MySqlColumn column, string cell)
    {
        var bytes = Convert.FromHexString(cell);
        var isNumber = column.Type.Kind is <= MySqlTypeKind.Bit or MySqlTypeKind.Year or MySqlTypeKind.Enum or MySqlTypeKind.Set;
        return isNumber && bytes.Length > 0 && !bytes.AsSpan().ContainsAnyExcept("0123456789.e+-"u8) ? Encoding.ASCII.GetString(bytes)
            : $"{(column.Type.Kind == MySqlTypeKind.Binary || column.Charset == "binary" ? "_binary" : "_utf8mb4")} X'{cell}'";
    }

    private bool Descends(int part) => order?.IsDescending[part] == true;

    private string After(string[] cells) =>
        string.Join(" OR ", key.Select((_, last) => string.Join(" AND ", key.Take(last + 1).Select((column, index) =>
        Quote(column.Name) + (cells[index] == "NULL"
            ? index < last ? " IS NULL" : " IS NOT NULL"
            : $" {(index < last ? '=' : Descends(index) ? '<' : '>')} {LiteralOf(column, cells[index])}")))));
}
