using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connectors.MySql.Ddl;

namespace ActorBroker.Connectors.MySql.History;

/// <summary>The <c>tableChanges</c> of Debezium's schema history.</summary>
internal static class TableChangeJson
{
    public static string IdOf(MySqlTableName name) => $"\"{name.Database.Replace("\"", "\"\"")}\".\"{name.Table.Replace("\"", "\"\"")}\"";

    public static string QuoteLabel(string label) => $"'{label.Replace("\\", "\\\\").Replace("'", "''").Replace(",", "\\,")}'";

    public static JsonObject Write(MySqlTableChange change) => WithoutNulls(new()
    {
        ["type"] = change.Table is null ? "DROP" : change.Type,
        ["id"] = IdOf(change.Name),
        ["previousId"] = change.Previous is { } previous ? IdOf(previous) : null,
        ["table"] = change.Table is not { } table ? null : WithoutNulls(new()
        {
            ["defaultCharsetName"] = table.Charset,
            ["primaryKeyColumnNames"] = Texts(table.Key),
            ["columns"] = new JsonArray(table.Columns.Select(WriteColumn).ToArray<JsonNode?>()),
            ["attributes"] = new JsonArray(),
            ["comment"] = table.Comment,
            ["hasUniqueKeys"] = table.HasUniqueKeys,
            ["keyIsSubstitute"] = table.IsKeySubstitute ? true : null,
            ["systemVersioned"] = table.IsVersioned ? true : null,
            ["uniqueKeys"] = JsonSerializer.SerializeToNode(table.UniqueKeys, JsonSerializerOptions.Web),
            ["foreignKeys"] = WriteList(table.ForeignKeys),
            ["origins"] = WriteList(table.Origins),
        }),
    });

    public static MySqlTableChange Read(JsonElement json)
    {
        var (name, type) = (ParseId(Text(json, "id")), Text(json, "type") ?? "");
        var previous = Text(json, "previousId") is { } id ? ParseId(id) : (MySqlTableName?)null;
        if (type == "DROP" || Member(json, "table") is not { } table)
        {
            return new(type, name, null, previous);
        }

        var charset = Text(table, "defaultCharsetName")?.ToLowerInvariant() ?? "";
        var columns = Items(table, "columns").OrderBy(static column => Member(column, "position")?.GetInt32());
        var definition = new MySqlTable(name, charset, [.. columns.Select(ReadColumn)])
        {
            Key = [.. Items(table, "primaryKeyColumnNames").Select(static key => key.GetString() ?? "")],
            Comment = Text(table, "comment"),
            HasUniqueKeys = Member(table, "hasUniqueKeys")?.GetBoolean() ?? true,
            IsKeySubstitute = Member(table, "keyIsSubstitute")?.GetBoolean() ?? false,
            IsVersioned = Member(table, "systemVersioned")?.GetBoolean() ?? false,
            UniqueKeys = ReadList<MySqlUniqueKey>(table, "uniqueKeys"),
            ForeignKeys = ReadList<MySqlForeignKey>(table, "foreignKeys") ?? [],
            Origins = ReadList<string>(table, "origins") ?? [],
        };
        if (definition.Key.Any(key => definition.IndexOf(key) < 0))
        {
            throw new JsonException($"The key of {name} names an unknown column.");
        }

        // Debezium's history does not mark a unique key, but only that can have an optional column.
        var isSubstitute = definition.Key.Count > 0 && (definition.IsKeySubstitute || definition.HasNullableKey);
        return new(type, name, definition with { IsKeySubstitute = isSubstitute }, previous);
    }

    public static JsonElement? Member(JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static string? Text(JsonElement json, string name) => Member(json, name)?.GetString();

    public static IEnumerable<JsonElement> Items(JsonElement json, string name) =>
        Member(json, name) is { } array ? [.. array.EnumerateArray()] : [];

    private static JsonNode? WriteList<T>(IReadOnlyList<T> items) =>
        items.Count == 0 ? null : JsonSerializer.SerializeToNode(items, JsonSerializerOptions.Web);

    private static T[]? ReadList<T>(JsonElement json, string name) => Member(json, name)?.Deserialize<T[]>(JsonSerializerOptions.Web);

    private static JsonArray Texts(IEnumerable<string> texts) => new(texts.Select(static JsonNode? (text) => text).ToArray());

    private static JsonObject WriteColumn(MySqlColumn column, int index) => WithoutNulls(new()
    {
        ["name"] = column.Name,
        ["jdbcType"] = column.Type.JdbcType,
        ["typeName"] = column.TypeName,
        ["typeExpression"] = column.TypeName,
        ["charsetName"] = column.Charset,
        ["length"] = column.Length,
        ["scale"] = column.Scale,
        ["position"] = index + 1,
        ["optional"] = column.IsOptional,
        ["autoIncremented"] = column.IsAutoIncrement,
        ["generated"] = column.IsAutoIncrement,
        ["comment"] = column.Comment,
        ["hasDefaultValue"] = column.Default is not null || column.IsOptional,
        ["defaultValueExpression"] = column.Default,
        ["enumValues"] = Texts(column.Labels.Select(QuoteLabel)),
        ["rowEnd"] = column.IsRowEnd ? true : null,
        ["formerNames"] = WriteList(column.FormerNames),
    });

    private static MySqlColumn ReadColumn(JsonElement json) =>
        new(Text(json, "name") ?? "", Text(json, "typeName")?.ToUpperInvariant() ?? "")
    {
        Charset = Text(json, "charsetName")?.ToLowerInvariant(),
        Length = Member(json, "length")?.GetInt32(),
        Scale = Member(json, "scale")?.GetInt32(),
        IsOptional = Member(json, "optional")?.GetBoolean() ?? true,
        IsAutoIncrement = Member(json, "autoIncremented")?.GetBoolean() ?? false,
        Comment = Text(json, "comment"),
        Default = Text(json, "defaultValueExpression"),
        Labels = [.. Items(json, "enumValues")
            .Select(static label => string.Concat(Tokens(label.GetString(), 0).Select(static token => token.Value)))],
        IsRowEnd = Member(json, "rowEnd")?.GetBoolean() ?? false,
        FormerNames = ReadList<string>(json, "formerNames") ?? [],
    };

    private static DdlToken[] Tokens(string? text, long sqlMode) => [.. DdlLexer.Split(text ?? "", new("", SqlMode: sqlMode))];

    private static MySqlTableName ParseId(string? id) => Tokens(id, DdlSession.AnsiQuotes) is [var database, _, var table]
        ? new(database.Value, table.Value)
        : throw new JsonException($"{id} is not a valid table id.");

    private static JsonObject WithoutNulls(JsonObject json)
    {
        foreach (var name in json.Where(static member => member.Value is null).Select(static member => member.Key).ToArray())
        {
            json.Remove(name);
        }

        return json;
    }
}
