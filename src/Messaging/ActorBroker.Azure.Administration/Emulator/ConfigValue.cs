using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Model.Text;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Emulator;

/// <summary>A value in Config.json. As in the emulators, names ignore case, and a number or a Boolean may be quoted.</summary>
/// <remarks>Its members throw a <see cref="QueueException"/> that names the place.</remarks>
/// <param name="Place">The path in the file, such as <c>UserConfig.Namespaces[0]</c>.</param>
internal readonly record struct ConfigValue(JsonElement Element, string Place)
{
    private static readonly JsonDocumentOptions Options = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public bool IsMissing => Element.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;

    /// <summary>Gets the fields that are not null; none if the value is missing.</summary>
    public List<(string Name, ConfigValue Value)> Fields
    {
        get
        {
            var (prefix, self) = (Place is "" ? "" : $"{Place}.", this);
            List<(string Name, ConfigValue Value)> fields = IsMissing ? []
                : Element.ValueKind != JsonValueKind.Object ? throw Error("expected an object")
                : [.. from one in Element.EnumerateObject()
                      let name = self.Decode(() => one.Name)
                      select (name, new ConfigValue(one.Value, prefix + TextInput.Excerpt(name, 60)))];
            return fields.CountBy(static one => one.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(static one => one.Value > 1)
                .Key is { } twice
                ? throw Error($"the field '{TextInput.Excerpt(twice, 60)}' appears twice")
                : fields.FindAll(static one => !one.Value.IsMissing);
        }
    }

    /// <summary>Gets the items; none if the value is missing.</summary>
    public IEnumerable<ConfigValue> Items
    {
        get
        {
            var place = Place;
            return IsMissing ? []
                : Element.ValueKind == JsonValueKind.Array ? Element.EnumerateArray()
                .Select((item, index) => new ConfigValue(item, $"{place}[{index}]"))
                : throw Error("expected an array");
        }
    }

    /// <summary>Gets a string, a number or a Boolean as text.</summary>
    public string Text => Element.ValueKind switch
    {
        JsonValueKind.String => Decode(Element.GetString)!,
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => Element.GetRawText(),
        _ => throw Error(IsMissing ? "the field is missing" : "expected a string, a number, true or false"),
    };

    /// <summary>Gets a Boolean; null if the value is missing.</summary>
    public bool? Flag => IsMissing ? null : bool.TryParse(Text, out var flag) ? flag : throw Error("expected true or false");

    /// <summary>Gets a field, which can be missing.</summary>
    public ConfigValue this[string name] =>
        Fields.Find(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is (not null, var value)
            ? value
            : new(default, Place is "" ? name : $"{Place}.{name}");

    /// <summary>Parses a file in any of the encodings of docs/reference/input.md, with comments and trailing commas.</summary>
    public static ConfigValue Parse(ReadOnlyMemory<byte> file)
    {
        try
        {
            return new(JsonElement.Parse(TextInput.Decode(TextInput.ToByteEncoding(file).Span), Options), "");
        }
        catch (JsonException error)
        {
            throw QueueException.Invalid($"Config.json has invalid JSON in line {error.LineNumber + 1}, column "
                + $"{error.BytePositionInLine + 1}: {TextInput.Excerpt(error.Message.Split(" LineNumber:")[0])}");
        }
    }

    /// <summary>Creates an object without the fields that are null or empty objects.</summary>
    public static JsonObject ObjectOf(params (string Name, JsonNode? Value)[] fields) => new(fields
        .Where(static field => field.Value is not (null or JsonObject { Count: 0 }))
        .Select(static field => KeyValuePair.Create(field.Name, field.Value)));

    /// <summary>Returns a whole number from 1 to a maximum; null if the value is missing.</summary>
    public int? ToNumber(int max) => IsMissing ? null
        : int.TryParse(Text, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max ? number
        : throw Error($"expected a whole number from 1 to {max}");

    /// <summary>Rejects any other field, so that a misspelled one is not ignored.</summary>
    public ConfigValue WithOnly(params string[] names) =>
        Fields.Find(one => !names.Contains(one.Name, StringComparer.OrdinalIgnoreCase)) is (not null, var unknown)
            ? throw unknown.Error($"the field is unknown. Expected {string.Join(", ", names)}. Correct or remove it")
            : this;

    public QueueException Error(string problem) => QueueException.Invalid($"{(Place is "" ? "Config.json" : Place)}: {problem}.");

    private T Decode<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException)
        {
            throw Error("a string is not valid Unicode");
        }
    }
}
