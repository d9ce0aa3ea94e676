using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>Reads the values of an <c>options</c> hint, each in Avro's binary encoding.</summary>
internal static class OptionLists
{
    private const int MaxOptions = 1_000_000;

    /// <exception cref="FormatException">The list is empty, or a value does not match the type.</exception>
    public static List<byte[]> Read(AvroType type, GenerationHints hints, DatagenFiles files)
    {
        hints.RequireAlone("options");
        Func<WorkBudget, IEnumerable<byte[]>> read;
        if (hints["options"] is JsonArray list)
        {
            read = budget => list.Select(option => AvroEncoder.Encode(type, Inline(type, option), budget));
        }
        else
        {
            var source = hints["options"] is JsonObject
                ? hints.Nested("options")!
                : throw hints.Error("options", "must be a list, or an object with file and encoding");
            var (path, encoding) = (source.Text("file") ?? throw source.Error("file", "is missing"), source.Text("encoding"));
            var content = encoding is "json" or "binary" ? files.Read(path) : throw source.Error("encoding", "must be json or binary");
            read = budget => encoding == "json" ? ReadJson(type, content, budget) : ReadBinary(type, content);
        }

        var options = WorkBudget.Run($"option of {hints.Path}", budget => budget.Each(read(budget)).Take(MaxOptions + 1).ToList());
        return options.Count is > 0 and <= MaxOptions ? options : throw hints.Error("options", $"must have 1 to {MaxOptions} values");
    }

    /// <summary>Accepts numbers for decimals and ISO 8601 for dates. As in Java, a record's option can have unknown members.</summary>
    private static JsonDatum Inline(AvroType type, JsonNode? option)
    {
        if (type.Kind == AvroKind.Record && option is JsonObject members)
        {
            option = new JsonObject(members.Where(member => type.Fields.ContainsKey(member.Key))
                .Select(static member => KeyValuePair.Create(member.Key, member.Value?.DeepClone())));
        }

        return new(JsonElement.Parse(option?.ToJsonString() ?? "null")) { IsPreview = true };
    }

    private static List<byte[]> ReadJson(AvroType type, ReadOnlySpan<byte> content, WorkBudget budget)
    {
        var options = new List<byte[]>();
        var reader = new Utf8JsonReader(content.StartsWith("\uFEFF"u8) ? content[3..] : content, new() { AllowMultipleValues = true });
        while (options.Count <= MaxOptions && reader.Read())
        {
            options.Add(AvroEncoder.Encode(type, new(JsonElement.ParseValue(ref reader)), budget));
        }

        return options;
    }

    private static IEnumerable<byte[]> ReadBinary(AvroType type, byte[] content)
    {
        for (var start = 0; start < content.Length;)
        {
            var length = ConnectAvroReader.Measure(type, new(content, start, content.Length - start));
            yield return content[start..(start += length)];
        }
    }
}
