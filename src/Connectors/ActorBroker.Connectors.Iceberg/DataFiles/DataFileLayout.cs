using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>Parquet's physical types.</summary>
internal enum PhysicalType
{
    Boolean = 0, Int32 = 1, Int64 = 2, Float = 4, Double = 5, ByteArray = 6, FixedBytes = 7,
}

/// <summary>A primitive field as a Parquet column.</summary>
/// <param name="Path">The names in the Parquet schema.</param>
internal sealed record LeafColumn(IcebergField Field, string[] Path, byte MaxDefinition, byte MaxRepetition)
{
    public PhysicalType Physical { get; } = Field.Type switch
    {
        { Kind: IcebergKind.Boolean } => PhysicalType.Boolean,
        { Kind: IcebergKind.Int or IcebergKind.Date } or { Kind: IcebergKind.Decimal, Size: <= 9 } => PhysicalType.Int32,
        { Kind: IcebergKind.Float } => PhysicalType.Float,
        { Kind: IcebergKind.Double } => PhysicalType.Double,
        { Kind: IcebergKind.String or IcebergKind.Binary } => PhysicalType.ByteArray,
        { Kind: IcebergKind.Uuid or IcebergKind.Fixed } or { Kind: IcebergKind.Decimal, Size: > 18 } => PhysicalType.FixedBytes,
        _ => PhysicalType.Int64,
    };

    /// <summary>Gets the size of a buffered value, or 0 if each value starts with its length.</summary>
    public int Width => Physical switch
    {
        PhysicalType.Boolean => 1,
        PhysicalType.Int32 or PhysicalType.Float => 4,
        PhysicalType.Int64 or PhysicalType.Double => 8,
        _ => FixedLength,
    };

    private int FixedLength { get; } = Field.Type.FixedLength;

    /// <summary>Converts a stored value, without its length, to a <see cref="SingleValue"/>.</summary>
    public byte[] ToSingleValue(ReadOnlySpan<byte> stored) => Field.Type.Kind != IcebergKind.Decimal
        ? stored.ToArray()
        : SingleValue.Of(Physical == PhysicalType.FixedBytes ? SingleValue.ToUnscaled(stored) : SingleValue.ToInteger(stored));
}

/// <summary>The Parquet schema of an Iceberg schema (appendix A of the specification), with a field id on every field.</summary>
internal sealed class DataFileLayout
{
    private const int Required = 0, Optional = 1, Repeated = 2;

    public DataFileLayout(IcebergType schema, int schemaId)
    {
        (Schema, SchemaId) = (schema, schemaId);
        Elements.Add(new() { [4] = "table", [5] = schema.Fields.Length });
        Array.ForEach(schema.Fields, field => Add(field, [], 0, 0));
    }

    public IcebergType Schema { get; }

    public int SchemaId { get; }

    public List<LeafColumn> Columns { get; } = [];

    /// <summary>Gets the footer's SchemaElements.</summary>
    public List<ThriftStruct> Elements { get; } = [];

    /// <summary>Returns the ConvertedType, and the member of the LogicalType union with its content.</summary>
    private static (int? Converted, int Logical, ThriftStruct? Content) Annotate(IcebergType type) => type.Kind switch
    {
        IcebergKind.String => (0, 1, new()),
        IcebergKind.Map => (1, 2, new()),
        IcebergKind.List => (3, 3, new()),
        IcebergKind.Decimal => (5, 5, new() { [1] = type.Scale, [2] = type.Size }),
        IcebergKind.Date => (6, 6, new()),
        IcebergKind.Time => (8, 7, Micros(isUtc: false)),
        IcebergKind.Timestamp or IcebergKind.Timestamptz => (10, 8, Micros(type.Kind == IcebergKind.Timestamptz)),
        IcebergKind.Uuid => (null, 14, new()),
        _ => (null, 0, null),
    };

    private static ThriftStruct Micros(bool isUtc) => new() { [1] = isUtc, [2] = new ThriftStruct { [2] = new ThriftStruct() } };

    private void Add(IcebergField field, string[] parents, int definition, int repetition)
    {
        var (type, (converted, logical, content)) = (field.Type, Annotate(field.Type));
        string[] path = [.. parents, field.FileName];
        definition += field.IsRequired ? 0 : 1;
        var element = new ThriftStruct
        {
            [3] = field.IsRequired ? Required : Optional,
            [4] = path[^1],
            [6] = converted,
            [9] = field.Id,
            [10] = content is null ? null : new ThriftStruct { [logical] = content },
        };
        Elements.Add(element);
        if (!type.IsNested)
        {
            var column = new LeafColumn(field, path, checked((byte)definition), (byte)repetition);
            (element[1], element[2]) = ((int)column.Physical, column.Physical == PhysicalType.FixedBytes ? column.Width : null);
            (element[7], element[8]) = (content?[1] as int?, content?[2] as int?);
            Columns.Add(column);
        }
        else if (type.Kind == IcebergKind.Struct)
        {
            element[5] = type.Fields.Length > 0
                ? type.Fields.Length
                : throw new NotSupportedException($"Parquet cannot store the column {field.Name}, which is a struct without fields.");
            Array.ForEach(type.Fields, child => Add(child, path, definition, repetition));
        }
        else
        {
            var group = type.Kind == IcebergKind.List ? "list" : "key_value";
            element[5] = 1;
            Elements.Add(new() { [3] = Repeated, [4] = group, [5] = type.Fields.Length });
            Array.ForEach(type.Fields, child => Add(child, [.. path, group], definition + 1, repetition + 1));
        }
    }
}
