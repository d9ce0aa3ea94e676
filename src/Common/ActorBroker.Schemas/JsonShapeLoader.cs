using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Pointer;

namespace ActorBroker.Schemas;

/// <summary>Loads and validates every reachable subschema. It works breadth first, so references do not use the stack.</summary>
internal sealed class JsonShapeLoader(JsonSchemaDocuments documents, WorkBudget budget)
{
    private const int Visiting = -1;
    private const int MaxSubschemas = 50_000;

    private readonly OrderedDictionary<JsonNode, (JsonShape Shape, int Depth)> subschemas = [];
    private readonly Dictionary<string, JsonSchemaPattern> patterns = [];
    private readonly Dictionary<JsonShape, int> heights = [];
    private readonly Queue<JsonSubschemaReader> mainDocument = [];
    private string? patternError;
    private int depth;
    private int loaded;

    /// <returns>The root, and a mistake in a pattern, an annotation or an unused definition of the main document.</returns>
    public (JsonShape Root, string? ToleratedError) Load()
    {
        var root = ShapeOf(documents.Root);
        LoadPending();
        try
        {
            while (mainDocument.TryDequeue(out var reader))
            {
                depth = 0;
                reader.ValidateUnusedKeywords();
                LoadPending();
            }

            return (root, patternError);
        }
        catch (Exception error) when (error is FormatException or PointerParseException)
        {
            return (root, error.Message);
        }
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
            subschemas[node] = entry = subschemas.Count < MaxSubschemas
                ? (new JsonShape(kind), Limited(depth + 1))
                : throw new FormatException($"it has more than {MaxSubschemas} subschemas; share repeated ones with $ref");
        }

        return entry.Shape;
    }

    public JsonSchemaPattern PatternOf(string text, JsonObject schema, string keyword)
    {
        budget.Check();
        var pattern = patterns.TryGetValue(text, out var known) ? known : patterns[text] = new JsonSchemaPattern(text, timeoutMs: 100);
        if (pattern.SyntaxError is { } error && schema.Root == documents.Root)
        {
            // Other registries accept other dialects, and their schemas must be importable.
            patternError ??= SchemaJson.Expected(schema, keyword, $"a regular expression: {error}").Message;
        }

        return pattern;
    }

    private static int Limited(int levels) => levels <= SchemaJson.MaxDepth
        ? levels
        : throw new FormatException($"it is nested more than {SchemaJson.MaxDepth} levels deep, counting references");

    private void LoadPending()
    {
        var first = loaded;
        for (; loaded < subschemas.Count; loaded++)
        {
            (var node, (var shape, depth)) = subschemas.GetAt(loaded);
            budget.Check();
            if (node is JsonObject schema)
            {
                var reader = new JsonSubschemaReader(schema, this, documents, budget);
                reader.ReadInto(shape);
                if (schema.Root == documents.Root)
                {
                    mainDocument.Enqueue(reader);
                }
            }
        }

        for (var i = first; i < loaded; i++)
        {
            HeightOf(subschemas.GetAt(i).Value.Shape);
        }
    }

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
