using System.Text.Json;

namespace ActorBroker.Cli.Sql;

/// <summary>Prints the response to a statement that is not a query: lists as tables, and descriptions as outlines.</summary>
internal static class SqlResponsePrinter
{
    /// <summary>The field that holds the rows of each list, followed by its columns.</summary>
    private static readonly Dictionary<string, string[]> Lists = new()
    {
        ["streams"] = ["streams", "name", "topic", "keyFormat", "valueFormat", "isWindowed"],
        ["tables"] = ["tables", "name", "topic", "keyFormat", "valueFormat", "isWindowed"],
        ["queries"] = ["queries", "id", "queryType", "state", "lag", "failedRecords", "queryString"],
        ["kafka_topics"] = ["topics", "name", "partitions", "replicas"],
        ["kafka_topics_extended"] = ["topics", "name", "partitions", "replicas", "consumerCount", "consumerGroupCount"],
        ["function_names"] = ["functions", "name", "type", "category"],
        ["properties"] = ["properties", "name", "value"],
        ["variables"] = ["variables", "name", "value"],
        ["columns"] = ["columns", "name", "type"],
        ["connector_list"] = ["connectors", "name", "type", "className", "state"],
        ["connector_plugins_list"] = ["connectorsPlugins", "className", "type", "version"],
    };

    public static void Print(SqlOutput output, JsonElement response)
    {
        Array.ForEach(response.Items("warnings"), warning => output.Warn(warning.Text("message")));
        if (output.Format == SqlOutputFormat.Json)
        {
            output.Json(response.GetRawText());
        }
        else if (Lists.GetValueOrDefault(response.Text("@type")) is [var list, .. var columns])
        {
            Table(output, columns, response.Items(list).Select(item => Array.ConvertAll(columns, column => CellOf(item, column))));
        }
        else if (response.Field("types") is { ValueKind: JsonValueKind.Object } types)
        {
            Table(output, ["name", "type"], types.EnumerateObject().Select(static type => Pair(type.Name, TypeOf(type.Value))));
        }
        else if (response.Field("sourceDescription") is var source && source.Text("extended") == "false")
        {
            Table(output, ["name", "type"], source.Items("fields").Select(static field => Pair(field.Text("name"), ColumnTypeOf(field))));
        }
        else
        {
            output.Message(Describe(response));
        }
    }

    private static string Describe(JsonElement response) => response.Text("@type") switch
    {
        "currentStatus" => response.Field("commandStatus").Text("message"),
        "warning_entity" => response.Text("message"),
        "connector_info" => $"Created connector {response.Field("info").Text("name")}.",
        "drop_connector" => $"Dropped connector {response.Text("connectorName")}.",
        "describe_function" => string.Join('\n', response.Items("functions")
            .Select(overload => $"{response.Text("name")}({ParametersOf(overload)}) -> {overload.Text("returnType")}")
            .Append(response.Text("description"))),
        _ => string.Join('\n', response.EnumerateObject()
            .Where(static field => field.Name is not ("@type" or "statementText" or "warnings")).SelectMany(Outline)),
    };

    private static string ParametersOf(JsonElement overload) => string.Join(", ", overload.Items("arguments")
        .Select(static one => $"{one.Text("name")} {one.Text("type")}{(one.Text("isVariadic") == "true" ? "..." : "")}"));

    private static SqlCell[] Pair(string name, string value) => [new(name), new(value)];

    private static SqlCell CellOf(JsonElement item, string column) => column switch
    {
        "partitions" => new($"{item.Items("replicaInfo").Length}", IsString: false),
        "replicas" => SqlCell.From(item.Items("replicaInfo").FirstOrDefault()),
        _ => SqlCell.From(item.Field(column)),
    };

    private static void Table(SqlOutput output, string[] columns, IEnumerable<SqlCell[]> rows)
    {
        output.Header(Array.ConvertAll(columns, JsonNamingPolicy.SnakeCaseUpper.ConvertName));
        foreach (var row in rows)
        {
            output.Row(row);
        }
    }

    private static string[] Outline(JsonProperty field) => Outline(field.Value) switch
    {
        [] => [],
        [var line] when field.Value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array) => [$"{field.Name}: {line}"],
        var lines => [$"{field.Name}:", .. lines.Select(static line => $"  {line}")],
    };

    private static string[] Outline(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object when value.Field("schema").ValueKind == JsonValueKind.Object => [ColumnOf(value)],
        JsonValueKind.Object => [.. value.EnumerateObject().SelectMany(Outline)],
        JsonValueKind.Array =>
            [.. value.EnumerateArray().SelectMany(static item => Outline(item).Select(static (line, i) => (i == 0 ? "- " : "  ") + line))],
        _ => SqlCell.From(value).Text?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [],
    };

    private static string ColumnOf(JsonElement field) => $"{field.Text("name")} {ColumnTypeOf(field)}";

    private static string ColumnTypeOf(JsonElement field) => $"{TypeOf(field.Field("schema"))} {field.Text("type")}".TrimEnd();

    private static string TypeOf(JsonElement schema) => schema.Text("type") switch
    {
        "ARRAY" => $"ARRAY<{TypeOf(schema.Field("memberSchema"))}>",
        "MAP" => $"MAP<{TypeOf(schema.Field("keySchema"))}, {TypeOf(schema.Field("memberSchema"))}>",
        "STRUCT" => $"STRUCT<{string.Join(", ", schema.Items("fields").Select(ColumnOf))}>",
        "DECIMAL" => $"DECIMAL({schema.Field("parameters").Text("precision")}, {schema.Field("parameters").Text("scale")})",

        // The service omits the key schema of a map with string keys.
        "" => "STRING",
        var name => name,
    };
}
