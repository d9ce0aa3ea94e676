using System.Text.Json.Nodes;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Rows;

/// <summary>The settings that decide how records become columns and rows.</summary>
internal sealed record RowRules
{
    /// <summary>Gets the rules for copying a table's own rows, of which no value may change.</summary>
    public static RowRules ForStoredRows { get; } = new() { HasInferredTypes = true, TrustsTypes = true };

    /// <summary>Gets whether the table's types came from records. Only a type that a user declared may round a value.</summary>
    public bool HasInferredTypes { get; init; }

    /// <summary>Gets whether all records are treated like change events, in which text is text and not a number to be parsed.</summary>
    public bool TrustsTypes { get; init; }

    public bool Evolves { get; init; }

    public bool ForcesOptional { get; init; }

    public bool MapsDebeziumTypes { get; init; }

    public StringComparer Names { get; init; } = StringComparer.Ordinal;

    /// <summary>Gets the other names of fields, by field id.</summary>
    private Dictionary<int, string[]> Aliases { get; init; } = [];

    /// <summary>Adds a table's name mapping, and the origin of its types.</summary>
    public RowRules For(TableMetadata table)
    {
        var json = table.Property("schema.name-mapping.default");
        var aliases = new Dictionary<int, string[]>();
        Collect(json is null ? null : JsonNode.Parse(json));
        return this with { Aliases = aliases, HasInferredTypes = table.Property(TableMetadata.InferredProperty) == "true" };

        void Collect(JsonNode? fields)
        {
            foreach (var field in fields?.AsArray() ?? [])
            {
                aliases[(int?)field!["field-id"] ?? -1] = [.. (field["names"]?.AsArray() ?? []).Select(static name => (string)name!)];
                Collect(field["fields"]);
            }
        }
    }

    /// <summary>Returns the position of the field for each name that a record can use.</summary>
    public Dictionary<string, int> IndexOf(IReadOnlyList<IcebergField> fields)
    {
        var positions = new Dictionary<string, int>(Names);
        var own = fields.Select(static (field, index) => (field.Name, index));
        var others = fields.SelectMany((field, index) => Aliases.GetValueOrDefault(field.Id, []).Select(name => (name, index)));
        foreach (var (name, index) in own.Concat(others))
        {
            positions.TryAdd(name, index);
        }

        return positions;
    }
}
