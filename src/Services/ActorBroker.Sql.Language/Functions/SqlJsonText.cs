using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>Writes compact JSON for functions. Users see the text, so unlike the framework's writer it never escapes emoji.</summary>
internal static class SqlJsonText
{
    /// <param name="value">An SQL value, which may be or contain a <see cref="JsonElement"/>.</param>
    public static string Of(object? value) => Append(new StringBuilder(), value).ToString();

    private static StringBuilder Append(StringBuilder json, object? value) => value switch
    {
        JsonElement { ValueKind: JsonValueKind.Object } e =>
            AppendObject(json, e.EnumerateObject().Select(p => (p.Name, (object?)p.Value))),
        JsonElement { ValueKind: JsonValueKind.Array } e => AppendArray(json, e.EnumerateArray().Cast<object?>()),
        JsonElement { ValueKind: JsonValueKind.String } e => AppendString(json, e.GetString()!),
        JsonElement e => json.Append(e.GetRawText()),
        SqlMap map => AppendObject(json, map.Select(entry => (SqlValues.ToText(entry.Key), entry.Value))),
        SqlStruct row => AppendObject(json, row.Type.Fields.Select(member => member.Name).Zip(row.Values)),
        object?[] items => AppendArray(json, items),
        null or bool or int or long or SqlDecimal or (>= double.MinValue and <= double.MaxValue) => json.Append(SqlValues.ToText(value)),
        _ => AppendString(json, SqlValues.ToText(value)),
    };

    private static StringBuilder AppendArray(StringBuilder json, IEnumerable<object?> items)
    {
        json.Append('[');
        foreach (var (index, item) in items.Index())
        {
            Append(json.Append(index > 0 ? "," : ""), item);
        }

        return json.Append(']');
    }

    private static StringBuilder AppendObject(StringBuilder json, IEnumerable<(string Name, object? Value)> properties)
    {
        json.Append('{');
        foreach (var (index, (name, value)) in properties.Index())
        {
            Append(AppendString(json.Append(index > 0 ? "," : ""), name).Append(':'), value);
        }

        return json.Append('}');
    }

    private static StringBuilder AppendString(StringBuilder json, string text)
    {
        json.Append('"');
        foreach (var c in text)
        {
            _ = "\"\\\b\f\n\r\t".IndexOf(c) is >= 0 and var escape ? json.Append('\\').Append("\"\\bfnrt"[escape])
                : c < ' ' ? json.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}")
                : json.Append(c);
        }

        return json.Append('"');
    }
}
