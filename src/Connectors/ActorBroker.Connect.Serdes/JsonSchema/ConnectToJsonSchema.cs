using System.Text.Json.Nodes;
using static ActorBroker.Connect.Serdes.JsonSchemaPayloads;

namespace ActorBroker.Connect.Serdes;

/// <summary>Derives a JSON Schema, with the <c>connect.*</c> keywords of Confluent's converter.</summary>
internal sealed class ConnectToJsonSchema(JsonSchemaConverterOptions options, JsonSchemaPayloads payloads)
{
    public JsonObject Convert(ConnectSchema? schema, int? index = null)
    {
        var json = schema switch
        {
            null => [],
            { Name: UnionName } => OneOf(schema, schema.Fields.Select((one, i) => Convert(one.Schema with { IsOptional = false }, i))),
            { IsOptional: true } => OneOf(schema, [Required(schema)]),
            _ => Required(schema),
        };
        if (index is not null)
        {
            json["connect.index"] = index;
        }

        return json;
    }

    private static JsonObject OneOf(ConnectSchema schema, IEnumerable<JsonObject> members) =>
        new() { ["oneOf"] = new JsonArray([.. schema.IsOptional ? members.Prepend(new() { ["type"] = "null" }) : members]) };

    private static JsonObject Object(params IEnumerable<(string Name, JsonNode? Value)> members) =>
        new(members.Where(static member => member.Value is not null)
            .Select(static member => KeyValuePair.Create(member.Name, member.Value)));

    private JsonObject Required(ConnectSchema schema)
    {
        var parameters = Object(schema.Parameters.Where(static one => !one.Key.StartsWith(Namespace, StringComparison.Ordinal))
            .Select(static one => (one.Key, (JsonNode?)one.Value)));
        var symbols = schema.Parameters.Where(static one => one.Key.StartsWith(EnumParameter + ".", StringComparison.Ordinal)).ToList();
        var isExact = schema.Type is ConnectType.Boolean or ConnectType.String or ConnectType.Array or ConnectType.Struct;
        return Object(
        [
            ("type", TypeOf(schema)),
            ("title", schema.Name),
            ("description", schema.Doc),
            ("default", schema.Default is { } value ? JsonNode.Parse(payloads.Write(schema, value)) : null),
            ("enum", symbols.Count == 0 ? null : new JsonArray([.. symbols.Select(static symbol => symbol.Value)])),
            ("connect.version", schema.Version),
            ("connect.parameters", parameters.Count == 0 ? null : parameters),
            ("connect.type", isExact ? null : schema.Type.ToString().ToLowerInvariant()),
            .. Children(schema),
        ]);
    }

    private string TypeOf(ConnectSchema schema) => schema.Type switch
    {
        <= ConnectType.Int64 => "integer",
        <= ConnectType.Float64 => "number",
        ConnectType.Boolean => "boolean",
        ConnectType.Bytes when schema.LogicalType == ConnectLogicalType.Decimal && options.DecimalFormat == "NUMERIC" => "number",
        ConnectType.String or ConnectType.Bytes => "string",
        ConnectType.Array => "array",
        ConnectType.Map when !IsObjectMap(schema) => "array",
        _ => "object",
    };

    private (string, JsonNode?)[] Children(ConnectSchema schema) => schema.Type switch
    {
        ConnectType.Array => [("items", Convert(schema.ValueSchema))],
        ConnectType.Map when IsObjectMap(schema) => [("additionalProperties", Convert(schema.ValueSchema))],
        ConnectType.Map =>
        [
            ("items", Object(
                ("type", "object"),
                ("properties", Object(("key", Convert(schema.KeySchema, 0)), ("value", Convert(schema.ValueSchema, 1)))))),
        ],
        ConnectType.Struct =>
        [
            ("additionalProperties", options.AllowsAdditionalProperties ? null : false),
            ("properties", Object(schema.Fields.Select((field, i) => (field.Name, (JsonNode?)Convert(field.Schema, i))))),
        ],
        _ => [],
    };
}
