using System.Text.Json;

namespace ActorBroker.Connectors.Debezium;

/// <summary>Reads the members of a stored source offset.</summary>
internal static class StoredOffset
{
    public static T? ParseJson<T>(IReadOnlyDictionary<string, object?> stored, string name)
    {
        try
        {
            return stored.GetValueOrDefault(name) is string json ? JsonSerializer.Deserialize<T>(json) : default;
        }
        catch (JsonException error)
        {
            throw new ArgumentException($"The offset's {name} is invalid: {error.Message}", error);
        }
    }
}
