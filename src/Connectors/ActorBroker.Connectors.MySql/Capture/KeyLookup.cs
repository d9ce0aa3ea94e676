using System.Text;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Turns the canonical text of keys into a condition, and into the rows of their delete events.</summary>
internal sealed class KeyLookup
{
    private readonly MySqlCdcSettings settings;
    private readonly TableConverter table;
    private readonly byte[]?[][] cells;

    /// <exception cref="NotSupportedException">The keys do not identify rows of this table.</exception>
    public KeyLookup(MySqlCdcSettings settings, TableConverter table, IReadOnlyList<string?[]> keys)
    {
        this.settings = settings;
        this.table = table;
        Columns = [.. settings.KeyOf(table.Definition).Select(table.Definition.IndexOf)];
        VerifiedRows.CheckKeys(keys, table.KeySchema);
        cells = [.. keys.Select(key => key.Select((text, part) => text is null ? null : CellOf(ColumnOf(part), text)).ToArray())];
    }

    /// <summary>Gets the indexes of the key's columns.</summary>
    public int[] Columns { get; }

    public string Condition() => string.Join(" OR ", cells.Select(key => string.Join(" AND ", key.Select((cell, part) =>
        $"{MySqlSession.Quote(ColumnOf(part).Name)} <=> {LiteralOf(ColumnOf(part), cell)}"))));

    public IEnumerable<object?[]> EmptyRows()
    {
        var neutral = Array.ConvertAll(table.Columns, static column => column is null or { KeyField.Schema.IsOptional: true }
            ? null
            : column.Mapping.Epoch ?? VerifiedRows.NeutralValue(column.KeyField.Schema));
        foreach (var key in cells)
        {
            object?[] row = [.. neutral];
            Exception? failure = null;
            foreach (var (index, cell) in Columns.Zip(key))
            {
                var column = table.Columns[index]!;
                row[index] = cell is null ? null : column.Convert(column.Mapping.FromText, cell, ref failure);
            }

            yield return failure is null ? row : throw failure;
        }
    }

    private static string LiteralOf(MySqlColumn column, byte[]? cell) => cell is null ? "NULL" : column.Type.Kind switch
    {
        MySqlTypeKind.Enum or MySqlTypeKind.Set => MySqlSession.Literal(Encoding.UTF8.GetString(cell)),
        MySqlTypeKind.Bit => $"{PacketCursor.BigEndian(cell)}",
        _ => TableSelect.LiteralOf(column, Convert.ToHexString(cell)),
    };

    private MySqlColumn ColumnOf(int part) => table.Definition.Columns[Columns[part]];

    /// <summary>Returns a value as a query's result has it.</summary>
    private byte[] CellOf(MySqlColumn column, string text) => column.Type.Kind switch
    {
        MySqlTypeKind.Binary => VerifiedRows.DecodeBinary(text, settings.Modes.Binaries),
        MySqlTypeKind.Text when column.Charset == "binary" => VerifiedRows.DecodeBinary(text, settings.Modes.Binaries),
        MySqlTypeKind.Bit when column.Length > 1 => [.. Enumerable.Reverse(Convert.FromBase64String(text))],
        MySqlTypeKind.Bit => [text == "1" ? (byte)1 : (byte)0],
        MySqlTypeKind.Decimal when settings.Modes.Decimals == DecimalHandling.Double && column.Length > 15 =>
            throw VerifiedRows.InexactKey(column.Name),
        MySqlTypeKind.Time or MySqlTypeKind.DateTime when settings.Modes.Times == TemporalPrecision.Connect && column.Length > 3 =>
            throw VerifiedRows.InexactKey(column.Name),
        MySqlTypeKind.Json or MySqlTypeKind.Geometry or MySqlTypeKind.Point or MySqlTypeKind.Vector =>
            throw VerifiedRows.InexactKey(column.Name),
        _ => Encoding.UTF8.GetBytes(text),
    };
}
