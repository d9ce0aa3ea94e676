using System.Text.Json;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Decisions;

internal sealed record TaggedEntity(string EntityPath, string EntityType);

internal sealed record EntityTags(TaggedEntity SchemaEntity, string[] Tags);

/// <summary>Finds the records and fields that have inline tags.</summary>
internal sealed class SchemaTags
{
    private const string RecordEntity = "sr_record";
    private const string FieldEntity = "sr_field";
    private const int MaxPathCharacters = 8 * 1024 * 1024;

    private readonly List<(TaggedEntity Entity, string Tag)> found = [];
    private long pathCharacters;

    /// <param name="wanted">The tags to report; <c>*</c> selects all.</param>
    public static EntityTags[] Find(ParsedSchema schema, IReadOnlyCollection<string?> wanted)
    {
        var (tags, text) = (new SchemaTags(), schema.Canonicalize(normalize: false));
        switch (schema.Format)
        {
            case SchemaFormat.Avro:
                tags.VisitAvro(ReadJson(text), "");
                break;
            case SchemaFormat.Json:
                tags.VisitJson(ReadJson(text), "", isProperty: false);
                break;
            default:
                tags.VisitProtobuf(text);
                break;
        }

        return [.. tags.found.Where(one => wanted.Contains("*") || wanted.Contains(one.Tag))
            .GroupBy(static one => one.Entity, static one => one.Tag, static (entity, names) => new EntityTags(entity, [.. names]))];
    }

    /// <summary>Reads the canonical text of a valid schema, whose depth its parser has already limited.</summary>
    public static JsonElement ReadJson(string text) => JsonElement.Parse(text, new JsonDocumentOptions { MaxDepth = int.MaxValue });

    public static JsonElement Member(JsonElement node, string name) =>
        node.ValueKind == JsonValueKind.Object && node.TryGetProperty(name, out var member) ? member : default;

    private static IEnumerable<JsonElement> Items(JsonElement node) => node.ValueKind switch
    {
        JsonValueKind.Array => node.EnumerateArray(),
        JsonValueKind.Undefined => [],
        _ => [node],
    };

    /// <summary>A path repeats the names of its parents, so the paths can be far larger than the schema.</summary>
    private string Charge(string path) => (pathCharacters += path.Length) <= MaxPathCharacters
        ? path
        : throw new FormatException($"the paths of its fields exceed {MaxPathCharacters} characters; read it without findTags");

    private void Collect(JsonElement node, string path, string type)
    {
        var entity = new TaggedEntity(Charge(path).TrimStart('.'), type);
        foreach (var tag in Items(Member(node, "confluent:tags")))
        {
            Add(entity, tag.ToString());
        }
    }

    private void Add(TaggedEntity entity, string tag)
    {
        Charge(entity.EntityPath);
        found.Add((entity, tag));
    }

    private void VisitAvro(JsonElement union, string outerNamespace)
    {
        foreach (var type in Items(union))
        {
            var space = Member(type, "namespace") is { ValueKind: JsonValueKind.String } own ? own.ToString() : outerNamespace;
            var path = $"{space}.{Member(type, "name")}";
            Collect(type, path, RecordEntity);
            VisitAvro(Member(type, "items"), space);
            VisitAvro(Member(type, "values"), space);
            foreach (var field in Items(Member(type, "fields")))
            {
                Collect(field, $"{path}.{Member(field, "name")}", FieldEntity);
                VisitAvro(Member(field, "type"), space);
            }
        }
    }

    private void VisitJson(JsonElement node, string path, bool isProperty)
    {
        Collect(node, isProperty ? path : $"{path}.object", isProperty ? FieldEntity : RecordEntity);
        foreach (var keyword in node.ValueKind == JsonValueKind.Object ? node.EnumerateObject().ToList() : [])
        {
            var children = (keyword.Name, keyword.Value.ValueKind) switch
            {
                ("properties", JsonValueKind.Object) =>
                    keyword.Value.EnumerateObject().Select(static one => ($"object.{one.Name}", one.Value)),
                ("definitions" or "$defs", JsonValueKind.Object) =>
                    keyword.Value.EnumerateObject().Select(static one => ($"definitions.{one.Name}", one.Value)),
                ("items" or "prefixItems", _) => Items(keyword.Value).Select(static item => ("array", item)),
                ("oneOf" or "anyOf" or "allOf", _) =>
                    Items(keyword.Value).Select((branch, index) => ($"{keyword.Name.ToLowerInvariant()}.{index}", branch)),
                _ => [],
            };
            foreach (var (step, child) in children)
            {
                VisitJson(child, $"{path}.{step}", keyword.Name == "properties");
            }
        }
    }

    private void VisitProtobuf(ReadOnlySpan<char> text)
    {
        var blocks = new Stack<string>([""]);
        string previous = "", beforePrevious = "";
        string? field = null;
        TaggedEntity? entity = null;
        var isInTags = false;
        while (SchemaSketch.NextToken(ref text).ToString() is not "" and var token)
        {
            isInTags = token == "tags" || (isInTags && token is ":" or "=" or "[" or "," or ['"', ..]);
            switch (token)
            {
                case "{":
                    blocks.Push(beforePrevious == "message" ? Charge($"{blocks.Peek()}.{previous}").TrimStart('.') : blocks.Peek());
                    break;
                case "}":
                    blocks.Pop();
                    break;
                case "=":
                    field ??= previous;
                    break;
                case ";":
                    (field, entity) = (null, null);
                    break;
                case ")":
                    entity = previous == "message_meta" ? new(blocks.Peek(), RecordEntity)
                        : previous == "field_meta" ? new(Charge($"{blocks.Peek()}.{field}"), FieldEntity) : null;
                    break;
                case ['"', .. var tag, '"'] when isInTags && entity is not null:
                    Add(entity, tag);
                    break;
            }

            (beforePrevious, previous) = (previous, token);
        }
    }
}
