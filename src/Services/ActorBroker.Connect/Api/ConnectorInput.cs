using System.Text.Json;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Api;

/// <summary>A request to create a connector.</summary>
internal sealed record ConnectorInput(string Name, Dictionary<string, string> Settings, TargetState? Target)
{
    private const int MaxSettings = 2000;

    /// <exception cref="JsonException">The request is invalid.</exception>
    public static ConnectorInput Parse(JsonElement body)
    {
        var members = MembersOf(body, "The body");
        if (members.Keys.FirstOrDefault(static name => name is not ("name" or "config" or "initial_state")) is { } unknown)
        {
            throw new JsonException($"The member \"{unknown}\" is unknown. Expected name, config and optionally initial_state.");
        }

        TargetState? target = Text("initial_state")?.ToUpperInvariant() switch
        {
            null => null,
            "RUNNING" => TargetState.Started,
            "PAUSED" => TargetState.Paused,
            "STOPPED" => TargetState.Stopped,
            _ => throw new JsonException("initial_state must be RUNNING, PAUSED or STOPPED."),
        };
        return new(Text("name")?.Trim() ?? "", ReadSettings(members.GetValueOrDefault("config")), target);

        string? Text(string name) => TextOf(name, members.GetValueOrDefault(name));
    }

    /// <summary>Reads settings on top of others. A null removes a setting.</summary>
    /// <exception cref="JsonException">The JSON is not a flat object.</exception>
    public static Dictionary<string, string> ReadSettings(JsonElement json, IEnumerable<KeyValuePair<string, string>>? original = null)
    {
        var settings = new Dictionary<string, string>(original ?? []);
        foreach (var (name, value) in MembersOf(json, "The config"))
        {
            if (TextOf(name, value) is { } text)
            {
                settings[name] = text;
            }
            else
            {
                settings.Remove(name);
            }
        }

        return settings.Count <= MaxSettings ? settings : throw new JsonException($"A connector can have at most {MaxSettings} settings.");
    }

    /// <summary>Returns an object's members. As in Kafka, the last of a repeated name wins.</summary>
    public static Dictionary<string, JsonElement> MembersOf(JsonElement json, string subject) => json.ValueKind == JsonValueKind.Object
        ? json.EnumerateObject().GroupBy(static member => member.Name)
            .ToDictionary(static same => same.Key, static same => same.Last().Value)
        : throw new JsonException($"{subject} must be a JSON object.");

    /// <exception cref="JsonException">The text is malformed, or has an escape that is not valid Unicode.</exception>
    public static JsonElement ParseJson(string text)
    {
        try
        {
            return JsonElement.Parse(JsonSerializer.SerializeToUtf8Bytes(JsonElement.Parse(text), ConnectApiJson.Default.JsonElement));
        }
        catch (InvalidOperationException error)
        {
            throw new JsonException(error.Message, error);
        }
    }

    private static string? TextOf(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.Undefined => null,
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Object when name == "config" =>
            throw new JsonException("Send only the settings, without name and config around them."),
        JsonValueKind.Object or JsonValueKind.Array =>
            throw new JsonException($"The value of {name} must be a string. Separate the items of a list with commas."),
        _ => value.GetRawText(),
    };
}
