using System.Text.Json.Nodes;

namespace ActorBroker.Sql.Analytics.Rewriting;

/// <summary>Reads and builds the syntax tree that DuckDB's <c>json_serialize_sql</c> returns.</summary>
internal static class DuckDbNodes
{
    public static string Text(this JsonNode? node, string member) =>
        node is JsonObject fields && fields[member] is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    public static List<JsonNode> Items(this JsonNode? node, string member) => [.. (node?[member] as JsonArray ?? []).OfType<JsonNode>()];

    public static string[] NamesOf(JsonNode? node) =>
        node.Text("class") == "COLUMN_REF" ? [.. node.Items("column_names").Select(static name => (string)name!)] : [];

    public static string? StringOf(JsonNode node) =>
        node.Text("class") == "CONSTANT" && node["value"]!["type"].Text("id") == "VARCHAR" ? node["value"].Text("value") : null;

    public static IEnumerable<JsonNode> ChildrenOf(JsonNode node) =>
        (node is JsonObject fields ? fields.Select(static field => field.Value) : node as JsonArray ?? []).OfType<JsonNode>();

    /// <summary>Returns the objects of a tree, each after those that it contains.</summary>
    public static List<JsonObject> Descendants(JsonNode root)
    {
        List<JsonObject> found = [];
        for (var pending = new Stack<JsonNode>([root]); pending.TryPop(out var node);)
        {
            found.AddRange(node is JsonObject fields ? [fields] : []);
            ChildrenOf(node).Where(static child => child is not JsonValue).ToList().ForEach(pending.Push);
        }

        found.Reverse();
        return found;
    }

    public static JsonObject Constant(string type, JsonValue value) => new()
    {
        ["class"] = "CONSTANT",
        ["type"] = "VALUE_CONSTANT",
        ["value"] = new JsonObject { ["type"] = new JsonObject { ["id"] = type }, ["is_null"] = false, ["value"] = value },
    };

    public static JsonObject Column(params IEnumerable<string> names) => new()
    {
        ["class"] = "COLUMN_REF",
        ["type"] = "COLUMN_REF",
        ["column_names"] = new JsonArray([.. names.Select(static name => JsonValue.Create(name))]),
    };

    public static JsonObject Call(string function, params IEnumerable<JsonNode> arguments) => new()
    {
        ["class"] = "FUNCTION",
        ["type"] = "FUNCTION",
        ["function_name"] = function,
        ["children"] = new JsonArray([.. arguments.Select(static argument => argument.DeepClone())]),
        ["order_bys"] = new JsonObject { ["type"] = "ORDER_MODIFIER" },
    };

    public static JsonObject Cast(JsonNode value, string type, bool isTry = false) => new()
    {
        ["class"] = "CAST",
        ["type"] = "OPERATOR_CAST",
        ["child"] = value.DeepClone(),
        ["cast_type"] = new JsonObject { ["id"] = type },
        ["try_cast"] = isTry,
    };

    /// <summary>Replaces an expression, and keeps its alias.</summary>
    public static void Replace(JsonNode node, JsonObject replacement)
    {
        replacement["alias"] = node.Text("alias");
        node["alias"] = "";
        Substitute(node, replacement);
    }

    /// <summary>Makes an expression the first argument of a call, without copying it.</summary>
    public static void Wrap(JsonNode node, string function, params IEnumerable<JsonNode> others)
    {
        var call = Call(function, others);
        Replace(node, call);
        ((JsonArray)call["children"]!).Insert(0, node);
    }

    /// <summary>Puts another node in a node's place.</summary>
    public static void Substitute(JsonNode node, JsonObject replacement)
    {
        if (node.Parent is JsonArray items)
        {
            items[node.GetElementIndex()] = replacement;
        }
        else
        {
            node.Parent![node.GetPropertyName()] = replacement;
        }
    }

    /// <summary>Returns the serialized form of <c>SELECT expression</c>.</summary>
    public static JsonObject Select(JsonNode expression)
    {
        var node = new JsonObject
        {
            ["type"] = "SELECT_NODE",
            ["cte_map"] = new JsonObject(),
            ["select_list"] = new JsonArray(expression.DeepClone()),
            ["from_table"] = new JsonObject { ["type"] = "EMPTY" },
            ["aggregate_handling"] = "STANDARD_HANDLING",
        };
        return new() { ["statements"] = new JsonArray(new JsonObject { ["node"] = node }) };
    }
}
