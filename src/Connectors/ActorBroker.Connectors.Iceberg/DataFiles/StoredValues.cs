using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>Turns stored values back into Connect values, from which a column of the same or a wider type can be written.</summary>
internal static class StoredValues
{
    private static readonly ConnectSchema Date = ConnectSchema.Int32.Optional() with { Name = DebeziumNames.Date };
    private static readonly ConnectSchema Time = ConnectSchema.Int64.Optional() with { Name = DebeziumNames.MicroTime };
    private static readonly ConnectSchema Timestamp = ConnectSchema.Int64.Optional() with { Name = DebeziumNames.MicroTimestamp };

    public static ConnectSchema SchemaOf(IcebergType type) => (type.Kind switch
    {
        IcebergKind.Boolean => ConnectSchema.Boolean,
        IcebergKind.Int => ConnectSchema.Int32 with { Name = type.Unit },
        IcebergKind.Long => ConnectSchema.Int64 with { Name = type.Unit },
        IcebergKind.Float => ConnectSchema.Float32,
        IcebergKind.Double => ConnectSchema.Float64,
        IcebergKind.Decimal => ConnectSchema.Decimal(type.Scale),
        IcebergKind.Date => Date,
        IcebergKind.Time => Time,
        IcebergKind.Timestamp or IcebergKind.Timestamptz => Timestamp,
        IcebergKind.String or IcebergKind.Uuid => ConnectSchema.String,
        IcebergKind.List => ConnectSchema.Array(SchemaOf(type.Fields[0].Type)),
        IcebergKind.Map => ConnectSchema.Map(SchemaOf(type.Fields[0].Type), SchemaOf(type.Fields[1].Type)),
        IcebergKind.Struct => ConnectSchema.Struct(type.Fields.Select(static field => new ConnectField(field.Name, SchemaOf(field.Type)))),
        _ => ConnectSchema.Bytes,
    }).Optional();

    /// <summary>Decodes a value without its length. It can be narrower than the type, if the column was promoted later.</summary>
    public static object Decode(IcebergType type, PhysicalType physical, ReadOnlySpan<byte> stored) => type.Kind switch
    {
        IcebergKind.Boolean => stored[0] != 0,
        IcebergKind.Int or IcebergKind.Date => (int)SingleValue.ToInteger(stored),
        IcebergKind.Float => (float)SingleValue.ToReal(stored),
        IcebergKind.Double => SingleValue.ToReal(stored),
        IcebergKind.Decimal => new ConnectDecimal(
            physical >= PhysicalType.ByteArray ? SingleValue.ToUnscaled(stored) : SingleValue.ToInteger(stored), type.Scale),
        IcebergKind.String => Encoding.UTF8.GetString(stored),
        IcebergKind.Uuid => new Guid(stored, bigEndian: true).ToString(),
        IcebergKind.Fixed or IcebergKind.Binary => stored.ToArray(),
        _ => SingleValue.ToInteger(stored),
    };
}
