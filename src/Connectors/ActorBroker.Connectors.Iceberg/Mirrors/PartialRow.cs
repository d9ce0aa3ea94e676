using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;

namespace ActorBroker.Connectors.Iceberg.Mirrors;

/// <summary>An update that lacks the large values which it did not change. They are taken from the row's previous version.</summary>
/// <param name="Row">The row, with nulls or placeholders for those values.</param>
/// <param name="Missing">The names of their fields.</param>
internal sealed record PartialRow(ConnectData Row, List<string> Missing)
{
    /// <summary>Returns null for a row without a placeholder.</summary>
    /// <param name="table">The table's schema, or null. A required column keeps its placeholder until the row is completed.</param>
    public static PartialRow? Of(ConnectData row, UnavailableValue placeholder, IcebergType? table)
    {
        if (placeholder.FindField(row.Value) is null)
        {
            return null;
        }

        List<string> missing =
            [.. RecordFields.Of(row).Where(field => placeholder.Matches(field.Data.Value)).Select(static field => field.Name)];
        return missing is []
            ? null
            : new(Replace(row, missing, (name, old) => IsRequired(name, old) ? old : old with { Value = null }), missing);

        bool IsRequired(string name, ConnectData data) =>
            table?.Fields.Any(field => field.Name == name && field.IsRequired) ?? data.Schema is { IsOptional: false };
    }

    /// <summary>Returns the row with the missing values of an earlier version.</summary>
    public ConnectData CompleteFrom(ConnectData earlier, StringComparer names) =>
        Replace(Row, Missing, (name, _) => RecordFields.Of(earlier).FirstOrDefault(field => names.Equals(field.Name, name)).Data);

    public PartialRow After(PartialRow earlier, StringComparer names) =>
        new(CompleteFrom(earlier.Row, names), [.. Missing.Intersect(earlier.Missing, names)]);

    private static ConnectData Replace(ConnectData row, List<string> names, Func<string, ConnectData, ConnectData> replace)
    {
        var fields = RecordFields.Of(row)
            .Select(one => names.Contains(one.Name) ? one with { Data = replace(one.Name, one.Data) } : one).ToList();
        if (row.Value is ConnectStruct typed)
        {
            var schema = ConnectSchema.Struct(
                fields.Zip(typed.Schema.Fields, static (one, old) => old with { Schema = one.Data.Schema ?? old.Schema }));
            return new ConnectStruct(
                schema.Fields.SequenceEqual(typed.Schema.Fields) ? typed.Schema : schema with { Name = typed.Schema.Name },
                [.. fields.Select(static one => one.Data.Value)]);
        }

        // A stored value needs its schema, which a map cannot give to one entry.
        var map = new ConnectMap(fields.Count);
        fields.ForEach(one =>
            map[one.Name] = one.Data.Schema == row.Schema?.ValueSchema || one.Data.Value is null ? one.Data.Value : one.Data);
        return row with { Value = map };
    }
}
