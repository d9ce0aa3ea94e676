using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Applies the changes that <c>binlog_row_value_options=PARTIAL_JSON</c> logs to the text of the old value.</summary>
internal static partial class PartialJson
{
    private const byte Replace = 0, Insert = 1, Remove = 2;

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = 256 };

    public static string Apply(string document, ReadOnlySpan<byte> changes)
    {
        try
        {
            for (var cursor = new PacketCursor(changes); !cursor.IsEmpty;)
            {
                var (operation, path) = (cursor.Byte(), Encoding.UTF8.GetString(cursor.PackedBytes()));
                var value = operation == Remove ? "" : BinaryJson.ToText(cursor.PackedBytes());
                using var parsed = JsonDocument.Parse(document, Deep);
                document = Path().Match(path) is { Success: true } match && operation <= Remove
                    ? Edit(parsed.RootElement, [.. match.Groups["leg"].Captures.Select(static leg => leg.Value)], operation, value)
                    : throw new JsonException("Its path or operation is not supported.");
            }

            return document;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or OverflowException)
        {
            throw new InvalidDataException($"Failed to apply a partial JSON update: {error.Message}", error);
        }
    }

    private static string Edit(JsonElement element, ReadOnlySpan<string> legs, byte operation, string value)
    {
        if (legs is not [var leg, .. var rest])
        {
            return value;
        }

        var isObject = element.ValueKind == JsonValueKind.Object;
        if (leg[0] == '[' && element.ValueKind != JsonValueKind.Array)
        {
            // In a path, any value is also the first element of an array.
            return Edit(element, rest, operation, value);
        }

        List<(string Name, JsonElement Value)> members = leg[0] == '['
            ? [.. element.EnumerateArray().Select(static item => ("", item))]
            : [.. element.EnumerateObject().Select(static member => (member.Name, member.Value))];
        var texts = members.ConvertAll(member => Label(isObject, member.Name) + member.Value.GetRawText());
        var name = !isObject ? "" : leg[1] == '"' ? JsonSerializer.Deserialize<string>(leg[1..])! : leg[1..];
        var index = isObject ? members.FindIndex(member => member.Name == name) : IndexOf(leg, members.Count);
        if (rest.IsEmpty && operation == Insert)
        {
            index = isObject ? members.Count(member => Precedes(member.Name, name)) : Math.Clamp(index, 0, members.Count);
            texts.Insert(index, Label(isObject, name) + value);
        }
        else if (index < 0 || index >= members.Count)
        {
            throw new JsonException("Its path does not exist.");
        }
        else if (rest.IsEmpty && operation != Replace)
        {
            texts.RemoveAt(index);
        }
        else
        {
            texts[index] = Label(isObject, name) + Edit(members[index].Value, rest, operation, value);
        }

        return isObject ? $"{{{string.Join(',', texts)}}}" : $"[{string.Join(',', texts)}]";
    }

    private static string Label(bool isObject, string name) => isObject ? BinaryJson.AppendQuoted(new(), name).Append(':').ToString() : "";

    private static int IndexOf(string leg, int count)
    {
        var number = int.Parse("0" + string.Concat(leg.Where(char.IsAsciiDigit)), CultureInfo.InvariantCulture);
        return leg.Contains("last", StringComparison.Ordinal) ? count - 1 - number : number;
    }

    // MySQL orders keys by their length, and then by their bytes.
    private static bool Precedes(string left, string right) => (Encoding.UTF8.GetBytes(left), Encoding.UTF8.GetBytes(right)) is var (a, b)
        && (a.Length == b.Length ? a.AsSpan().SequenceCompareTo(b) < 0 : a.Length < b.Length);

    [GeneratedRegex("""^\$(?<leg>(?>\."(?:[^"\\]|\\.)*"|\.[^.\["]+|\[(?:[0-9]+|last(?: ?- ?[0-9]+)?)\])){0,128}\z""")]
    private static partial Regex Path();
}
