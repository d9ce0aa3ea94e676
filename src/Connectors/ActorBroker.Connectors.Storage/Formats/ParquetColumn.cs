using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using Parquet;
using Parquet.Data;
using Parquet.Schema;

namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>Buffers the values of one leaf column for a row group, with their definition and repetition levels.</summary>
internal abstract class ParquetColumn(DataField dataField)
{
    // The limit of Parquet.Net, and of Spark, Hive and Athena.
    private const int MaxPrecision = 38;

    public DataField Field => dataField;

    public static ParquetColumn Create(string name, ConnectSchema schema)
    {
        ParquetColumn Plain<T>(Func<object, T> convert)
            where T : struct => new Typed<T>(new DataField(name, typeof(T), schema.IsOptional, isArray: false), convert);

        ParquetColumn Instant(DateTimeFormat format) => new Typed<DateTime>(
            new DateTimeDataField(name, format, isNullable: schema.IsOptional),
            static value => ((ConnectInstant)value).ToDateTimeOffset().UtcDateTime);

        return (schema.LogicalType, schema.Type) switch
        {
            (ConnectLogicalType.Decimal, _) => CreateDecimal(name, schema),
            (ConnectLogicalType.Date, _) => Instant(DateTimeFormat.Date),
            (ConnectLogicalType.Timestamp, _) => Instant(DateTimeFormat.DateAndTime),
            (ConnectLogicalType.Time, _) => new Typed<int>(
                new TimeDataField(name, TimeUnitPrecision.Millis, schema.IsOptional),
                static value => (int)((ConnectInstant)value).Milliseconds),
            (_, ConnectType.Int64) => Plain(static value => (long)value),
            (_, ConnectType.Float32) => Plain(static value => (float)value),
            (_, ConnectType.Float64) => Plain(static value => (double)value),
            (_, ConnectType.Boolean) => Plain(static value => (bool)value),
            (_, ConnectType.String) => Plain(static value => ((string)value).AsMemory()),
            (_, ConnectType.Bytes) => Plain(static value => new ReadOnlyMemory<byte>((byte[])value)),
            _ => Plain(static value => Convert.ToInt32(value, CultureInfo.InvariantCulture)),
        };
    }

    /// <exception cref="ConnectDataException">The value is outside the column's range.</exception>
    public abstract void CheckRange(object value);

    /// <returns>The estimated memory that the entry occupies.</returns>
    public abstract long Add(object? value, int definition, int repetition);

    /// <summary>Writes and releases the buffered entries.</summary>
    public abstract Task WriteAsync(ParquetRowGroupWriter rowGroup);

    private static Typed<BigDecimal> CreateDecimal(string name, ConnectSchema schema)
    {
        var scale = Math.Clamp(schema.Scale, 0, MaxPrecision);
        var precision = int.TryParse(schema.GetParameter(ConnectAvroNames.Precision), out var declared) && schema.Scale >= 0 && declared > 0
            ? Math.Clamp(declared, scale, MaxPrecision)
            : MaxPrecision;
        var limit = BigInteger.Pow(10, precision);
        return new(new BigDecimalDataField(name, precision, scale, schema.IsOptional), value =>
        {
            var given = (ConnectDecimal)value;
            var number = given.Scale == scale ? given : given.Rescale(scale);
            return BigInteger.Abs(number.Unscaled) < limit && (given.Scale <= scale || number.Rescale(given.Scale) == given)
                ? new BigDecimal(number.Unscaled, precision, scale)
                : throw new ConnectDataException($"Field '{name}' does not fit Parquet's DECIMAL({precision},{scale}). Cast it to string.");
        });
    }

    private sealed class Typed<T>(DataField dataField, Func<object, T> convert) : ParquetColumn(dataField)
        where T : struct
    {
        private const int ObjectHeaderBytes = 24;

        private ArrayBufferWriter<T> values = new(4);
        private ArrayBufferWriter<int> definitions = new(4);
        private ArrayBufferWriter<int> repetitions = new(4);

        public override void CheckRange(object value) => convert(value);

        public override long Add(object? value, int definition, int repetition)
        {
            // A buffer doubles when it grows, so an entry can occupy twice its size.
            static int Append<TItem>(ArrayBufferWriter<TItem> buffer, TItem item)
            {
                buffer.GetSpan(1)[0] = item;
                buffer.Advance(1);
                return 2 * Unsafe.SizeOf<TItem>();
            }

            return Append(definitions, definition)
                + (Field.MaxRepetitionLevel > 0 ? Append(repetitions, repetition) : 0)
                + (value is null ? 0 : Append(values, convert(value)))
                + value switch
                {
                    string text => ObjectHeaderBytes + (2L * text.Length),
                    byte[] bytes => ObjectHeaderBytes + bytes.Length,
                    _ => 0,
                };
        }

        public override async Task WriteAsync(ParquetRowGroupWriter rowGroup)
        {
            await rowGroup.WriteAllPartsAsync(
                Field, values.WrittenMemory, definitions.WrittenMemory, repetitions.WrittenMemory, CancellationToken.None);
            (values, definitions, repetitions) = (new(4), new(4), new(4));
        }
    }
}
