using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Rows;

/// <summary>Derives a new table's columns from a record, and the changes that a record needs. New fields have the id 0.</summary>
/// <param name="identifiers">The ids of fields that must stay required.</param>
internal sealed class SchemaPlanner(RowRules rules, IReadOnlyCollection<int> identifiers)
{
    private const int MaxDepth = 32;

    /// <summary>Returns a value's type, or null if it has none, like null and <c>[]</c> without a schema.</summary>
    /// <exception cref="ConnectDataException">Iceberg has no such type.</exception>
    public IcebergType? Infer(ConnectData data) => data.Schema is { } schema ? Map(schema, 0) : Merge(null, data.Value, true, 0);

    /// <summary>Returns the type that also holds a value. It is the same instance if nothing changes.</summary>
    public IcebergType Evolve(IcebergType type, ConnectData data) =>
        data.Schema is { } schema ? Merge(type, schema, 0) : Merge(type, data.Value, false, 0)!;

    private static IcebergType With(IcebergType type, IReadOnlyList<IcebergField> fields) =>
        fields.SequenceEqual(type.Fields) ? type : type with { Fields = [.. fields] };

    private static int Deeper(int depth) =>
        depth < MaxDepth ? depth + 1
            : throw new ConnectDataException($"The value is recursive, or nested more than {MaxDepth} levels deep.");

    private static IcebergType DecimalOf(int scale) => scale <= IcebergType.MaxPrecision
        ? new(IcebergKind.Decimal, IcebergType.MaxPrecision, Math.Max(scale, 0))
        : new(IcebergKind.String);

    private static IcebergType? MapDebezium(ConnectSchema schema) => LogicalTypes.KindOf(schema) switch
    {
        LogicalKind.Decimal => LogicalTypes.FixedDecimal(schema) is var (_, scale) ? DecimalOf(scale) : new(IcebergKind.String),
        LogicalKind.VariableDecimal => new(IcebergKind.String),
        LogicalKind.Date => new(IcebergKind.Date),
        LogicalKind.Time or LogicalKind.ZonedTime => new(IcebergKind.Time),
        LogicalKind.LocalTimestamp => new(IcebergKind.Timestamp),
        LogicalKind.Instant => new(IcebergKind.Timestamptz),
        _ => null,
    };

    /// <summary>A table that has not recorded a unit gets the record's. But an int cannot have held a 64-bit type so far.</summary>
    private static string? EarlierUnit(IcebergType type, ConnectSchema schema) =>
        (type.Kind, schema.Type) is not (IcebergKind.Int, ConnectType.Int64) ? null
        : LogicalTypes.KindOf(schema).HasDate() ? DebeziumNames.Date
        : DebeziumNames.Time;

    private bool IsRequired(ConnectSchema schema) => !schema.IsOptional && !rules.ForcesOptional;

    private IcebergType? Map(ConnectSchema schema, int depth)
    {
        (schema, depth) = (schema.Resolved, Deeper(depth));
        if (rules.MapsDebeziumTypes && MapDebezium(schema) is { } mapped)
        {
            return mapped;
        }

        return schema.LogicalType switch
        {
            ConnectLogicalType.Decimal => DecimalOf(schema.Scale),
            ConnectLogicalType.Date => new(IcebergKind.Date),
            ConnectLogicalType.Time => new(IcebergKind.Time),
            ConnectLogicalType.Timestamp => new(IcebergKind.Timestamptz),
            _ => schema.Type switch
            {
                <= ConnectType.Int32 => new(IcebergKind.Int) { Unit = ColumnDomains.UnitOf(schema) },
                ConnectType.Int64 => new(IcebergKind.Long) { Unit = ColumnDomains.UnitOf(schema) },
                ConnectType.Float32 => new(IcebergKind.Float),
                ConnectType.Float64 => new(IcebergKind.Double),
                ConnectType.Boolean => new(IcebergKind.Boolean),
                ConnectType.String => new(schema.Name == "uuid" ? IcebergKind.Uuid : IcebergKind.String),
                ConnectType.Bytes => new(IcebergKind.Binary),
                ConnectType.Array => IcebergType.ListOf(Part(schema.ValueSchema), schema.ValueSchema is { } items && IsRequired(items)),
                ConnectType.Map =>
                    IcebergType.MapOf(
                        Part(schema.KeySchema), Part(schema.ValueSchema), schema.ValueSchema is { } values && IsRequired(values)),

                // Parquet cannot store a struct without fields.
                _ => schema.Fields.IsEmpty ? null : StructOf(schema.Fields.Select(field =>
                    new IcebergField(0, field.Name, Part(field.Schema), IsRequired(field.Schema)))),
            },
        };

        IcebergType Part(ConnectSchema? part) => (part is null ? null : Map(part, depth)) ?? new(IcebergKind.String);

        IcebergType StructOf(IEnumerable<IcebergField> fields) =>
            IcebergType.StructOf(fields.DistinctBy(static field => field.Name, rules.Names));
    }

    private IcebergType Merge(IcebergType type, ConnectSchema? schema, int depth)
    {
        (schema, depth) = (schema?.Resolved, Deeper(depth));
        return (type.Kind, schema) switch
        {
            _ when type.Unit is not null => type,
            (IcebergKind.Int or IcebergKind.Long, _) when !rules.HasInferredTypes && ColumnDomains.UnitOf(schema) is { } unit =>
                type with { Unit = EarlierUnit(type, schema!) ?? unit },
            (IcebergKind.Int, { Type: ConnectType.Int64 }) => new(IcebergKind.Long),
            (IcebergKind.Float, { Type: ConnectType.Float64 }) => new(IcebergKind.Double),
            (IcebergKind.List, { Type: ConnectType.Array }) => With(type, [Merge(type.Fields[0], schema.ValueSchema, depth)]),
            (IcebergKind.Map, { Type: ConnectType.Map }) => With(type, [type.Fields[0], Merge(type.Fields[1], schema.ValueSchema, depth)]),
            (IcebergKind.Struct, { Type: ConnectType.Struct }) => MergeStruct(type, schema, depth),
            _ => type,
        };
    }

    private IcebergField Merge(IcebergField field, ConnectSchema? schema, int depth) => field with
    {
        Type = Merge(field.Type, schema, depth),
        IsRequired = field.IsRequired && (schema is not { IsOptional: true } || identifiers.Contains(field.Id)),
    };

    private IcebergType MergeStruct(IcebergType type, ConnectSchema schema, int depth)
    {
        // A column that the source has dropped becomes optional.
        var fields = type.Fields.Select(field => field with { IsRequired = identifiers.Contains(field.Id) }).ToList();
        var positions = rules.IndexOf(fields);
        foreach (var (name, child) in schema.Fields)
        {
            if (positions.TryAdd(name, fields.Count))
            {
                fields.Add(new(0, name, Map(child, depth) ?? new(IcebergKind.String), false));
            }
            else if (positions[name] < type.Fields.Length)
            {
                fields[positions[name]] = Merge(type.Fields[positions[name]], child, depth);
            }
        }

        return With(type, fields);
    }

    /// <param name="isNew">Whether the table does not have the type yet, so that it can still change in any way.</param>
    private IcebergType? Merge(IcebergType? type, object? value, bool isNew, int depth) => (type?.Kind, value) switch
    {
        (_, ConnectStruct row) => type is null ? Map(row.Schema, depth) : Merge(type, row.Schema, depth),
        (null or IcebergKind.Struct, ConnectMap map) => MergeObject(type, map, Deeper(depth)),
        (IcebergKind.Map, ConnectMap map) =>
            With(type!, [type!.Fields[0], MergeAll(type.Fields[1], map.Select(static e => e.Value), depth)!]),
        (null or IcebergKind.List, IReadOnlyList<object?> items) => MergeAll(type?.Fields[0], items, depth) is { } element
            ? With(type ?? new(IcebergKind.List), [element])
            : null,
        (IcebergKind.Int, long number) when number != (int)number => type! with { Kind = IcebergKind.Long },
        (IcebergKind.Long, double number) when isNew && !double.IsInteger(number) => new(IcebergKind.Double),
        (not null, _) or (_, null) => type,
        (_, ConnectDecimal number) => DecimalOf(number.Scale),
        (_, ConnectInstant) => new(IcebergKind.Timestamptz),
        _ => new(ConnectValues.TypeOf(value) switch
        {
            <= ConnectType.Int64 => IcebergKind.Long,
            <= ConnectType.Float64 => IcebergKind.Double,
            ConnectType.Boolean => IcebergKind.Boolean,
            ConnectType.Bytes => IcebergKind.Binary,
            _ => IcebergKind.String,
        }),
    };

    private IcebergField? MergeAll(IcebergField? field, IEnumerable<object?> items, int depth) =>
        items.Aggregate(field?.Type, (type, item) => Merge(type, item, field is not { Id: > 0 }, Deeper(depth))) is { } merged
            ? field is null ? new(0, "element", merged, false) : field with { Type = merged }
            : null;

    private IcebergType? MergeObject(IcebergType? type, ConnectMap map, int depth)
    {
        List<IcebergField> fields = [.. type?.Fields ?? []];
        var positions = rules.IndexOf(fields);
        foreach (var (key, value) in map.Entries)
        {
            var name = ColumnValues.NameOf(key);
            if (positions.TryGetValue(name, out var index))
            {
                fields[index] = fields[index] with { Type = Merge(fields[index].Type, value, fields[index].Id == 0, depth)! };
            }
            else if (Merge(null, value, true, depth) is { } added)
            {
                positions[name] = fields.Count;
                fields.Add(new(0, name, added, false));
            }
        }

        return fields.Count == 0 ? null : With(type ?? new(IcebergKind.Struct), fields);
    }
}
