using System.Collections.Immutable;
using System.Text.Json.Nodes;

namespace ActorBroker.Schemas;

/// <summary>The outermost declaration of each dynamic anchor on the path to a subschema (JSON Schema 2020-12, section 7.1).</summary>
/// <remarks>Paths that bind the same anchors in the same order share an instance, so a recursive schema has finitely many.</remarks>
internal sealed class JsonDynamicScope(ImmutableDictionary<string, JsonNode> bound)
{
    private readonly Dictionary<(string, JsonNode), JsonDynamicScope> inner = [];

    public JsonNode? Find(string name) => bound.GetValueOrDefault(name);

    /// <summary>Returns the scope inside a resource that declares the anchor.</summary>
    public JsonDynamicScope With(string name, JsonNode declaration) => bound.ContainsKey(name) ? this
        : inner.TryGetValue((name, declaration), out var known) ? known
        : inner[(name, declaration)] = new(bound.Add(name, declaration));
}
