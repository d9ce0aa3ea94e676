using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Schemas;
using static ActorBroker.Connect.Serdes.ConnectAvroNames;

namespace ActorBroker.Connect.Serdes;

/// <summary>
/// Derives an Avro schema from a Connect schema. Properties are in the order of Confluent's converter, so that a
/// registry finds the version that Java registered. A named type is defined at each use, and the parser merges them.
/// </summary>
internal sealed class ConnectToAvroSchema(AvroMappingOptions options)
{
    private static readonly string[] SchemalessPrimitives = ["boolean", "bytes", "double", "float", "int", "long", "string"];

    private readonly Dictionary<ConnectSchema, string> generatedNames = [];

    // The names of the records that are being defined. Variants of a struct schema share one array of fields.
    private readonly Dictionary<ImmutableArray<ConnectField>, string> enclosing = [];
    private int nodes;

    /// <summary>Gets how often each record's name has been used, if every use must get a distinct name.</summary>
    private Dictionary<string, int>? NameUses { get; init; }

    public static AvroSchema Convert(ConnectSchema? schema, AvroMappingOptions options)
    {
        try
        {
            // A null value is a tombstone, so a top-level record needs no null branch.
            var root = schema is { Type: ConnectType.Struct, Name: not UnionStruct } ? schema with { IsOptional = false } : schema;
            var avro = Parse(root, options);
            avro.ValidateStrictly(checksNamespaces: false);
            return avro;
        }
        catch (Exception error) when (error is FormatException or OverflowException or InvalidOperationException)
        {
            throw new ConnectDataException(
                $"The schema ({schema}) has no Avro equivalent. For invalid names, set scrub.invalid.names=true. {error.Message}", error);
        }
    }

    private static AvroSchema Parse(ConnectSchema? root, AvroMappingOptions options)
    {
        try
        {
            return AvroSchema.Parse(new SchemaSource(new ConnectToAvroSchema(options).Map(root).ToJsonString()));
        }
        catch (FormatException)
        {
            // Structs of one name can differ, as the tags of Protobuf's fields make them. Any other error occurs again.
            return AvroSchema.Parse(new SchemaSource(new ConnectToAvroSchema(options) { NameUses = [] }.Map(root).ToJsonString()));
        }
    }

    private static JsonObject Unnamed(string type) => new() { ["type"] = type };

    private static JsonObject ArrayOf(JsonNode items) => new() { ["type"] = "array", ["items"] = items };

    private static int? Number(ConnectSchema schema, string parameter) =>
        schema.GetParameter(parameter) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private static void AddIfSet(JsonObject node, string name, JsonNode? value)
    {
        if (value is not null)
        {
            node[name] = value;
        }
    }

    private JsonNode Map(ConnectSchema? schema)
    {
        if (schema is null)
        {
            return DefineSchemaless();
        }

        var isUnion = schema is { Type: ConnectType.Struct, Name: UnionStruct };
        if (!isUnion && !schema.IsOptional)
        {
            return Define(schema);
        }

        JsonNode[] branches = isUnion ? [.. schema.Fields.Select(field => Define(field.Schema))] : [Define(schema)];
        return new JsonArray(!schema.IsOptional ? branches : schema.Default is null ? ["null", .. branches] : [.. branches, "null"]);
    }

    private JsonNode Define(ConnectSchema schema)
    {
        if (++nodes > AvroToConnectSchema.MaxNodes)
        {
            throw new ConnectDataException($"The Avro schema would exceed {AvroToConnectSchema.MaxNodes} elements.");
        }

        schema = schema.Resolved;
        if (enclosing.TryGetValue(schema.Fields, out var outer))
        {
            return outer;
        }

        var node = DefineType(schema);
        if (schema.LogicalType == ConnectLogicalType.Decimal)
        {
            node["scale"] = schema.Scale;
            var precision = Number(schema, Precision) ?? DefaultPrecision;
            node["precision"] = options.RepairsDecimals && precision < schema.Scale ? (long)schema.Scale + precision : precision;
        }

        if (options.ConnectMetaData)
        {
            AddMetaData(node, schema);
        }

        AddIfSet(node, "logicalType", schema.LogicalType switch
        {
            ConnectLogicalType.Decimal => "decimal",
            ConnectLogicalType.Date => "date",
            ConnectLogicalType.Time => "time-millis",
            ConnectLogicalType.Timestamp => "timestamp-millis",
            _ => (string?)null,
        });
        foreach (var (name, value) in schema.Parameters.Where(static pair => pair.Key.StartsWith("avro", StringComparison.Ordinal)))
        {
            node[name] = value;
        }

        return node;
    }

    private void AddMetaData(JsonObject node, ConnectSchema schema)
    {
        var parameters = new JsonObject(schema.Parameters.Where(static pair => pair.Key != FieldDefault)
            .Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
        AddIfSet(node, "connect.doc", schema.Doc);
        AddIfSet(node, "connect.version", schema.Version);
        AddIfSet(node, "connect.parameters", parameters.Count > 0 ? parameters : null);
        AddIfSet(node, "connect.default", schema.GetParameter(FieldDefault) is null ? Literal(schema, schema.Default) : null);
        AddIfSet(node, "connect.name", schema.Name);
        AddIfSet(node, "connect.type", schema.Type switch { ConnectType.Int8 => "int8", ConnectType.Int16 => "int16", _ => (string?)null });
    }

    private JsonObject DefineType(ConnectSchema schema) => schema.Type switch
    {
        ConnectType.Int8 or ConnectType.Int16 or ConnectType.Int32 => Unnamed("int"),
        ConnectType.Int64 => Unnamed("long"),
        ConnectType.Float32 => Unnamed("float"),
        ConnectType.Float64 => Unnamed("double"),
        ConnectType.Boolean => Unnamed("boolean"),
        ConnectType.String when options.EnhancedSchemaSupport && schema.GetParameter(EnumName) is { } name => DefineEnum(schema, name),
        ConnectType.String => Unnamed("string"),
        ConnectType.Bytes when schema is { Name: { } name, LogicalType: ConnectLogicalType.None } && Number(schema, FixedSize) is { } size
            => Named("fixed", name, null, "size", size),
        ConnectType.Bytes => Unnamed("bytes"),
        ConnectType.Array => ArrayOf(Map(schema.ValueSchema)),
        ConnectType.Map when HasStringKeys(schema) => new() { ["type"] = "map", ["values"] = Map(schema.ValueSchema) },
        ConnectType.Map => ArrayOf(DefineEntry(schema)),
        _ => DefineRecord(schema),
    };

    private JsonObject DefineRecord(ConnectSchema schema)
    {
        var name = Distinct(NameOf(schema, UnnamedStruct));
        while (enclosing.ContainsValue(CleanFullName(name)))
        {
            // A transform has changed the outermost level of a recursive struct, and Avro allows one definition per name.
            name += "Inner";
        }

        enclosing[schema.Fields] = CleanFullName(name);
        var isRelaxed = options.OptionalColumns && schema.IsChangeEvent && !name.EndsWith(".Envelope", StringComparison.Ordinal);
        var record = Record(name, schema.GetParameter(RecordDoc), schema.Fields.Select(field =>
            Field(field.Name, isRelaxed ? field.Schema.Optional() : field.Schema, schema.GetParameter(FieldDoc + field.Name))));
        enclosing.Remove(schema.Fields);
        return record;
    }

    private JsonObject DefineEnum(ConnectSchema schema, string name)
    {
        var simpleName = AvroType.Split(name).Name;
        var symbols = schema.Parameters.Where(static pair => pair.Key.StartsWith(EnumName + ".", StringComparison.Ordinal));
        var node = Named("enum", name, schema.GetParameter(EnumDoc + simpleName), "symbols",
            new JsonArray([.. symbols.Select(pair => Clean(pair.Value))]));
        AddIfSet(node, "default", schema.GetParameter(EnumDefault + simpleName));
        return node;
    }

    private JsonObject DefineEntry(ConnectSchema map)
    {
        var name = Distinct(NameOf(map, MapEntry));
        var entry = Record(name, null, [Field("key", map.KeySchema), Field("value", map.ValueSchema)]);
        AddIfSet(entry, "connect.internal.type", name == MapEntry ? null : "MapEntry");
        return entry;
    }

    private JsonObject DefineSchemaless()
    {
        static JsonObject Nested(string name) => new() { ["name"] = name, ["type"] = Schemaless };
        static JsonObject Slot(string name, JsonNode type) =>
            new() { ["name"] = name, ["type"] = new JsonArray("null", type), ["default"] = null };

        return Record(Schemaless, null,
        [
            .. SchemalessPrimitives.Select(static name => Slot(name, name)),
            Slot("array", ArrayOf(Schemaless)),
            Slot("map", ArrayOf(Record(MapEntry, null, [Nested("key"), Nested("value")]))),
        ]);
    }

    /// <summary>Numbers the distinct unnamed types from the second onwards, since Avro allows one definition per name.</summary>
    private string NameOf(ConnectSchema schema, string stem)
    {
        if (schema.Name is { } name || generatedNames.TryGetValue(schema.Optional(), out name!))
        {
            return name;
        }

        var earlier = generatedNames.Keys.Count(other => other.Type == schema.Type);
        return generatedNames[schema.Optional()] = earlier == 0 ? stem : $"{stem}{earlier + 1}";
    }

    private string Distinct(string name) =>
        NameUses is not null && (NameUses[name] = NameUses.GetValueOrDefault(name) + 1) is > 1 and var use ? $"{name}_{use}" : name;

    private JsonObject Record(string name, string? doc, IEnumerable<JsonObject> fields) =>
        Named("record", name, doc, "fields", new JsonArray([.. fields]));

    private JsonObject Named(string type, string fullName, string? doc, string attribute, JsonNode content)
    {
        var (space, name) = AvroType.Split(CleanFullName(fullName));
        return new() { ["type"] = type, ["name"] = name, ["namespace"] = space, ["doc"] = doc, [attribute] = content };
    }

    private JsonObject Field(string name, ConnectSchema? schema, string? doc = null)
    {
        var field = new JsonObject { ["name"] = Clean(name), ["type"] = Map(schema), ["doc"] = doc };
        if (schema is { Default: not null } or { IsOptional: true })
        {
            field["default"] = Literal(schema, schema.Default);
        }

        return field;
    }

    private JsonNode? Literal(ConnectSchema? schema, object? value) => value switch
    {
        null => null,
        string text => text,
        bool flag => flag,
        sbyte or short or int or long => System.Convert.ToInt64(value, CultureInfo.InvariantCulture),
        float number => Literal(schema, double.Parse(number.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture)),
        double number => JsonNode.Parse(ExactNumber.FormatAsJava(number)),
        byte[] bytes => Encoding.Latin1.GetString(bytes),
        ConnectDecimal number => Literal(schema, number.ToBytes()),
        ConnectInstant instant => schema?.LogicalType == ConnectLogicalType.Date ? instant.Days : instant.Milliseconds,
        IReadOnlyList<object?> items => new JsonArray([.. items.Select(item => Literal(schema?.ValueSchema, item))]),
        ConnectMap map when HasStringKeys(schema) =>
            new JsonObject(map.Select(entry => KeyValuePair.Create($"{entry.Key}", Literal(schema?.ValueSchema, entry.Value)))),
        ConnectMap map => new JsonArray([.. map.Select(entry =>
            new JsonObject { ["key"] = Literal(schema?.KeySchema, entry.Key), ["value"] = Literal(schema?.ValueSchema, entry.Value) })]),
        ConnectStruct { Schema.Name: UnionStruct } union =>
            union.Schema.Fields.Select((field, i) => Literal(field.Schema, union.Values[i])).FirstOrDefault(static set => set is not null),
        ConnectStruct inner => new JsonObject(
            inner.Schema.Fields.Select((field, i) => KeyValuePair.Create(Clean(field.Name), Literal(field.Schema, inner[i])))),
        _ => throw new FormatException($"A default has the unsupported type {value.GetType().Name}."),
    };

    private bool HasStringKeys(ConnectSchema? map) =>
        map?.KeySchema is { Type: ConnectType.String } keys && (!keys.IsOptional || options.AllowOptionalMapKeys);

    private string CleanFullName(string name) => string.Join('.', name.Split('.').Select(Clean));

    private string Clean(string name) => options.ScrubInvalidNames ? Scrub(name) : name;
}
