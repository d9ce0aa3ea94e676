using System.Collections.ObjectModel;

namespace ActorBroker.Schemas;

internal enum JsonShapeKind
{
    Any,
    Never,
    Null,
    Boolean,
    Integer,
    Number,
    String,
    Array,
    Object,
    Enum,
    Not,
    Conditional,
    AllOf,
    AnyOf,
    OneOf,

    /// <summary>A subschema with a single constraint, or a <c>$ref</c>. It means the same as its only branch.</summary>
    Alias,
}

/// <summary>
/// One constraint of a JSON Schema, in a form that is the same for every draft. A subschema with several constraints, such
/// as a type and an enum, is an implicit <c>allOf</c>. A type array is an implicit <c>anyOf</c>. Only the loader modifies it.
/// </summary>
internal sealed class JsonShape(JsonShapeKind kind)
{
    public static readonly JsonShape Any = new(JsonShapeKind.Any);

    public JsonShapeKind Kind { get; set; } = kind;

    /// <summary>Whether <see cref="Kind"/> is inferred from other keywords.</summary>
    public bool IsImplicit { get; set; }

    /// <summary>The operands. A conditional has three: <c>if</c>, <c>then</c> and <c>else</c>.</summary>
    public JsonShape[] Branches { get; set; } = [];

    /// <summary>For a branch, a hash of its text. Equal hashes in two schemas prove nothing, because references may differ.</summary>
    public string? Fingerprint { get; set; }

    /// <summary>The values of <c>enum</c> or <c>const</c>, as <see cref="CanonicalJsonWriter.IdentityOf"/> prints them.</summary>
    public IReadOnlySet<string> Values { get; init; } = ReadOnlySet<string>.Empty;

    public JsonTypeKeywords Keywords { get; init; } = JsonTypeKeywords.None;

    public bool HasDefault
    {
        get => field || (Kind == JsonShapeKind.Alias && Branches[0].HasDefault);
        set;
    }

    public JsonShape Target => Kind == JsonShapeKind.Alias ? Branches[0].Target : this;

    public bool AllowsAnything => Target.Kind == JsonShapeKind.Any;

    public bool AllowsNothing => Target.Kind == JsonShapeKind.Never;

    public bool IsSum => Kind is JsonShapeKind.AnyOf or JsonShapeKind.OneOf;

    public bool IsCombined => IsSum || Kind == JsonShapeKind.AllOf;

    /// <summary>The shapes that apply to the same value as this one.</summary>
    public IEnumerable<JsonShape> InPlace =>
        Keywords.DependentSchemas.Count == 0 ? Branches : Branches.Concat(Keywords.DependentSchemas.Values);

    public string Name => Kind switch
    {
        JsonShapeKind.Alias => Target.Name,
        JsonShapeKind.Any => "any value",
        JsonShapeKind.Never => "no value",
        JsonShapeKind.Conditional => "if",
        JsonShapeKind.AllOf => "allOf",
        JsonShapeKind.AnyOf => "anyOf",
        JsonShapeKind.OneOf => "oneOf",
        _ => Kind.ToString().ToLowerInvariant(),
    };

    public override string ToString() => !IsCombined ? Name
        : IsImplicit ? string.Join(IsSum ? " or " : " with ", Branches.Select(static branch => branch.Name))
        : $"{Name} [{SchemaJson.Excerpt(Branches.Select(static branch => branch.Name))}]";
}
