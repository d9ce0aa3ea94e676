using System.Globalization;
using System.Text;

namespace ActorBroker.Connect.Data;

/// <summary>Formats values as Java's <c>toString()</c> does. Bytes, for which Java prints an object id, are base64.</summary>
internal static class JavaText
{
    private static readonly JavaDateFormat Instant = new("EEE MMM dd HH:mm:ss zzz y");

    public static string Of(object? value) => value switch
    {
        string text => text,
        null => "null",
        bool flag => flag ? "true" : "false",
        double number => JavaNumbers.Format(number),
        float number => JavaNumbers.Format(number),
        ConnectInstant instant => Instant.Format(instant.Milliseconds),
        byte[] bytes => Convert.ToBase64String(bytes),
        ConnectStruct or ConnectMap or IReadOnlyList<object?> => Append(new StringBuilder(128), value).ToString(),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };

    private static StringBuilder Append(StringBuilder text, object? value)
    {
        var count = 0;
        switch (value)
        {
            case ConnectStruct fields:
                text.Append("Struct{");
                for (var i = 0; i < fields.Values.Length; i++)
                {
                    if (fields.Values[i] is { } field)
                    {
                        Append(text.Append(count++ > 0 ? "," : "").Append(fields.Schema.Fields[i].Name).Append('='), field);
                    }
                }

                return text.Append('}');
            case ConnectMap map:
                text.Append('{');
                foreach (var entry in map.Entries)
                {
                    Append(Append(text.Append(count++ > 0 ? ", " : ""), entry.Key).Append('='), entry.Value);
                }

                return text.Append('}');
            case not string and IReadOnlyList<object?> list:
                text.Append('[');
                foreach (var item in list)
                {
                    Append(text.Append(count++ > 0 ? ", " : ""), item);
                }

                return text.Append(']');
            default:
                return text.Append(Of(value));
        }
    }
}
