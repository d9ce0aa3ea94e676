using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Http.Common;

namespace ActorBroker.Connectors.Http.Requests;

/// <summary>Replaces <c>${topic}</c>, <c>${key}</c> and <c>${field.path}</c> with parts of a record.</summary>
internal static partial class RecordTemplate
{
    private const int MaxUrlChars = 32_000;

    [GeneratedRegex(@"\$\{([^{}]+)\}")]
    private static partial Regex Placeholder { get; }

    /// <summary>Checks that the template is a URL whose server does not depend on the record.</summary>
    public static Uri CheckUrl(string setting, string template)
    {
        var (first, second) = (Sample("1"), Sample("2"));
        return first.Authority == second.Authority
            ? first
            : throw new PluginSettingsException(setting, "Placeholders are allowed only in the path and the query.");

        Uri Sample(string value) => HttpSender.ParseUrl(setting, Placeholder.Replace(template, value));
    }

    public static string Expand(string template, ConnectRecord record) =>
        Placeholder.Replace(template, match => TextOf(Find(record, match.Groups[1].Value)));

    public static string ExpandUrl(string template, ConnectRecord record)
    {
        var url = Placeholder.Replace(template, match =>
        {
            var text = TextOf(Find(record, match.Groups[1].Value)
                ?? throw new ConnectDataException($"The record has no value for {match.Value} in http.api.url."));

            // Even if escaped, these would address the collection or its parent instead of an item.
            return text is "" or "." or ".." && !template.AsSpan(0, match.Index).Contains('?')
                ? throw new ConnectDataException($"{match.Value} is \"{text}\", which is not valid in a URL path.")
                : Uri.EscapeDataString(text);
        });
        return url.Length <= MaxUrlChars ? url : throw new ConnectDataException($"The URL is longer than {MaxUrlChars} characters.");
    }

    public static string TextOf(object? value) => value switch
    {
        null => "",
        byte[] bytes => Encoding.UTF8.GetString(bytes),
        _ => JavaText.Of(value),
    };

    private static object? Find(ConnectRecord record, string name) => name switch
    {
        "topic" => record.Topic,
        "key" => record.Key.Value,
        _ => name.Split('.').Aggregate(record.Value.Value, static (parent, field) => parent switch
        {
            ConnectStruct fields when fields.Schema.IndexOf(field) >= 0 => fields[field],
            ConnectMap map when map.TryGetValue(field, out var value) => value,
            _ => null,
        }),
    };
}
