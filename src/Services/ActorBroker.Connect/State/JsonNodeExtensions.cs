using System.Text.Json.Nodes;

namespace ActorBroker.Connect.State;

internal static class JsonNodeExtensions
{
    public static JsonObject WithoutNulls(this JsonObject json)
    {
        foreach (var (name, _) in json.Where(static member => member.Value is null).ToList())
        {
            json.Remove(name);
        }

        return json;
    }

    public static JsonArray ToJsonArray(this IEnumerable<JsonNode?> items) => new([.. items]);

    public static JsonArray ToJsonArray(this IEnumerable<string> items) => items.Select(static item => (JsonNode?)item).ToJsonArray();
}
