using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Schemas;

internal enum AvroKind
{
    /// <summary>A name that is used before its definition. None remains after loading.</summary>
    Undefined,
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Array,
    Map,
    Union,
    Record,
    Enum,
    Fixed,
}

/// <summary>A node of an Avro schema. Only <see cref="AvroSchemaLoader"/> modifies it.</summary>
/// <param name="fullName">For an unnamed type, its keyword.</param>
internal sealed class AvroType(string fullName)
{
    private static readonly OrderedDictionary<string, AvroField> NoFields = [];
    private static readonly OrderedDictionary<string, int> NoSymbols = [];

    public string FullName => fullName;

    public string Name => Split(fullName).Name;

    public string Namespace => Split(fullName).Namespace;

    public AvroKind Kind { get; set; }

    public bool IsNamed => Kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed;

    /// <summary>The value of <c>type</c>, which distinguishes an error from a record.</summary>
    public string Keyword { get; set; } = "";

    public string? Doc { get; set; }

    /// <summary>Full names.</summary>
    public string[] Aliases { get; set; } = [];

    public KeyValuePair<string, JsonNode?>[] Properties { get; set; } = [];

    public string? LogicalType { get; set; }

    public int DecimalScale { get; set; }

    /// <summary>The branches of a union, or the single element type of an array or map.</summary>
    public AvroType[] Children { get; set; } = [];

    public AvroType Element => Children[0];

    public string ElementKeyword => Kind == AvroKind.Array ? "items" : "values";

    public OrderedDictionary<string, AvroField> Fields { get; set; } = NoFields;

    /// <summary>The ordinal of each enum symbol.</summary>
    public OrderedDictionary<string, int> Symbols { get; set; } = NoSymbols;

    public string? DefaultSymbol { get; set; }

    public int Size { get; set; }

    public static (string Namespace, string Name) Split(string name) =>
        name.LastIndexOf('.') is >= 0 and var dot ? (name[..dot], name[(dot + 1)..]) : ("", name);

    public static AvroKind KindOf(string keyword) => keyword switch
    {
        "null" => AvroKind.Null,
        "boolean" => AvroKind.Boolean,
        "int" => AvroKind.Int,
        "long" => AvroKind.Long,
        "float" => AvroKind.Float,
        "double" => AvroKind.Double,
        "bytes" => AvroKind.Bytes,
        "string" => AvroKind.String,
        "array" => AvroKind.Array,
        "map" => AvroKind.Map,
        "union" => AvroKind.Union,
        "record" => AvroKind.Record,
        "enum" => AvroKind.Enum,
        "fixed" => AvroKind.Fixed,
        _ => AvroKind.Undefined,
    };

    public override string ToString() => IsNamed ? $"{Keyword} {fullName}" : fullName;
}

internal sealed class AvroField(string name, AvroType type)
{
    public string Name => name;

    public AvroType Type => type;

    public string? Doc { get; init; }

    /// <summary>Parsed from its canonical text.</summary>
    public JsonElement? Default { get; init; }

    /// <summary>Null for ascending.</summary>
    public string? Order { get; init; }

    public string[] Aliases { get; init; } = [];

    public KeyValuePair<string, JsonNode?>[] Properties { get; init; } = [];
}
