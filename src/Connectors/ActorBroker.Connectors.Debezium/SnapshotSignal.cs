using System.Text.Json;

namespace ActorBroker.Connectors.Debezium;

internal sealed record SignalCondition(string? DataCollection, string? Filter);

/// <summary>The JSON in the third column of the signal table.</summary>
internal sealed record SnapshotSignal(
    string?[]? DataCollections, string? Type, SignalCondition?[]? AdditionalConditions, string? SurrogateKey, string? Message)
{
    private static readonly JsonSerializerOptions Format = new() { PropertyNamingPolicy = JsonNamingPolicy.KebabCaseLower };

    /// <summary>Gets the older form of a condition, which applies to all tables of the signal.</summary>
    public string? AdditionalCondition { get; init; }

    public static SnapshotSignal Parse(string? data) =>
        JsonSerializer.Deserialize<SnapshotSignal>(string.IsNullOrWhiteSpace(data) ? "{}" : data, Format)
            ?? throw new JsonException("Expected a JSON object.");

    public NamePatterns Tables() => Patterns(DataCollections ?? []);

    public IncrementalRequest RequestFor(string table) => new(
        table,
        AdditionalConditions?.FirstOrDefault(condition => Patterns([condition?.DataCollection]).Matches(table))?.Filter
            ?? AdditionalCondition,
        SurrogateKey?.Trim('"'));

    // A name in quotes, such as "public"."My.Table", is not a pattern.
    private static NamePatterns Patterns(string?[] names) => new(
        "data-collections",
        string.Join(',', names.Select(static name => name?.Contains('"') == true ? $@"\Q{name.Replace("\"", "")}\E" : name)));
}
