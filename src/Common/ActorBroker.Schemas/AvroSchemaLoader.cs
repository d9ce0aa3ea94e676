using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using static ActorBroker.Schemas.SchemaJson;

namespace ActorBroker.Schemas;

/// <summary>
/// Parses Avro schemas by Java's rules. Apache.Avro's parser cannot be interrupted, alters defaults and properties, and
/// rejects schemas that other registries have stored.
/// </summary>
internal sealed class AvroSchemaLoader(SchemaSource source, WorkBudget budget)
{
    private const int MaxNameLength = 1_024;

    private static readonly string[] TypeAttributes =
        ["type", "name", "namespace", "doc", "aliases", "fields", "symbols", "items", "values", "size"];

    private static readonly string[] EnumAttributes = [.. TypeAttributes, "default"];
    private static readonly string[] FieldAttributes = ["name", "type", "doc", "default", "order", "aliases"];

    private readonly Dictionary<string, AvroType> types = [];
    private readonly Dictionary<AvroType, JsonNode> firstUses = [];
    private readonly List<AvroType> redefinitions = [];

    /// <summary>The top-level type of each reference.</summary>
    public List<AvroType> Referenced { get; } = [];

    /// <summary>The named types that the main text defines.</summary>
    public List<AvroType> Declared { get; } = [];

    /// <summary>The first syntax error in the main text that leaves its meaning clear.</summary>
    public string? ToleratedError { get; private set; }

    public AvroType Load()
    {
        source.CheckSize();
        Referenced.AddRange(source.References.Select(static reference => reference.Text).Distinct().Select(ReadDocument));
        var root = ReadDocument(source.Text);
        if (firstUses.FirstOrDefault(static use => use.Key.Kind == AvroKind.Undefined) is ({ } missing, var place))
        {
            throw Error(place, $"the type '{missing.FullName}' is not defined; define it, or add a reference");
        }

        if (!source.Lenient && redefinitions.Find(type => !SameDefinition(type, types[type.FullName])) is { } conflict)
        {
            throw new FormatException($"the type '{conflict.FullName}' is defined twice, differently; rename one, or refer to it by name");
        }

        return root;
    }

    private static FormatException Error(JsonNode node, string message) => new($"{Excerpt(node.GetPath())}: {message}");

    private static bool IsPrimitive(string name) => AvroType.KindOf(name) is >= AvroKind.Null and <= AvroKind.String;

    private static string Qualify(string name, string space) =>
        Limited(name.LastIndexOf('.') switch { 0 => name[1..], < 0 when space.Length > 0 => $"{space}.{name}", _ => name });

    private static string Limited(string name) =>
        name.Length <= MaxNameLength ? name : throw new FormatException($"the name '{Excerpt(name)}' exceeds {MaxNameLength} characters");

    private static string NameOf(JsonObject node) => Limited(TextOf(node["name"]) ?? throw Expected(node, "name", "a string"));

    private static JsonNode TypeAt(JsonObject node, string key) => node[key] ?? throw Expected(node, key, "a type");

    /// <summary>Detaches the custom properties, so that they do not keep the whole document in memory.</summary>
    private static KeyValuePair<string, JsonNode?>[] TakeProperties(JsonObject node, string[] attributes)
    {
        var properties = node.Where(member => !attributes.Contains(member.Key)).ToArray();
        foreach (var (name, _) in properties)
        {
            node[name] = null;
        }

        return properties;
    }

    private AvroType ReadDocument(string text)
    {
        Declared.Clear();
        ToleratedError = null;
        return Read(Parse(text, JsonCommentHandling.Skip, budget) ?? throw new FormatException("write the null type as \"null\""), "");
    }

    private AvroType Read(JsonNode node, string space)
    {
        budget.Check();
        return node switch
        {
            JsonArray branches => ReadUnion(branches, space),
            JsonObject definition => ReadObject(definition, space),
            _ => Resolve(node, space),
        };
    }

    private AvroType Resolve(JsonNode node, string space)
    {
        var name = TextOf(node) ?? throw Error(node, "expected a type name, an object or an array");
        var fullName = IsPrimitive(name) ? name : Qualify(name, space);
        if (!types.TryGetValue(fullName, out var type) && !types.TryGetValue(name, out type))
        {
            type = new AvroType(fullName) { Kind = IsPrimitive(fullName) ? AvroType.KindOf(fullName) : default, Keyword = fullName };
            types[fullName] = type;
            firstUses[type] = node;
        }

        return type;
    }

    private AvroType ReadUnion(JsonArray node, string space)
    {
        var branches = new OrderedDictionary<string, AvroType>();
        foreach (var item in node)
        {
            var branch = Read(item ?? throw Error(node, "write the null type as \"null\""), space);
            if (branch.Kind == AvroKind.Union)
            {
                throw Error(item, "a union cannot directly contain another union; merge their branches");
            }

            if (!branches.TryAdd(branch.FullName, branch))
            {
                throw Error(item, $"the union contains {branch} twice");
            }
        }

        return new AvroType("union") { Kind = AvroKind.Union, Children = [.. branches.Values] };
    }

    private AvroType ReadObject(JsonObject node, string space)
    {
        var keyword = TextOf(node["type"]);
        if (keyword is null)
        {
            ToleratedError ??= Expected(node, "type", "a string; remove the object around this type").Message;
        }

        var kind = keyword == "error" ? AvroKind.Record : AvroType.KindOf(keyword ?? "");
        if (kind is AvroKind.Undefined or AvroKind.Union)
        {
            return Read(TypeAt(node, "type"), space);
        }

        var type = kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed ? Declare(node, space) : new AvroType(keyword!);
        (type.Kind, type.Keyword, type.LogicalType) = (kind, keyword!, TextOf(node["logicalType"]));
        type.DecimalScale = int.TryParse(NumberOf(node["scale"]), CultureInfo.InvariantCulture, out var scale) ? scale : 0;
        type.Properties = TakeProperties(node, kind == AvroKind.Enum ? EnumAttributes : TypeAttributes);
        switch (kind)
        {
            case AvroKind.Array or AvroKind.Map:
                type.Children = [Read(TypeAt(node, type.ElementKeyword), space)];
                break;
            case AvroKind.Record:
                ReadFields(node, type);
                break;
            case AvroKind.Enum:
                ReadSymbols(node, type);
                break;
            case AvroKind.Fixed:
                type.Size = int.TryParse(NumberOf(node["size"]), CultureInfo.InvariantCulture, out var size) && size >= 0
                    ? size
                    : throw Expected(node, "size", "a non-negative integer");
                break;
        }

        return type.IsNamed ? types[type.FullName] : type;
    }

    private AvroType Declare(JsonObject node, string space)
    {
        var name = Qualify(NameOf(node), TextOf(node["namespace"]) ?? space);
        if (IsPrimitive(name))
        {
            throw Error(node, $"'{name}' is a primitive type; choose another name");
        }

        if (!types.TryGetValue(name, out var type))
        {
            types[name] = type = new AvroType(name);
        }
        else if (type.Kind != AvroKind.Undefined)
        {
            redefinitions.Add(type = new AvroType(name));
        }

        type.Doc = TextOf(node["doc"]);
        type.Aliases = ReadAliases(node, alias => Qualify(alias, type.Namespace));
        Declared.Add(type);
        return type;
    }

    private string[] ReadAliases(JsonObject node, Func<string, string> resolve) =>
        source.Lenient || !node.ContainsKey("aliases") ? [] : [.. budget.Each(Strings(node, "aliases")).Select(resolve).Distinct()];

    private void ReadSymbols(JsonObject node, AvroType type)
    {
        type.Symbols = [];
        foreach (var symbol in budget.Each(Strings(node, "symbols")))
        {
            if (!type.Symbols.TryAdd(Limited(symbol), type.Symbols.Count))
            {
                throw Error(node, $"the symbol '{symbol}' is listed twice");
            }
        }

        type.DefaultSymbol = source.Lenient ? null : TextOf(node["default"]);
        if (type.DefaultSymbol is { } fallback && !type.Symbols.ContainsKey(fallback))
        {
            throw Expected(node, "default", "one of the enum's symbols");
        }
    }

    private void ReadFields(JsonObject node, AvroType record)
    {
        record.Fields = [];
        var space = record.Namespace;
        foreach (var item in node["fields"] as JsonArray ?? throw Expected(node, "fields", "an array of objects"))
        {
            var definition = item as JsonObject ?? throw Expected(node, "fields", "an array of objects");
            var type = Read(TypeAt(definition, "type"), space);
            var field = new AvroField(NameOf(definition), type)
            {
                Doc = TextOf(definition["doc"]),
                Default = definition.TryGetPropertyValue("default", out var value) ? ReadDefault(value, type) : null,
                Order = source.Lenient || !definition.ContainsKey("order") ? null : TextOf(definition["order"])?.ToLowerInvariant() switch
                {
                    "ascending" => null,
                    ("descending" or "ignore") and var order => order,
                    _ => throw Expected(definition, "order", "ascending, descending or ignore"),
                },
                Aliases = ReadAliases(definition, Limited),
                Properties = TakeProperties(definition, FieldAttributes),
            };
            if (!record.Fields.TryAdd(field.Name, field))
            {
                throw Error(definition, $"the field '{field.Name}' is defined twice");
            }
        }
    }

    private JsonElement ReadDefault(JsonNode? value, AvroType type) => JsonElement.Parse(
        type.Kind is AvroKind.Float or AvroKind.Double
        && double.TryParse(TextOf(value), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? ExactNumber.FormatAsJava(number)
            : new CanonicalJsonWriter(CanonicalJsonWriter.AsDouble, sortKeys: false, budget).Value(value).ToString());

    /// <summary>A definition may be repeated with other docs and aliases, as when two references each contain a common type.</summary>
    private bool SameDefinition(AvroType left, AvroType right) =>
        (left.Kind, left.Size, left.Fields.Count) == (right.Kind, right.Size, right.Fields.Count)
        && left.Children.Length == right.Children.Length
        && left.Symbols.Keys.SequenceEqual(right.Symbols.Keys)
        && Print(left.Properties) == Print(right.Properties)
        && left.Children.Zip(right.Children, SameType).All(static same => same)
        && left.Fields.Values.Zip(right.Fields.Values, SameField).All(static same => same);

    private bool SameType(AvroType left, AvroType right) => left == right || (!left.IsNamed && SameDefinition(left, right));

    private bool SameField(AvroField left, AvroField right) => SameType(left.Type, right.Type)
        && (left.Name, left.Order, left.Default?.GetRawText(), Print(left.Properties))
        == (right.Name, right.Order, right.Default?.GetRawText(), Print(right.Properties));

    private string Print(KeyValuePair<string, JsonNode?>[] properties) =>
        new CanonicalJsonWriter(CanonicalJsonWriter.AsDouble, sortKeys: true, budget).Members(properties).ToString();
}
