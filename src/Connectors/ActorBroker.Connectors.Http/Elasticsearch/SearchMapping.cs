using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connectors.Http.Elasticsearch;

/// <summary>Derives an index mapping from a schema.</summary>
internal static class SearchMapping
{
    public static JsonObject Of(ConnectSchema schema, ElasticsearchOptions options) => schema switch
    {
        { LogicalType: ConnectLogicalType.Decimal } => Field("double"),
        { LogicalType: not ConnectLogicalType.None } => Field("date"),
        _ when options.NativeTypes && LogicalTypes.KindOf(schema).HasDate() => Field("date"),
        _ when options.NativeTypes && LogicalTypes.KindOf(schema) == LogicalKind.VariableDecimal => Field("double"),
        { Type: ConnectType.Struct } => Properties(schema.Fields, options),
        { Type: ConnectType.Array, ValueSchema: { } items } => Of(items, options),
        { KeySchema: { } keys, ValueSchema: { } values } when !options.CompactMaps || keys.Type != ConnectType.String =>
            Properties([new("key", keys), new("value", values)], options),
        { Type: ConnectType.String } => new()
        {
            ["type"] = "text",
            ["fields"] = new JsonObject { ["keyword"] = new JsonObject { ["type"] = "keyword", ["ignore_above"] = 256 } },
        },
        _ => Field(schema.Type switch
        {
            ConnectType.Int8 => "byte",
            ConnectType.Int16 => "short",
            ConnectType.Int32 => "integer",
            ConnectType.Int64 => "long",
            ConnectType.Float32 => "float",
            ConnectType.Float64 => "double",
            ConnectType.Boolean => "boolean",
            ConnectType.Bytes => "binary",
            _ => "object",
        }),
    };

    private static JsonObject Field(string type) => new() { ["type"] = type };

    private static JsonObject Properties(IEnumerable<ConnectField> fields, ElasticsearchOptions options) => new()
    {
        ["properties"] = new JsonObject(fields.Select(field => KeyValuePair.Create(field.Name, (JsonNode?)Of(field.Schema, options)))),
    };
}
