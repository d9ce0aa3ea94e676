using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Streams;

/// <summary>Keys and values as JSON. A JSON serde's own form is used, so that responses look like the topics.</summary>
internal static class StoreQueryJson
{
    private static readonly JsonSerializerOptions Plain = new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    public static JsonSerializerOptions Options { get; } = new(Plain)
    {
        Converters = { new SchemaValueConverter(new(Plain) { Converters = { new JsonStringEnumConverter() } }) },
    };

    public static JsonSerializerOptions Peers { get; } = new(JsonSerializerDefaults.Web) { IgnoreReadOnlyProperties = true };

    public static JsonElement Format<T>(T value, Serde<T> serde) =>
        TextOf(serde) is { } text ? JsonElement.Parse(text.Serialize(value)) : JsonSerializer.SerializeToElement(value, Options);

    /// <summary>Parses a key in a URL: JSON, in which a string needs no quotes. Returns no value if it is not valid.</summary>
    public static Maybe<T> Parse<T>(string text, Serde<T> serde) =>
        typeof(T) != typeof(string) && Deserialize(text, serde) is { HasValue: true } key
            ? key
            : Deserialize(JsonSerializer.Serialize(text), serde);

    private static JsonTextSerde<T>? TextOf<T>(Serde<T> serde) => (serde as DefaultJsonSerde<T>)?.Display ?? serde as JsonTextSerde<T>;

    private static Maybe<T> Deserialize<T>(string json, Serde<T> serde)
    {
        try
        {
            var bytes = Encoding.UTF8.GetBytes(json);
            return new(TextOf(serde) is { } text ? text.Deserialize(bytes) : JsonSerializer.Deserialize<T>(bytes, Options));
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            return default;
        }
    }
}
