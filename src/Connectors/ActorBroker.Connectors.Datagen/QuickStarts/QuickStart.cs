using System.Text.Json.Nodes;

namespace ActorBroker.Connectors.Datagen.QuickStarts;

/// <summary>A built-in schema. It has the names, types and key of Confluent's quick start of that name, and our own data.</summary>
internal sealed record QuickStart(string KeyField, JsonObject Schema)
{
    public string Text => Schema.ToJsonString();

    public static QuickStart? Named(string name) =>
        TutorialQuickStarts.Named(name) ?? RetailQuickStarts.Named(name)
        ?? BusinessQuickStarts.Named(name) ?? DeviceQuickStarts.Named(name);

    /// <summary>Finds a quick start by the name of its file in Confluent's JAR, which <c>schema.filename</c> can also name.</summary>
    public static QuickStart? OfFile(string path) => path switch
    {
        "purchase.avro" => Named("purchases"),
        "users_array_map_schema.avro" => Named("users_"),
        _ => path.EndsWith(".avro", StringComparison.Ordinal) ? Named(path[..^".avro".Length].Replace("_schema", "")) : null,
    };
}
