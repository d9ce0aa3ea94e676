using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Pointer;
using static ActorBroker.Schemas.SchemaJson;

namespace ActorBroker.Schemas;

/// <summary>A JSON Schema and its references, indexed so that <c>$ref</c> resolves among them and nowhere else.</summary>
internal sealed class JsonSchemaDocuments
{
    private const int MaxUriLength = 4_096;

    private static readonly Uri DefaultBase = new("schema://local/");

    private readonly Dictionary<string, JsonNode> targets = [];
    private readonly Dictionary<string, JsonNode> references = [];
    private readonly Dictionary<JsonNode, (Uri Base, int Draft)> scopes = [];

    /// <summary>For each dynamic anchor, its declaration in each resource. <c>$recursiveAnchor</c> has the empty name.</summary>
    private readonly Dictionary<string, Dictionary<string, JsonNode>> dynamicAnchors = [];

    public JsonSchemaDocuments(SchemaSource source, WorkBudget budget)
    {
        source.CheckSize();
        Root = Load(source.Text, DefaultBase, 7, budget);
        foreach (var reference in source.References)
        {
            references[reference.Name] = Load(reference.Text, new Uri(ScopeOf(Root).Base, reference.Name), DraftOf(Root), budget);
        }
    }

    public JsonNode Root { get; }

    /// <returns>4, 6, 7, 2019 or 2020.</returns>
    public int DraftOf(JsonNode schema) => ScopeOf(schema).Draft;

    /// <exception cref="FormatException">The target is not in any of the documents.</exception>
    public JsonNode Resolve(JsonNode from, string reference)
    {
        var parts = Limited(reference).Split('#', 2);
        var fragment = parts.Length == 2 ? Uri.UnescapeDataString(parts[1]) : "";
        var address = parts[0].Length == 0 ? ScopeOf(from).Base : new Uri(ScopeOf(from).Base, parts[0]);
        var document = targets.GetValueOrDefault(Key(address)) ?? references.GetValueOrDefault(parts[0]) ?? LoadMetaschema(address)
            ?? throw new FormatException($"$ref '{reference}' is not among the references; add it, because schemas are never downloaded");
        var target = fragment is not ("" or ['/', ..]) ? targets.GetValueOrDefault(Key(ScopeOf(document).Base, fragment))
            : JsonPointer.Parse(fragment).TryEvaluate(document, out var found) ? found
            : null;
        return target ?? throw new FormatException($"$ref '{reference}' at {from.GetPath()} has no target");
    }

    /// <summary>Resolves <c>$dynamicRef</c> or <c>$recursiveRef</c> on one path through the schema.</summary>
    public JsonNode ResolveDynamic(JsonNode from, string reference, JsonDynamicScope scope) => Resolve(from, reference) is var target
        && DeclarationsOf(reference, target) is not null ? scope.Find(AnchorOf(reference)) ?? target : target;

    /// <summary>Returns what <see cref="ResolveDynamic"/> may return on any path. Every path starts in the root's resource.</summary>
    public JsonNode[] DynamicTargets(JsonNode from, string reference) => Resolve(from, reference) is var target
        && DeclarationsOf(reference, target) is { } declarations
            ? declarations.TryGetValue(Key(ScopeOf(Root).Base), out var outermost) ? [outermost] : [.. declarations.Values]
            : [target];

    /// <summary>Adds the dynamic anchors of a subschema's resource. An anchor with a single declaration needs no scope.</summary>
    public JsonDynamicScope Enter(JsonNode schema, JsonDynamicScope scope)
    {
        foreach (var (name, declarations) in dynamicAnchors.Where(static anchor => anchor.Value.Count > 1))
        {
            scope = declarations.TryGetValue(Key(ScopeOf(schema).Base), out var declaration) ? scope.With(name, declaration) : scope;
        }

        return scope;
    }

    private static string Limited(string uri) =>
        uri.Length <= MaxUriLength ? uri : throw new FormatException($"the URI '{Excerpt(uri)}' exceeds {MaxUriLength} characters");

    private static string AnchorOf(string reference) => reference[(reference.IndexOf('#') + 1)..];

    private static string Key(Uri address, string anchor = "") => $"{address.AbsoluteUri.Split('#')[0]}#{anchor}";

    private (Uri Base, int Draft) ScopeOf(JsonNode node) => scopes.TryGetValue(node, out var scope) ? scope : ScopeOf(node.Parent!);

    private Dictionary<string, JsonNode>? DeclarationsOf(string reference, JsonNode target) =>
        dynamicAnchors.GetValueOrDefault(AnchorOf(reference)) is { } declarations && declarations.ContainsValue(target)
            ? declarations
            : null;

    /// <summary>Every metaschema in use is loaded while the schema is parsed, before other threads can see it.</summary>
    private JsonNode? LoadMetaschema(Uri address) =>
        JsonMetaschemas.Find(address) is { } text ? Load(text, address, 7, new WorkBudget()) : null;

    private JsonNode Load(string text, Uri address, int draft, WorkBudget budget)
    {
        var document = Parse(text, JsonCommentHandling.Disallow, budget)
            ?? throw new FormatException("expected an object or a boolean");
        targets.TryAdd(Key(address), document);
        scopes[document] = (address, draft);
        Index(document, address, draft, budget);
        return document;
    }

    private void Index(JsonNode? node, Uri address, int draft, WorkBudget budget)
    {
        budget.Check();
        if (node is JsonObject schema)
        {
            (address, draft) = scopes[schema] = Declare(schema, address, draft);
        }

        var children = node as JsonArray ?? (node as JsonObject)?.SelectMany(static keyword => keyword switch
        {
            { Key: "const" or "enum" or "default" or "examples" } => [],
            { Key: "properties" or "patternProperties" or "definitions" or "$defs" or "dependencies" or "dependentSchemas",
                Value: JsonObject named } => named.Select(static entry => entry.Value),
            _ => [keyword.Value],
        });
        foreach (var child in children ?? [])
        {
            Index(child, address, draft, budget);
        }
    }

    private (Uri, int) Declare(JsonObject schema, Uri address, int draft)
    {
        draft = TextOf(schema["$schema"])?.Split('/') switch
        {
            [.., "draft-04", _] => 4,
            [.., "draft-06", _] => 6,
            [.., "draft-07", _] => 7,
            [.., "2019-09", _] => 2019,
            [.., "2020-12", _] => 2020,
            _ => draft,
        };
        var ignoresId = draft <= 7 && schema.ContainsKey("$ref") && schema.Parent is not null;
        if (!ignoresId && TextOf(schema[draft == 4 ? "id" : "$id"]) is { } id)
        {
            address = id.StartsWith('#') ? address : new Uri(address, Limited(id));
            targets.TryAdd(Key(address), schema);
            targets.TryAdd(Key(address, id.Split('#').ElementAtOrDefault(1) ?? ""), schema);
        }

        foreach (var anchor in new[] { TextOf(schema["$anchor"]), TextOf(schema["$dynamicAnchor"]) }.OfType<string>())
        {
            targets.TryAdd(Key(address, anchor), schema);
        }

        var isRecursiveAnchor = draft == 2019 && schema["$recursiveAnchor"]?.GetValueKind() == JsonValueKind.True
            && (schema.Parent is null || schema.ContainsKey("$id"));
        if ((isRecursiveAnchor ? "" : TextOf(schema["$dynamicAnchor"])) is { } dynamicAnchor)
        {
            dynamicAnchors.TryAdd(dynamicAnchor, []);
            dynamicAnchors[dynamicAnchor].TryAdd(Key(address), schema);
        }

        return (address, draft);
    }
}
