namespace ActorBroker.Connect.Runtime;

/// <summary>Makes up an event of a table from which no row is read, to see where the transforms send it. It is never written.</summary>
internal static class RoutingProbe
{
    public static ConnectRecord Create(SourceTable table, bool isDocument)
    {
        var columns = table.KeySchema?.Fields.Select(static field => field.Name) ?? ["id"];
        var key = StructOf("Key", [.. columns.Select(static name => (name, (ConnectData)"0"))]);
        var names = table.Name.Split('.', 2);
        var source = StructOf("Source", ("db", names[0]), ("schema", names[0]), ("table", names[^1]), ("collection", names[^1]));
        ConnectData row = isDocument ? "{}" : (ConnectData)key;
        var envelope =
            StructOf("Envelope", ("before", row), ("after", row), ("source", source), ("op", "r"), ("ts_ms", new(ConnectSchema.Int64, 0L)));
        return new() { Topic = table.Topic, Partition = 0, Offset = 0, Timestamp = 0, Key = key, Value = envelope };

        ConnectStruct StructOf(string name, params (string Name, ConnectData Data)[] fields) => new(
            ConnectSchema.Struct(fields.Select(static one => new ConnectField(one.Name, one.Data.Schema!))) with
            {
                Name = $"{table.Topic}.{name}",
            },
            [.. fields.Select(static one => one.Data.Value)]);
    }
}
