using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Connectors.Iceberg.Format;

internal enum IcebergKind
{
    Boolean, Int, Long, Float, Double, Decimal, Date, Time, Timestamp, Timestamptz, String, Uuid, Fixed, Binary, Struct, List, Map,
}

/// <param name="Id">The permanent id, or 0 for a field that the table does not have yet.</param>
internal sealed record IcebergField(int Id, string Name, IcebergType Type, bool IsRequired)
{
    public string? Doc { get; init; }

    /// <summary>Gets the name in Avro and Parquet files, escaped as Iceberg's Java library does.</summary>
    public string FileName
    {
        get
        {
            var name = new StringBuilder();
            foreach (var letter in Name)
            {
                _ = char.IsAsciiLetter(letter) || letter == '_' || (name.Length > 0 && char.IsAsciiDigit(letter)) ? name.Append(letter)
                    : char.IsAsciiDigit(letter) ? name.Append('_').Append(letter)
                    : name.Append(CultureInfo.InvariantCulture, $"_x{(int)letter:X}");
            }

            return name.Length == 0 ? "_" : name.ToString();
        }
    }
}

/// <summary>A type of Iceberg's format versions 1 and 2.</summary>
/// <param name="Size">A decimal's precision, or the length of a fixed.</param>
internal sealed record IcebergType(IcebergKind Kind, int Size = 0, int Scale = 0)
{
    public const int MaxPrecision = 38;

    /// <summary>Gets a struct's fields, a list's element, or a map's key and value.</summary>
    public IcebergField[] Fields { get; init; } = [];

    /// <summary>Gets the name of Debezium's date or time type whose raw numbers an int or a long column holds, or null.</summary>
    public string? Unit { get; init; }

    public bool IsNested => Kind >= IcebergKind.Struct;

    /// <summary>Gets the length of a uuid, a fixed, or a decimal that is stored as a fixed.</summary>
    public int FixedLength => Kind switch
    {
        IcebergKind.Uuid => 16,
        IcebergKind.Decimal => (BigInteger.Pow(10, Size) - 1).GetByteCount(),
        _ => Size,
    };

    public static IcebergType StructOf(IEnumerable<IcebergField> fields) => new(IcebergKind.Struct) { Fields = [.. fields] };

    public static IcebergType ListOf(IcebergType element, bool isRequired) =>
        new(IcebergKind.List) { Fields = [new(0, "element", element, isRequired)] };

    public static IcebergType MapOf(IcebergType key, IcebergType value, bool isRequired) =>
        new(IcebergKind.Map) { Fields = [new(0, "key", key, true), new(0, "value", value, isRequired)] };

    public static IcebergType Parse(JsonNode json)
    {
        if (json is JsonValue)
        {
            var parts = ((string)json!).Split(['(', ')', '[', ']', ',', ' '], StringSplitOptions.RemoveEmptyEntries);
            var numbers = parts[1..].Select(static part => int.TryParse(part, CultureInfo.InvariantCulture, out var n) ? n : 0).ToArray();
            return Enum.TryParse<IcebergKind>(parts[0], ignoreCase: true, out var kind)
                ? new(kind, numbers.ElementAtOrDefault(0), numbers.ElementAtOrDefault(1))
                : throw new NotSupportedException($"The Iceberg type {json} is not supported.");
        }

        return (string?)json["type"] switch
        {
            "list" => new(IcebergKind.List) { Fields = [Part("element")] },
            "map" => new(IcebergKind.Map) { Fields = [Part("key"), Part("value")] },
            _ => StructOf(json["fields"]!.AsArray().Select(static field =>
                new IcebergField((int)field!["id"]!, (string)field["name"]!, Parse(field["type"]!), (bool)field["required"]!)
                {
                    Doc = (string?)field["doc"],
                })),
        };

        IcebergField Part(string name) => new((int)json[name + "-id"]!, name, Parse(json[name]!), (bool?)json[name + "-required"] ?? true);
    }

    public JsonNode ToJson()
    {
        if (!IsNested)
        {
            return ToString();
        }

        var json = new JsonObject { ["type"] = ToString() };
        if (Kind == IcebergKind.Struct)
        {
            json["fields"] = new JsonArray([.. Fields.Select(Describe)]);
            return json;
        }

        foreach (var field in Fields)
        {
            (json[field.Name + "-id"], json[field.Name]) = (field.Id, field.Type.ToJson());
        }

        json[Fields[^1].Name + "-required"] = Fields[^1].IsRequired;
        return json;
    }

    /// <summary>Numbers the fields that have no id, each level before its children, as catalogs do.</summary>
    public IcebergType AssignIds(Func<int> nextId)
    {
        var numbered = Array.ConvertAll(Fields, field => field.Id == 0 ? field with { Id = nextId() } : field);
        return IsNested ? this with { Fields = Array.ConvertAll(numbered, field => field with { Type = field.Type.AssignIds(nextId) }) }
            : this;
    }

    /// <summary>Returns the fields that are not in a list or a map, with their dotted paths.</summary>
    public IEnumerable<(string Path, IcebergField Field)> Flatten(string prefix = "") => Kind != IcebergKind.Struct
        ? []
        : Fields.SelectMany(field => field.Type.Flatten($"{prefix}{field.Name}.").Prepend((prefix + field.Name, field)));

    /// <summary>Returns all fields with their dotted paths, including those in lists and maps.</summary>
    public IEnumerable<(string Path, IcebergField Field)> Descendants(string prefix = "") =>
        Fields.SelectMany(field => field.Type.Descendants($"{prefix}{field.Name}.").Prepend((prefix + field.Name, field)));

    /// <summary>Returns the fields that a later schema has dropped, or replaced with a field of another id.</summary>
    public IEnumerable<(string Path, IcebergField Field)> MissingFrom(IcebergType later) =>
        Descendants().ExceptBy(later.Descendants().Select(static column => column.Field.Id), static column => column.Field.Id);

    /// <summary>Changes each field, parents first. The function gets the dotted path, and returns null to remove the field.</summary>
    public IcebergType Map(Func<string, IcebergField, IcebergField?> change, string prefix = "") => !IsNested ? this : this with
    {
        Fields =
        [
            .. Fields.Select(field => change(prefix + field.Name, field)).OfType<IcebergField>()
                .Select(field => field with { Type = field.Type.Map(change, $"{prefix}{field.Name}.") }),
        ],
    };

    /// <summary>Returns a schema with only some columns, their parents and their children.</summary>
    public IcebergType Project(IEnumerable<string> paths, StringComparer names)
    {
        var chosen = Flatten().Where(column => paths.Contains(column.Path, names))
            .SelectMany(static column => IdsOf(column.Field)).ToHashSet();
        return Map((_, field) => chosen.Overlaps(IdsOf(field)) ? field : null);

        static IEnumerable<int> IdsOf(IcebergField field) => field.Type.Fields.SelectMany(IdsOf).Append(field.Id);
    }

    public override string ToString() => Kind switch
    {
        IcebergKind.Decimal => FormattableString.Invariant($"decimal({Size}, {Scale})"),
        IcebergKind.Fixed => FormattableString.Invariant($"fixed[{Size}]"),
        _ => Kind.ToString().ToLowerInvariant(),
    };

    private static JsonNode Describe(IcebergField field)
    {
        var json =
            new JsonObject { ["id"] = field.Id, ["name"] = field.Name, ["required"] = field.IsRequired, ["type"] = field.Type.ToJson() };
        if (field.Doc is not null)
        {
            json["doc"] = field.Doc;
        }

        return json;
    }
}
