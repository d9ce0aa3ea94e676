using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using ActorBroker.Connect.Data;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>How JSON represents DATE, TIME and TIMESTAMP.</summary>
internal enum SqlJsonStyle
{
    /// <summary>As numbers, in topics.</summary>
    Stored,

    /// <summary>As ISO 8601 text, in query results.</summary>
    Readable,
}

/// <summary>Converts values to and from JSON. BYTES are Base64, and NaN and the infinities are strings.</summary>
internal static class SqlJson
{
    [ThreadStatic]
    private static JacksonOutput? buffer;

    public static void Write(Utf8JsonWriter writer, object? value, SqlType type) =>
        writer.WriteRawValue(Append(GetBuffer(), value, type, SqlJsonStyle.Readable).Written, skipInputValidation: true);

    public static string ToText(object? value, SqlType type) =>
        Encoding.UTF8.GetString(Append(GetBuffer(), value, type, SqlJsonStyle.Readable).Written);

    /// <summary>Reads a value in either style.</summary>
    /// <exception cref="FormatException">The value does not have the type.</exception>
    public static object? Read(JsonElement element, SqlType type)
    {
        var json = JsonMarshal.GetRawUtf8Value(element);
        return SqlJsonScanner.SkipValue(json, 0, depth: 0) == json.Length
            ? new JsonValueDecoder(type, JsonStrictness.Exact).Read(json)
            : throw SqlWireValues.Mismatch(type);
    }

    /// <summary>Returns the calling thread's buffer, cleared.</summary>
    public static JacksonOutput GetBuffer()
    {
        var json = buffer ??= new();
        json.Clear();
        return json;
    }

    public static JacksonOutput Append(JacksonOutput json, object? value, SqlType type, SqlJsonStyle style) => value switch
    {
        null => json.Raw("null"u8),
        string text => json.String(SqlSurrogates.Repair(text)),
        long number => json.Integer(number),
        int number => json.Integer(number),
        double number => json.Float(number),
        bool flag => json.Raw(flag ? "true"u8 : "false"u8),
        SqlDecimal number => json.Raw(number.ToString()),
        DateTime or DateOnly or TimeOnly =>
            style == SqlJsonStyle.Stored ? json.Integer(SqlWireValues.ToInteger(value)!.Value) : json.String(SqlValues.ToText(value)),
        byte[] bytes => json.Bytes(bytes),
        SqlStruct fields => AppendStruct(json.Raw('{'), fields, style).Close('}'),
        SqlMap map => AppendMap(json.Raw('{'), map, type.Value, style).Close('}'),
        _ => AppendArray(json.Raw('['), (object?[])value, type.Element, style).Close(']'),
    };

    private static JacksonOutput AppendStruct(JacksonOutput json, SqlStruct value, SqlJsonStyle style)
    {
        for (var i = 0; i < value.Values.Length; i++)
        {
            Append(json.String(value.Type.Fields[i].Name).Raw(':'), value.Values[i], value.Type.Fields[i].Type, style).Raw(',');
        }

        return json;
    }

    private static JacksonOutput AppendMap(JacksonOutput json, SqlMap map, SqlType type, SqlJsonStyle style)
    {
        foreach (var (key, value) in map)
        {
            Append(json.String(SqlSurrogates.Repair(SqlValues.ToText(key))).Raw(':'), value, type, style).Raw(',');
        }

        return json;
    }

    private static JacksonOutput AppendArray(JacksonOutput json, object?[] items, SqlType type, SqlJsonStyle style)
    {
        foreach (var item in items)
        {
            Append(json, item, type, style).Raw(',');
        }

        return json;
    }
}
