using ActorBroker.Connect;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;

namespace ActorBroker.Connectors.Iceberg.Verification;

/// <summary>Returns the canonical text that a column has for a record's value, if it stores that value exactly.</summary>
internal sealed class ExpectedColumn(IcebergField column, RowRules rules, ColumnValues values)
{
    private readonly ConnectSchema stored = StoredValues.SchemaOf(column.Type);
    private readonly ColumnBuffer buffer = new(new(column, [], 0, 0));
    private readonly ExpectedColumn[] children = Array.ConvertAll(column.Type.Fields, child => new ExpectedColumn(child, rules, values));
    private readonly Dictionary<string, int> positions = rules.IndexOf(column.Type.Fields);

    /// <summary>Returns the text of one of a struct's fields.</summary>
    public string? TextOf(string name, ConnectData data) =>
        positions.TryGetValue(name, out var index) ? children[index].TextOf(data) : CanonicalText.Of(data.Schema, data.Value);

    private static string? OfMembers(IEnumerable<(string? Name, string? Text)> members)
    {
        var map = new ConnectMap();
        foreach (var (name, text) in members)
        {
            map[name] = text;
        }

        return CanonicalText.Of(null, map);
    }

    private string? TextOf(ConnectData data) => (column.Type.Kind, data.Value) switch
    {
        (_, null) => null,
        (IcebergKind.String, string text) => text,
        (IcebergKind.Int or IcebergKind.Long, int or long) when data.Schema?.Name == stored.Name => CanonicalText.Of(stored, data.Value),
        (IcebergKind.Struct, ConnectStruct or ConnectMap) => OfMembers(RecordFields.Of(data).Select(one =>
            ((string?)(positions.TryGetValue(one.Name, out var index) ? column.Type.Fields[index].Name : one.Name),
                TextOf(one.Name, one.Data)))),
        (IcebergKind.Map, ConnectMap map) => OfMembers(map.Select(one =>
            (children[0].TextOf(new(data.Schema?.KeySchema, one.Key)), children[1].TextOf(new(data.Schema?.ValueSchema, one.Value))))),
        (IcebergKind.List, IReadOnlyList<object?> items) =>
            CanonicalText.Of(null, items.Select(item => children[0].TextOf(new(data.Schema?.ValueSchema, item))).ToArray()),
        _ => (column.Type.IsNested ? null : TryConvert(data)) ?? CanonicalText.Of(data.Schema, data.Value),
    };

    private string? TryConvert(ConnectData data)
    {
        try
        {
            buffer.Clear();
            values.Append(buffer, data.Schema, data.Value!);
            var physical = buffer.Column.Physical;
            var bytes = physical == PhysicalType.ByteArray ? buffer.Values[sizeof(int)..] : buffer.Values;
            return CanonicalText.Of(stored, StoredValues.Decode(column.Type, physical, bytes));
        }
        catch (Exception error) when (error is FormatException or ConnectDataException)
        {
            return null;
        }
    }
}
