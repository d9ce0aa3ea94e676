using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Schemas;

/// <summary>Writes compact JSON with the escapes of Java's Jackson. Every framework encoder escapes more, which changes a GUID.</summary>
/// <param name="sortKeys">Whether <see cref="Members"/> and <see cref="Value"/> sort the keys of objects.</param>
internal sealed class CanonicalJsonWriter(Func<string, string> formatNumber, bool sortKeys, WorkBudget budget)
{
    private readonly StringBuilder text = new();
    private int depth;

    /// <summary>Avro's number format: integers are exact, and other numbers are doubles.</summary>
    public static string AsDouble(string number) => number.AsSpan().ContainsAny(".eE")
        ? ExactNumber.FormatAsJava(double.Parse(number, CultureInfo.InvariantCulture))
        : AsDecimal(number);

    /// <summary>JSON Schema's number format, which keeps every digit.</summary>
    public static string AsDecimal(string number) => ExactNumber.Parse(number).ToString();

    /// <summary>Returns text that is the same for equal values, whatever their key order and number notation.</summary>
    public static string IdentityOf(JsonNode? value, WorkBudget budget) =>
        new CanonicalJsonWriter(static number => ExactNumber.Parse(number).Normalize().ToString(), sortKeys: true, budget)
            .Value(value).ToString();

    public CanonicalJsonWriter Open(char bracket)
    {
        Separate().Append(bracket);
        return ++depth <= SchemaJson.MaxDepth
            ? this
            : throw new FormatException($"it is nested more than {SchemaJson.MaxDepth} levels deep");
    }

    public CanonicalJsonWriter Close(char bracket)
    {
        depth--;
        text.Append(bracket);
        return this;
    }

    public CanonicalJsonWriter Key(string name)
    {
        Text(name);
        text.Append(':');
        return this;
    }

    /// <summary>Writes nothing if the value is null.</summary>
    public CanonicalJsonWriter Member(string name, string? value) => value is null ? this : Key(name).Text(value);

    public CanonicalJsonWriter Members(IEnumerable<KeyValuePair<string, JsonNode?>> members)
    {
        foreach (var (name, value) in sortKeys ? members.OrderBy(static member => member.Key, StringComparer.Ordinal) : members)
        {
            Key(name).Value(value);
        }

        return this;
    }

    public CanonicalJsonWriter Items<T>(IEnumerable<T> items, Action<T> write)
    {
        Open('[');
        foreach (var item in items)
        {
            write(item);
        }

        return Close(']');
    }

    public CanonicalJsonWriter Value(JsonNode? value) => value switch
    {
        null => Literal("null"),
        JsonObject members => Open('{').Members(members).Close('}'),
        JsonArray items => Items(items, item => Value(item)),
        _ when SchemaJson.TextOf(value) is { } content => Text(content),
        _ when SchemaJson.NumberOf(value) is { } number => Literal(formatNumber(number)),
        _ => Literal((bool)value ? "true" : "false"),
    };

    public CanonicalJsonWriter Literal(string json)
    {
        Separate().Append(json);
        return this;
    }

    public CanonicalJsonWriter Text(string value)
    {
        Separate().Append('"');
        foreach (var character in value)
        {
            _ = character switch
            {
                '"' or '\\' => text.Append('\\').Append(character),
                >= ' ' => text.Append(character),
                '\b' => text.Append("\\b"),
                '\t' => text.Append("\\t"),
                '\n' => text.Append("\\n"),
                '\f' => text.Append("\\f"),
                '\r' => text.Append("\\r"),
                _ => text.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:X4}"),
            };
        }

        text.Append('"');
        return this;
    }

    public override string ToString() => text.ToString();

    private StringBuilder Separate()
    {
        budget.Check(outputBytes: text.Length);
        return text.Length == 0 || text[^1] is '{' or '[' or ':' ? text : text.Append(',');
    }
}
