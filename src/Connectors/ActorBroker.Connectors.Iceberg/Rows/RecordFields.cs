using ActorBroker.Connect;

namespace ActorBroker.Connectors.Iceberg.Rows;

/// <summary>Reads the fields of a struct or of an object without a schema, without applying defaults.</summary>
internal static class RecordFields
{
    public static IEnumerable<(string Name, ConnectData Data)> Of(ConnectData data) => data.Value switch
    {
        ConnectStruct row => row.Schema.Fields.Select((field, index) => (field.Name, new ConnectData(field.Schema, row.Values[index]))),
        ConnectMap map => map.Select(entry => (ColumnValues.NameOf(entry.Key), new ConnectData(data.Schema?.ValueSchema, entry.Value))),
        _ => [],
    };

    /// <summary>Returns a nested field, whose value is null if it is missing.</summary>
    public static ConnectData Find(ConnectData data, params ReadOnlySpan<string> path)
    {
        foreach (var name in path)
        {
            data = data.Value switch
            {
                ConnectMap map => new ConnectData(data.Schema?.ValueSchema, map[name]),
                ConnectStruct row when row.Schema.IndexOf(name) is >= 0 and var index =>
                    new(row.Schema.Fields[index].Schema, row.Values[index]),
                _ => default,
            };
        }

        return data;
    }
}
