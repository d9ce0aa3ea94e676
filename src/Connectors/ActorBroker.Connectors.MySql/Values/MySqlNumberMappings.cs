using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using static ActorBroker.Connectors.MySql.Values.MySqlMapping;
using static ActorBroker.Connectors.MySql.Wire.PacketCursor;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Maps integers, decimals, floating-point numbers and bits.</summary>
internal static class MySqlNumberMappings
{
    private const int MaxFloatPrecision = 24;

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static MySqlMapping Of(MySqlColumn column, MySqlValueModes modes) => (column.Type.Kind, column.IsUnsigned) switch
    {
        (MySqlTypeKind.Boolean, _) => Integer(ConnectSchema.Boolean, StoredType.Tiny, column, static value => value != 0),
        (MySqlTypeKind.TinyInt, var unsigned) => Integer(unsigned ? ConnectSchema.Int16 : ConnectSchema.Int8, StoredType.Tiny, column),
        (MySqlTypeKind.SmallInt, var unsigned) => Integer(unsigned ? ConnectSchema.Int32 : ConnectSchema.Int16, StoredType.Short, column),
        (MySqlTypeKind.MediumInt, _) => Integer(ConnectSchema.Int32, StoredType.Int24, column),
        (MySqlTypeKind.Int, var unsigned) => Integer(unsigned ? ConnectSchema.Int64 : ConnectSchema.Int32, StoredType.Long, column),
        (MySqlTypeKind.BigInt, false) => Integer(ConnectSchema.Int64, StoredType.LongLong, column),
        (MySqlTypeKind.BigInt, true) => UnsignedBigInt(modes.HasPreciseBigInts),
        (MySqlTypeKind.Decimal, _) => Decimal(column.Length ?? 10, column.Scale ?? 0, modes.Decimals),
        (MySqlTypeKind.Float, _) when column.Scale is not null || column.Length is null or <= MaxFloatPrecision =>
            Float(column.Scale is not null),
        (MySqlTypeKind.Bit, _) => Bits(column.Length ?? 1),
        _ => new(
            ConnectSchema.Float64,
            static text => double.Parse(text, Invariant),
            When(StoredType.Double, static stored => BinaryPrimitives.ReadDoubleLittleEndian(stored))),
    };

    private static ConnectDecimal ParseDecimal(ReadOnlySpan<byte> text, int scale)
    {
        var value = ConnectDecimal.Parse(Encoding.ASCII.GetString(text));
        return value.Scale == scale ? value : value.Rescale(scale);
    }

    private static MySqlMapping Integer(ConnectSchema schema, StoredType type, MySqlColumn column, Func<long, object>? box = null)
    {
        var isUnsigned = column.IsUnsigned;
        box ??= value => JavaNumbers.FromInteger(value, schema.Type);
        return new(schema, text => box(long.Parse(text, Invariant)), When(type, stored =>
        {
            var unused = isUnsigned ? 0 : 64 - (8 * stored.Length);
            return box((long)LittleEndian(stored) << unused >> unused);
        }))
        {
            FromDefault = text => box(Ascii.EqualsIgnoreCase(text, "true"u8) ? 1
                : Ascii.EqualsIgnoreCase(text, "false"u8) ? 0
                : (long)ParseDecimal(text, 0).Unscaled),
        };
    }

    private static MySqlMapping UnsignedBigInt(bool isPrecise)
    {
        return new(
            isPrecise ? DecimalSchema(20, 0) : ConnectSchema.Int64,
            text => Box(ulong.Parse(text, Invariant)),
            When(StoredType.LongLong, stored => Box(LittleEndian(stored))));

        object Box(ulong value) => isPrecise ? new ConnectDecimal(value, 0)
            : value <= long.MaxValue ? (long)value
            : throw new ConnectDataException("The value does not fit in an int64. Set bigint.unsigned.handling.mode=precise.");
    }

    private static ConnectSchema DecimalSchema(int precision, int scale) =>
        ConnectSchema.Decimal(scale).WithParameter("connect.decimal.precision", precision.ToString(Invariant));

    private static MySqlMapping Decimal(int precision, int scale, DecimalHandling mode)
    {
        return new(
            mode switch
            {
                DecimalHandling.Double => ConnectSchema.Float64,
                DecimalHandling.String => ConnectSchema.String,
                _ => DecimalSchema(precision, scale),
            },
            text => Box(ParseDecimal(text, scale)),
            column => column.Type == StoredType.Decimal && column.Scale == scale
                ? stored => Box(PackedDecimal.Read(stored, column.Length, scale))
                : null);

        object Box(ConnectDecimal value) => mode switch
        {
            DecimalHandling.Double => value.ToDouble(),
            DecimalHandling.String => value.ToPlainString(),
            _ => value,
        };
    }

    /// <param name="widens">Debezium maps FLOAT(M,D) to float64, although the server stores four bytes.</param>
    private static MySqlMapping Float(bool widens)
    {
        return new(
            widens ? ConnectSchema.Float64 : ConnectSchema.Float32,
            text => Box((float)double.Parse(text, Invariant)),
            When(StoredType.Float, stored => Box(BinaryPrimitives.ReadSingleLittleEndian(stored))))
        {
            FromDefault = widens ? static text => double.Parse(text, Invariant) : null,
        };

        object Box(float value) => widens ? (object)(double)value : value;
    }

    private static MySqlMapping Bits(int length)
    {
        return new(
            length == 1
                ? ConnectSchema.Boolean
                : Named(ConnectSchema.Bytes, "data.Bits").WithParameter("length", length.ToString(Invariant)),
            Read,
            When(StoredType.Bit, Read))
        {
            FromDefault = text => Box(ulong.Parse(text, NumberStyles.AllowBinarySpecifier, Invariant)),
        };

        object Read(ReadOnlySpan<byte> stored) => Box(BigEndian(stored));

        object Box(ulong bits) => length == 1 ? bits != 0 : Wire.PacketChannel.Bytes((long)bits, Math.Clamp((length + 7) / 8, 1, 8));
    }
}
