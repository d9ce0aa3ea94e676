namespace ActorBroker.Connect.Data.Transforms;

/// <summary>A struct schema that is derived from another, with the position that each field comes from.</summary>
internal sealed class StructProjection
{
    /// <summary>The source of a field that the transform fills in.</summary>
    public const int Computed = -1;

    private readonly int[] sources;

    public StructProjection(ConnectSchema schema, IEnumerable<int> sources) => (Schema, this.sources) = (schema, [.. sources]);

    public ConnectSchema Schema { get; }

    /// <summary>Copies the name, version, description and parameters. As in Kafka, the result is required and has no default.</summary>
    public static ConnectSchema Annotate(ConnectSchema schema, ConnectSchema original) =>
        schema with { Name = original.Name, Version = original.Version, Doc = original.Doc, Parameters = original.Parameters };

    /// <summary>Selects fields by name. A name that the original does not have is computed.</summary>
    public static StructProjection ByName(ConnectSchema schema, ConnectSchema original) =>
        new(schema, schema.Fields.Select(field => original.IndexOf(field.Name)));

    public static ConnectData Field(ConnectStruct value, int index, bool? useDefaults) =>
        new(value.Schema.Fields[index].Schema, value.Get(index, useDefaults));

    public static int RequireField(ConnectSchema schema, string name) => schema.IndexOf(name) is >= 0 and var index
        ? index
        : throw new ConnectDataException($"The schema ({schema}) has no field named '{name}'.");

    public ConnectStruct Apply(ConnectStruct input, bool? useDefaults)
    {
        var values = new object?[sources.Length];
        for (var i = 0; i < values.Length; i++)
        {
            if (sources[i] != Computed)
            {
                values[i] = input.Values[sources[i]] ?? ConnectValues.ResolveNull(
                    Schema.Fields[i].Schema, input.Schema.ReplacesNull(sources[i], useDefaults), Schema.Fields[i].Name);
            }
        }

        return new ConnectStruct(Schema, values);
    }
}
