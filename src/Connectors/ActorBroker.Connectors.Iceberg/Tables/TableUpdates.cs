using System.Text.Json.Nodes;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Requirements and updates of the REST API that several kinds of commit share.</summary>
internal static class TableUpdates
{
    public static JsonNode[] RequireSchema(TableMetadata table) =>
    [
        new JsonObject { ["type"] = "assert-current-schema-id", ["current-schema-id"] = table.SchemaId },
        new JsonObject { ["type"] = "assert-last-assigned-field-id", ["last-assigned-field-id"] = table.LastColumnId },
    ];

    /// <param name="next">The result of <see cref="TableMetadata.WithSchema"/>.</param>
    public static JsonNode[] SetSchema(TableMetadata table, TableMetadata next)
    {
        var units = TableMetadata.FormatUnits(next.Schema);
        var properties =
            SetProperties(table, units == TableMetadata.FormatUnits(table.Schema) ? [] : [new(TableMetadata.UnitsProperty, units)]);
        return JsonNode.DeepEquals(table.Schema.ToJson(), next.Schema.ToJson()) ? properties :
        [
            new JsonObject { ["action"] = "add-schema", ["schema"] = next.SchemaJson.DeepClone(), ["last-column-id"] = next.LastColumnId },
            new JsonObject { ["action"] = "set-current-schema", ["schema-id"] = -1 },
            .. properties,
        ];
    }

    public static JsonNode[] SetProperties(TableMetadata table, IEnumerable<KeyValuePair<string, string>> properties)
    {
        var changed = new JsonObject(properties.Where(entry => table.Property(entry.Key) != entry.Value)
            .Select(static entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value)));
        return changed.Count == 0 ? [] : [new JsonObject { ["action"] = "set-properties", ["updates"] = changed }];
    }
}
