using System.Text.Json;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Options;

/// <summary>A value in a user's JSON file. Its errors name the file and the field.</summary>
internal sealed class JsonInput(JsonElement element, string file, string path)
{
    private static readonly JsonDocumentOptions Options = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>Gets a required field.</summary>
    public JsonInput this[string name] => Optional(name) ?? throw Error($"the field \"{name}\" is missing.");

    /// <param name="extract">Returns the JSON within the file's text, on its original lines. Null reads the whole text.</param>
    public static JsonInput Read(string file, Func<string, string>? extract = null)
    {
        var text = TextInput.ReadText(file, TextInput.MaxDataBytes).Replace('\u00A0', ' ');
        return new JsonInput(Parse(extract?.Invoke(text) ?? text, file), file, "");
    }

    /// <summary>Parses a file's text, which may have comments and trailing commas.</summary>
    public static JsonElement Parse(string text, string file)
    {
        try
        {
            using var document = JsonDocument.Parse(text, Options);
            return document.RootElement.Clone();
        }
        catch (JsonException error)
        {
            var reason = string.IsNullOrWhiteSpace(text) ? "The file is empty." : TextInput.Excerpt(error.Message.Split(" LineNumber:")[0]);
            var hint = text.AsSpan().ContainsAny("'“”„‘’") || !text.Contains('"') ? " JSON needs straight double quotes (\")." : "";
            hint += text.Contains('\u00A0') ? " Replace the non-breaking spaces with plain ones." : "";
            throw CommandException.Usage(
                $"{file}, line {error.LineNumber + 1}, column {error.BytePositionInLine + 1}: invalid JSON. {reason}{hint}");
        }
    }

    /// <summary>Returns a field, or null if it is missing or null.</summary>
    public JsonInput? Optional(string name) =>
        element.ValueKind != JsonValueKind.Object ? throw Expected($"an object with the field \"{name}\"")
        : element.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null
            ? new JsonInput(value, file, path.Length == 0 ? name : $"{path}.{name}")
            : null;

    public IEnumerable<JsonInput> Items() => element.ValueKind == JsonValueKind.Array
        ? element.EnumerateArray().Select((item, i) => new JsonInput(item, file, $"{path}[{i}]"))
        : throw Expected("an array");

    public string? TextOrNull() => element.ValueKind == JsonValueKind.Null ? null : Text();

    public string Text()
    {
        try
        {
            return element.GetString() ?? throw Expected("a string");
        }
        catch (InvalidOperationException)
        {
            throw Expected("a string");
        }
    }

    public long Int64() => element.ValueKind == JsonValueKind.Number && element.TryGetInt64(out var number)
        ? number
        : throw Expected("a whole number without quotes");

    public int Int32() => Int64() is >= int.MinValue and <= int.MaxValue and var number ? (int)number : throw Expected("a 32-bit number");

    public CommandException Error(string message) => CommandException.Usage($"{file}: {(path.Length == 0 ? "" : path + ": ")}{message}");

    private CommandException Expected(string what) => Error($"expected {what}, found {TextInput.Excerpt(element.GetRawText(), 60)}.");
}
