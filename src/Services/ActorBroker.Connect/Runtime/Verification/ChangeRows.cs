using System.Text.Json;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Data.Evolution;

namespace ActorBroker.Connect.Runtime;

/// <summary>Finds the row in a change event, whether it has its envelope or was unwrapped. Not thread-safe.</summary>
/// <param name="sample">An event from the source. Its schemas give the types that a converter has dropped.</param>
internal sealed class ChangeRows(ConnectRecord? sample, UnavailableValue? placeholder = null)
{
    /// <summary>The flag with which unwrapping can replace a delete.</summary>
    private const string DeletedField = "__deleted";

    /// <summary>Stands for a large value that an update did not change. It is recognized by reference.</summary>
    public static readonly string Unavailable = new('?', 1);

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = 512 };

    private readonly ConnectSchema? rowHint = (RowIn(sample?.Value.Value) as ConnectStruct)?.Schema;
    private Layout keys = new(null, [], [], []);
    private Layout columns = new(null, [], [], []);

    /// <summary>Gets the canonical defaults of the last row's columns, if it had a schema.</summary>
    public string?[]? Defaults => columns.Schema is null ? null : columns.Defaults;

    public static bool IsDocument(ConnectRecord? record) => record is { IsWholeRow: true } || RowIn(record?.Value.Value) is string;

    /// <summary>Returns the operation of an event that has its envelope; otherwise null.</summary>
    public static string? OperationOf(object? value) =>
        Member(value, "source") is ConnectStruct or ConnectMap ? Member(value, "op") as string : null;

    /// <summary>Returns the fields that unwrapping has added to a row, such as <c>__op</c>. They describe the event.</summary>
    public static IEnumerable<string> FindMetadata(ConnectRecord original, ConnectRecord transformed) =>
        (transformed.Value.Schema?.Fields.Select(static field => field.Name) ?? NamesIn(transformed.Value.Value as ConnectMap ?? []))
            .Where(static name => name.StartsWith("__", StringComparison.Ordinal))
            .Except(new ChangeRows(original).Read(original).Columns);

    /// <summary>Returns a row that has the flag of a rewritten delete as a deleted row.</summary>
    public static ComparedRow ApplyDeletedFlag(ComparedRow row) =>
        row.Columns.AsSpan().IndexOf(DeletedField) is >= 0 and var flag && row.Values?[flag] is "true" or "1"
            ? row with { Values = null }
            : row;

    public string?[] ReadKey(ConnectData key) => (key.Value, sample?.Key.Schema) switch
    {
        (ConnectStruct fields, var hint) => ReadStruct(fields, hint, ref keys),
        // JSON objects do not keep the order of their members.
        (ConnectMap map, { Fields: [_, ..] fields })
            when map.Count == fields.Length && fields.All(one => map.TryGetValue(one.Name, out _)) =>
            [.. fields.Select(field => CanonicalText.Of(field.Schema, map[field.Name]))],
        (ConnectMap map, _) => [.. map.Select(static member => CanonicalText.Of(null, member.Value))],
        var (value, hint) => [CanonicalText.Of(Choose(key.Schema, hint), value)],
    };

    /// <summary>Gives an event from before a change of the primary key the present key. Returns null if it cannot have one.</summary>
    public ComparedRow? ReadWithPresentKey(ConnectRecord record)
    {
        var row = Read(record);
        if (sample?.Key.Schema is not { Fields: [_, ..] fields } || record.Key.Schema == sample.Key.Schema
            || (row.Key.Length == fields.Length && HasFields(record.Key.Value, fields)))
        {
            return row;
        }

        var places = fields.Select(field => Array.IndexOf(row.Columns, field.Name)).ToList();
        return row.Values is { } values && !places.Contains(-1) ? row with { Key = [.. places.Select(place => values[place])] }
            : row.Key.Length == fields.Length ? row
            : null;

        static bool HasFields(object? key, IEnumerable<ConnectField> fields) => fields.All(field => Member(key, field.Name) is not null);
    }

    public ComparedRow Read(ConnectRecord record)
    {
        var key = ReadKey(record.Key);
        switch (RowIn(record.Value.Value))
        {
            case null:
                return new(key, [], null);
            case ConnectStruct row:
                var values = ReadStruct(row, rowHint, ref columns);
                return ApplyDeletedFlag(new(key, columns.Names, values));
            case ConnectMap map:
                string?[] members = [.. map.Select(one => TextOf(CanonicalText.MemberSchema(rowHint, one.Key), one.Value))];
                return ApplyDeletedFlag(new(key, [.. NamesIn(map)], members));
            case string json when OperationOf(record.Value.Value) is not null:
                using (var document = JsonDocument.Parse(json, Deep))
                {
                    var fields = document.RootElement.EnumerateObject().ToArray();
                    return new(key, [.. fields.Select(static one => one.Name)], [.. fields.Select(static one => one.Value.GetRawText())]);
                }

            default:
                throw new NotSupportedException("its records are not rows. Check the converter and the transforms");
        }
    }

    private static IEnumerable<string> NamesIn(ConnectMap map) => map.Select(static member => $"{member.Key}");

    private static object? RowIn(object? value) => OperationOf(value) is null ? value : Member(value, "after");

    private static object? Member(object? value, string name) => value switch
    {
        ConnectStruct row => row.Schema.IndexOf(name) is >= 0 and var index ? row.Values[index] : null,
        ConnectMap map => map[name],
        _ => null,
    };

    /// <summary>Both sides must read JSON alike, and MariaDB's is plain text in a snapshot.</summary>
    private static ConnectSchema? Choose(ConnectSchema? own, ConnectSchema? hint) =>
        own is null || (own.Type == hint?.Type && own.Name is null or DebeziumNames.Json && own.ValueSchema?.Name is null) ? hint : own;

    private string? TextOf(ConnectSchema? schema, object? value) =>
        placeholder?.Matches(value) == true ? Unavailable : CanonicalText.Of(schema, value);

    private string?[] ReadStruct(ConnectStruct row, ConnectSchema? hint, ref Layout layout)
    {
        if (!ReferenceEquals(layout.Schema, row.Schema))
        {
            var fields = row.Schema.Fields;
            layout = new(
                row.Schema,
                [.. fields.Select(static field => field.Name)],
                [.. fields.Select(field => Choose(field.Schema, CanonicalText.MemberSchema(hint, field.Name)))],
                [.. fields.Select(static field => CanonicalText.Of(field.Schema, field.Schema.Default))]);
        }

        var texts = new string?[row.Values.Length];
        for (var index = 0; index < texts.Length; index++)
        {
            texts[index] = TextOf(layout.Types[index], row.Values[index]);
        }

        return texts;
    }

    private sealed record Layout(ConnectSchema? Schema, string[] Names, ConnectSchema?[] Types, string?[] Defaults);
}
