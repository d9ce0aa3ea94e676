using System.Globalization;
using System.Text.Json.Nodes;

namespace ActorBroker.Schemas;

/// <summary>Prints the text of Java's <c>Schema.toString()</c>, on which schema GUIDs depend.</summary>
/// <param name="referenced">The types that appear by name only.</param>
internal sealed class AvroSchemaPrinter(IEnumerable<AvroType> referenced, bool normalize, WorkBudget budget)
{
    private readonly HashSet<AvroType> printed = [.. referenced];
    private readonly CanonicalJsonWriter json = new(CanonicalJsonWriter.AsDouble, normalize, budget);

    public string Print(AvroType root)
    {
        Write(root, "");
        return json.ToString();
    }

    private static string Relative(string fullName, string space) =>
        AvroType.Split(fullName) is var (own, name) && own == space && AvroType.KindOf(name) == AvroKind.Undefined ? name : fullName;

    private void Write(AvroType type, string space)
    {
        switch (type)
        {
            case { IsNamed: true } when printed.Add(type):
                WriteDefinition(type, space);
                break;
            case { Kind: AvroKind.Union }:
                json.Items(type.Children, branch => Write(branch, space));
                break;
            case { Kind: AvroKind.Array or AvroKind.Map }:
                json.Open('{').Member("type", type.Keyword).Key(type.ElementKeyword);
                Write(type.Element, space);
                json.Members(type.Properties).Close('}');
                break;
            case { IsNamed: true } or { Properties: [] }:
                json.Text(Relative(type.FullName, space));
                break;
            default:
                json.Open('{').Member("type", type.Keyword).Members(type.Properties).Close('}');
                break;
        }
    }

    private void WriteDefinition(AvroType type, string enclosing)
    {
        var (space, name) = AvroType.Split(type.FullName);
        json.Open('{').Member("type", type.Keyword).Member("name", name);
        json.Member("namespace", space == enclosing ? null : space).Member("doc", type.Doc);
        switch (type.Kind)
        {
            case AvroKind.Record:
                json.Key("fields").Items(type.Fields.Values, field => WriteField(field, space));
                break;
            case AvroKind.Enum:
                json.Key("symbols").Items(type.Symbols.Keys, symbol => json.Text(symbol)).Member("default", type.DefaultSymbol);
                break;
            default:
                json.Key("size").Literal(type.Size.ToString(CultureInfo.InvariantCulture));
                break;
        }

        json.Members(type.Properties);
        WriteAliases(type.Aliases, alias => Relative(alias, space));
        json.Close('}');
    }

    private void WriteField(AvroField field, string space)
    {
        json.Open('{').Member("name", field.Name).Key("type");
        Write(field.Type, space);
        json.Member("doc", field.Doc);
        if (field.Default is { } value)
        {
            json.Key("default").Value(JsonNode.Parse(value.GetRawText()));
        }

        json.Member("order", field.Order);
        WriteAliases(field.Aliases, static alias => alias);
        json.Members(field.Properties).Close('}');
    }

    private void WriteAliases(string[] aliases, Func<string, string> shorten)
    {
        if (aliases.Length > 0)
        {
            var ordered = normalize ? [.. aliases.Order(StringComparer.Ordinal)] : aliases;
            json.Key("aliases").Items(ordered, alias => json.Text(shorten(alias)));
        }
    }
}
