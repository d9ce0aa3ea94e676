using System.Text.Json.Nodes;
using ActorBroker.Connectors.Datagen.Generators;

namespace ActorBroker.Connectors.Datagen.QuickStarts;

/// <summary>Builds Avro types with generation hints. The upper end of a range is excluded.</summary>
internal static class HintedTypes
{
    /// <summary>2026-01-01, at which the quick starts' clocks start.</summary>
    public const int FirstDay = 20_454;
    public const long DayMs = 86_400_000;
    public const long FirstMs = FirstDay * DayMs;
    public const long YearMs = 365 * DayMs;

    public static JsonObject Record(string name, params (string Name, JsonNode Type)[] fields) => new()
    {
        ["type"] = "record",
        ["name"] = name,
        ["fields"] = new JsonArray([.. fields.Select(static field => new JsonObject { ["name"] = field.Name, ["type"] = field.Type })]),
    };

    /// <summary>Creates a record that is always one of a fixed set of rows, so that a key has the same attributes each time.</summary>
    public static JsonObject Table(string name, int rows, params (string Name, string Type, Func<int, JsonNode> ValueInRow)[] columns) =>
        Record(name, [.. columns.Select(static column => (column.Name, (JsonNode)column.Type))])
            .OneOf(Enumerable.Range(0, rows).Select(row =>
                new JsonObject(columns.Select(column => KeyValuePair.Create(column.Name, (JsonNode?)column.ValueInRow(row))))));

    public static JsonObject ArrayOf(JsonNode items) => Type("array").With("items", items);

    public static JsonObject Type(string type) => new() { ["type"] = type };

    public static JsonObject Pattern(string regex) => Type("string").Hint("regex", regex);

    public static JsonObject Words(params IEnumerable<string> options) =>
        Type("string").OneOf(options.Select(static option => (JsonNode)option));

    public static JsonObject Range(string type, JsonNode min, JsonNode end) =>
        Type(type).Hint("range", new JsonObject { ["min"] = min, ["max"] = end });

    public static JsonObject Counter(string type, long start, long step = 1) =>
        Type(type).Hint("iteration", new JsonObject { ["start"] = start, ["step"] = step });

    public static JsonObject Clock(long stepMs) => Counter("long", FirstMs, stepMs).With("logicalType", "timestamp-millis");

    public static JsonObject Day() => Range("int", FirstDay, FirstDay + 365).With("logicalType", "date");

    public static JsonObject OneOf(this JsonObject type, IEnumerable<JsonNode> options) =>
        type.Hint("options", new JsonArray([.. options]));

    public static JsonObject Hint(this JsonObject type, string name, JsonNode value) =>
        type.With(GenerationHints.Property, new JsonObject { [name] = value });

    public static JsonObject With(this JsonObject type, string property, JsonNode value)
    {
        type[property] = value;
        return type;
    }
}
