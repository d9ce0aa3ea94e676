using System.Text;

namespace ActorBroker.Model.Options;

public enum MaskedPart
{
    Key,
    Value,
    Header,
}

/// <summary>What nobody may read of some topics through the web console.</summary>
/// <param name="Topic">A topic's name; with <c>*</c> at its end all that begin so.</param>
/// <param name="Part">Which part of a record.</param>
/// <param name="Header">The name of the header; empty for other parts.</param>
/// <param name="Path">The place in the part's JSON, in UTF-8; empty for all of the part.</param>
public sealed record MaskingRule(string Topic, MaskedPart Part, string Header, IReadOnlyList<byte[]> Path)
{
    private const string HeaderPrefix = "headers.";

    /// <param name="rule"><c>topic:field</c>. A field is <c>key</c>, <c>value</c>, <c>headers.name</c>, or a place in JSON as <c>value.card.number</c>; arrays on the way do not count.</param>
    /// <returns>Null when there is no such field.</returns>
    public static MaskingRule? TryParse(string rule)
    {
        if (rule.Split(':', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } topic, var field] || field.Split('.') is not { } steps || steps.Contains(""))
        {
            return null;
        }

        return steps[0] switch
        {
            "key" => new MaskingRule(topic, MaskedPart.Key, "", Utf8(steps[1..])),
            "value" => new MaskingRule(topic, MaskedPart.Value, "", Utf8(steps[1..])),

            // Names of headers may have dots themselves.
            "headers" when steps.Length > 1 => new MaskingRule(topic, MaskedPart.Header, field[HeaderPrefix.Length..], []),
            _ => null,
        };
    }

    public bool Concerns(string topic) => Topic.EndsWith('*') ? topic.AsSpan().StartsWith(Topic.AsSpan(0, Topic.Length - 1), StringComparison.Ordinal) : topic == Topic;

    private static byte[][] Utf8(string[] names) => [.. names.Select(Encoding.UTF8.GetBytes)];
}
