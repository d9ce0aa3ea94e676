using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Schemas;
using static ActorBroker.Connect.Serdes.ConnectAvroNames;

namespace ActorBroker.Connect.Serdes;

/// <summary>Derives a Connect schema from an Avro schema, restoring what its <c>connect.*</c> properties describe.</summary>
internal sealed class AvroToConnectSchema(AvroMappingOptions options)
{
    // Connect repeats a named type at each use, so a short Avro schema can expand exponentially.
    public const int MaxNodes = 100_000;

    private readonly Dictionary<AvroType, RecursionTarget> enclosing = [];
    private int nodes;

    public ConnectSchema Map(AvroType type, bool optional = false, JsonElement? fieldDefault = null)
    {
        if (type.OptionalBranch() is { } branch)
        {
            return Map(branch, optional: true, fieldDefault);
        }

        if ((nodes += 1 + type.Properties.Length) > MaxNodes || enclosing.Count >= ConnectAvroReader.MaxDepth)
        {
            throw new ConnectDataException($"The Avro schema exceeds {MaxNodes} elements or {ConnectAvroReader.MaxDepth} levels.");
        }

        if (enclosing.TryGetValue(type, out var target))
        {
            return type.Kind == AvroKind.Record
                ? target.CreateReference(type.FullName) with { IsOptional = optional }
                : throw new ConnectDataException("An Avro map entry that contains itself is not supported.");
        }

        enclosing[type] = target = new();
        var bare = MapType(type);
        enclosing.Remove(type);
        var schema = bare with
        {
            IsOptional = optional || bare.IsOptional,
            Name = bare.Name ?? type.TextProperty("connect.name")
                ?? (type.IsNamed && !type.FullName.StartsWith(UnnamedStruct, StringComparison.Ordinal) ? type.FullName : null),
            Version = Number(type, "connect.version") ?? bare.Version,
            Doc = options.ConnectMetaData ? type.TextProperty("connect.doc") : null,
            Parameters = [.. Parameters(type, bare)],
        };
        target.Schema = schema;
        return WithDefault(type, schema, fieldDefault);
    }

    private static int? Number(AvroType type, string property) =>
        int.TryParse(SchemaJson.NumberOf(type.Property(property)), CultureInfo.InvariantCulture, out var number) ? number : null;

    private static ConnectSchema WithDefault(AvroType type, ConnectSchema schema, JsonElement? fieldDefault)
    {
        var declared = type.Property("connect.default");
        var literal = fieldDefault is { ValueKind: not JsonValueKind.Null } || declared is null
            ? fieldDefault
            : JsonElement.Parse(declared.ToJsonString());
        if (literal is not { ValueKind: not JsonValueKind.Null } json)
        {
            return schema;
        }

        try
        {
            var encoded = WorkBudget.Run("Avro default", budget => AvroEncoder.Encode(type, new(json), budget, isDefault: true));
            var marked = declared is null ? schema.WithParameter(FieldDefault, "true") : schema;
            return marked with { Default = ConnectAvroReader.Decode(type, marked, encoded) };
        }
        catch (Exception error) when (error is FormatException or ConnectDataException)
        {
            // Registries hold schemas with invalid defaults, and their records are still readable.
            return schema;
        }
    }

    private ConnectSchema MapType(AvroType type) => (type.Kind, type.LogicalType) switch
    {
        (AvroKind.Int, "date") => ConnectSchema.Date,
        (AvroKind.Int, "time-millis") => ConnectSchema.Time,
        (AvroKind.Int, _) => type.TextProperty("connect.type") switch
        {
            "int8" => ConnectSchema.Int8,
            "int16" => ConnectSchema.Int16,
            _ => ConnectSchema.Int32,
        },
        (AvroKind.Long, "timestamp-millis") => ConnectSchema.Timestamp,
        (AvroKind.Long, _) => ConnectSchema.Int64,
        (AvroKind.Float, _) => ConnectSchema.Float32,
        (AvroKind.Double, _) => ConnectSchema.Float64,
        (AvroKind.Boolean, _) => ConnectSchema.Boolean,
        (AvroKind.String or AvroKind.Enum, _) => ConnectSchema.String,
        (AvroKind.Bytes or AvroKind.Fixed, "decimal") => ConnectSchema.Decimal(type.DecimalScale),
        (AvroKind.Bytes or AvroKind.Fixed, _) => ConnectSchema.Bytes,
        (AvroKind.Array, _) when type.Element.IsMapEntry() =>
            ConnectSchema.Map(MapElement(type.Element.Fields["key"].Type), MapElement(type.Element.Fields["value"].Type)),
        (AvroKind.Array, _) => ConnectSchema.Array(MapElement(type.Element)),
        (AvroKind.Map, _) => ConnectSchema.Map(ConnectSchema.String, MapElement(type.Element)),
        (AvroKind.Record, _) =>
            ConnectSchema.Struct(type.Fields.Values.Select(field => new ConnectField(field.Name, Map(field.Type, false, field.Default)))),
        (AvroKind.Union, _) => MapUnion(type),
        _ => throw new ConnectDataException("Connect has no null type. Use Avro's null only in a union."),
    };

    private ConnectSchema? MapElement(AvroType type) => type.FullName == Schemaless ? null : Map(type);

    private ConnectSchema MapUnion(AvroType type)
    {
        var union = ConnectSchema.Struct(type.Children.Where(static branch => branch.Kind != AvroKind.Null)
            .Select(branch => new ConnectField(options.EnhancedSchemaSupport ? branch.FullName : branch.Name, Map(branch, true))));
        return union with { Name = UnionStruct, IsOptional = union.Fields.Length < type.Children.Length };
    }

    private OrderedDictionary<string, string> Parameters(AvroType type, ConnectSchema bare)
    {
        var parameters = new OrderedDictionary<string, string>(bare.Parameters);
        foreach (var (name, value) in Describe(type))
        {
            if (value is not null)
            {
                parameters[name] = value;
            }
        }

        nodes += parameters.Count;
        return parameters;
    }

    private List<(string Name, string? Value)> Describe(AvroType type)
    {
        List<(string, string?)> found =
        [
            (Precision, type.LogicalType == "decimal" && Number(type, "precision") is { } size and not DefaultPrecision ? $"{size}" : null),
            (FixedSize, type.Kind == AvroKind.Fixed ? $"{type.Size}" : null),
        ];
        if (options.ConnectMetaData && type.Kind is AvroKind.Record or AvroKind.Enum)
        {
            found.Add((type.Kind == AvroKind.Enum ? EnumDoc + type.Name : RecordDoc, type.Doc));
            found.Add((EnumDefault + type.Name, type.DefaultSymbol));
            found.AddRange(type.Fields.Values.Select(static field => (FieldDoc + field.Name, field.Doc)));
        }

        found.Add((EnumName, type.Kind == AvroKind.Enum ? type.FullName : null));
        found.AddRange(type.Symbols.Keys.Select(static symbol => ($"{EnumName}.{symbol}", (string?)symbol)));
        var stored = options.ConnectMetaData && type.Property("connect.parameters") is JsonObject members ? members : [];
        var native = type.Properties.Where(static pair => pair.Key.StartsWith("avro", StringComparison.Ordinal));
        found.AddRange(stored.Concat(native).Select(static pair => (pair.Key, pair.Value?.ToString())));
        return found;
    }
}
