using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Schemas;

/// <summary>Loads and validates every reachable subschema. It works breadth first, so references do not use the stack.</summary>
/// <param name="strict">Whether to also validate annotations and unused definitions.</param>
internal sealed class JsonShapeLoader(JsonSchemaDocuments documents, bool strict, WorkBudget budget)
{
    private const int Visiting = -1;

    private readonly OrderedDictionary<JsonNode, (JsonShape Shape, int Depth)> subschemas = [];
    private readonly Dictionary<string, JsonSchemaPattern> patterns = [];
    private readonly Dictionary<JsonShape, int> heights = [];
    private int depth;

    public JsonShape Load()
    {
        var root = ShapeOf(documents.Root);
        for (var i = 0; i < subschemas.Count; i++)
        {
            (var node, (var shape, depth)) = subschemas.GetAt(i);
            budget.Check();
            if (node is JsonObject schema)
            {
                new JsonSubschemaReader(schema, this, documents, budget).ReadInto(shape, strict && schema.Root == documents.Root);
            }
        }

        foreach (var (shape, _) in subschemas.Values)
        {
            HeightOf(shape);
        }

        return root;
    }

    /// <summary>Returns a shape that is complete only when <see cref="Load"/> returns.</summary>
    public JsonShape ShapeOf(JsonNode node)
    {
        budget.Check();
        if (!subschemas.TryGetValue(node, out var entry))
        {
            var kind = node.GetValueKind() switch
            {
                JsonValueKind.Object or JsonValueKind.True => JsonShapeKind.Any,
                JsonValueKind.False => JsonShapeKind.Never,
                _ => throw new FormatException($"{SchemaJson.Excerpt(node.GetPath())}: expected a schema, which is an object or a boolean"),
            };
            subschemas[node] = entry = (new JsonShape(kind), Limited(depth + 1));
        }

        return entry.Shape;
    }

    public JsonSchemaPattern PatternOf(string text, JsonObject schema, string keyword)
    {
        try
        {
            return patterns.TryGetValue(text, out var known) ? known : patterns[text] = new JsonSchemaPattern(text);
        }
        catch (ArgumentException error)
        {
            throw SchemaJson.Expected(schema, keyword, $"a regular expression: {error.Message}");
        }
    }

    private static int Limited(int levels) => levels <= SchemaJson.MaxDepth
        ? levels
        : throw new FormatException($"it is nested more than {SchemaJson.MaxDepth} levels deep, counting references");

    /// <summary>Measures the longest chain of shapes that apply to one value. Validating against a cycle would never end.</summary>
    private int HeightOf(JsonShape shape, int level = 0)
    {
        budget.Check();
        if (heights.TryGetValue(shape, out var height))
        {
            return height != Visiting ? height : throw new FormatException(
                $"the references at {subschemas.First(entry => entry.Value.Shape == shape).Key.GetPath()} form a cycle "
                + "that never enters a property or item");
        }

        heights[shape] = Visiting;
        foreach (var branch in shape.InPlace)
        {
            height = Math.Max(height, HeightOf(branch, Limited(level + 1)) + 1);
        }

        return heights[shape] = Limited(height);
    }
}
