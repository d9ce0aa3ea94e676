using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Options;
using ActorBroker.Configuration;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Connectors;

/// <summary>Reads request bodies from a user's files.</summary>
internal static class ConnectorRequestFile
{
    /// <summary>Returns a create request from properties, flat JSON, or JSON with <c>name</c> and <c>config</c>.</summary>
    public static JsonObject Read(string path)
    {
        var text = TextInput.ReadText(path);
        if (text.TrimStart() is ['{' or '[', ..] || path.EndsWith(".json", StringComparison.OrdinalIgnoreCase))
        {
            var json = ParseObject(text, path);
            return json["config"] is JsonObject ? json : new() { ["config"] = json };
        }

        var config = new JsonObject();
        foreach (var property in PropertiesFile.Parse(text))
        {
            config[property.Name] = property.Value;
        }

        return config.Count > 0 ? new() { ["config"] = config } : throw CommandException.Usage($"{path} contains no settings.");
    }

    public static JsonObject ReadOffsets(string path) => ParseObject(TextInput.ReadText(path, TextInput.MaxDataBytes), path);

    private static JsonObject ParseObject(string text, string path) =>
        JsonInput.Parse(text, path) is { ValueKind: JsonValueKind.Object } json
            ? JsonObject.Create(json)!
            : throw CommandException.Usage($"{path}: expected a JSON object.");
}
