using System.Text.Json;

namespace ActorBroker.Cli.Sql;

/// <summary>Reads the fields of a response. A missing field is empty, because the service may be of another release.</summary>
internal static class SqlResponseFields
{
    public static JsonElement Field(this JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var value) ? value : default;

    public static string Text(this JsonElement parent, string name) => SqlCell.From(parent.Field(name)).Text ?? "";

    public static JsonElement[] Items(this JsonElement parent, string name) =>
        parent.Field(name) is { ValueKind: JsonValueKind.Array } array ? [.. array.EnumerateArray()] : [];
}
