using System.Data.Common;
using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Converts the rows of a result to structs.</summary>
internal sealed class SourceRowDecoder
{
    private readonly JdbcSourceOptions options;
    private readonly SqlDatabase database;
    private readonly ConnectSchema schema;

    public SourceRowDecoder(JdbcSourceOptions options, SqlDatabase database, string? name, List<SqlColumn> columns)
    {
        (this.options, this.database, Columns) = (options, database, columns);
        var fields = columns.Select(column => new ConnectField(column.Name, SchemaOf(column) with { IsOptional = column.IsNullable }));
        schema = ConnectSchema.Struct(fields) with { Name = name };
    }

    public List<SqlColumn> Columns { get; }

    /// <param name="bytes">Increased by the row's approximate size in memory.</param>
    public ConnectStruct Decode(DbDataReader reader, ref long bytes)
    {
        var values = new object?[Columns.Count];
        for (var index = 0; index < values.Length; index++)
        {
            var column = Columns[index];
            try
            {
                values[index] = !reader.IsDBNull(index) && database.ReadValue(reader, index, column.Kind) is { } value
                    ? ToField(value, column.Kind, schema.Fields[index].Schema)
                    : column.IsNullable ? null : throw new FormatException("The column is NOT NULL, but the value is null or a zero date.");
            }
            catch (Exception error) when (error is FormatException or OverflowException or ConnectDataException)
            {
                throw new ConnectDataException(
                    $"Failed to read the column '{column.Name}' of {schema.Name ?? "the query"}: {error.Message} Cast it in a query.",
                    error);
            }

            bytes += 32 + values[index] switch { string text => 2L * text.Length, byte[] binary => binary.Length, _ => 0 };
        }

        return new(schema, values);
    }

    private ConnectSchema SchemaOf(SqlColumn column) => column.Kind switch
    {
        SqlKind.Boolean => ConnectSchema.Boolean,
        SqlKind.Int8 => ConnectSchema.Int8,
        SqlKind.Int16 => ConnectSchema.Int16,
        SqlKind.Int32 => ConnectSchema.Int32,
        SqlKind.Int64 => ConnectSchema.Int64,
        SqlKind.Float32 => ConnectSchema.Float32,
        SqlKind.Float64 => ConnectSchema.Float64,
        SqlKind.Decimal => DecimalSchemaOf(column),
        SqlKind.Bytes => ConnectSchema.Bytes,
        SqlKind.Date => ConnectSchema.Date,
        SqlKind.Time => ConnectSchema.Time,
        SqlKind.Timestamp or SqlKind.ZonedTimestamp => options.Granularity switch
        {
            JdbcTimestampGranularity.ConnectLogical => ConnectSchema.Timestamp,
            JdbcTimestampGranularity.MicrosLong or JdbcTimestampGranularity.NanosLong => ConnectSchema.Int64,
            _ => ConnectSchema.String,
        },
        _ => ConnectSchema.String,
    };

    private ConnectSchema DecimalSchemaOf(SqlColumn column)
    {
        var mapping = options.NumericMapping ?? (options.MapsByPrecision ? JdbcNumericMapping.PrecisionOnly : JdbcNumericMapping.None);
        var scale = column.Precision is null ? LogicalTypes.UndeclaredScale : column.Scale ?? 0;
        return (mapping, column.Precision - Math.Min(scale, 0), scale) switch
        {
            (not JdbcNumericMapping.None, <= 2, <= 0) => ConnectSchema.Int8,
            (not JdbcNumericMapping.None, <= 4, <= 0) => ConnectSchema.Int16,
            (not JdbcNumericMapping.None, <= 9, <= 0) => ConnectSchema.Int32,
            (not JdbcNumericMapping.None, <= 18, <= 0) => ConnectSchema.Int64,
            (JdbcNumericMapping.BestFit, <= 18, > 0) or (JdbcNumericMapping.BestFitEagerDouble, _, > 0) => ConnectSchema.Float64,
            (_, null, _) => ConnectSchema.Decimal(scale),
            _ => ConnectSchema.Decimal(scale).WithParameter("connect.decimal.precision", $"{column.Precision}"),
        };
    }

    private object ToField(object value, SqlKind kind, ConnectSchema field) => (value, field.Type) switch
    {
        (long micros, _) when kind == SqlKind.Timestamp => ToTimestamp(SqlTime.ToUtc(micros, database.Zone)),
        (long micros, _) when kind == SqlKind.ZonedTimestamp => ToTimestamp(micros),
        (long micros, _) when kind == SqlKind.Date =>
            ConnectInstant.FromDays(int.CreateSaturating(SqlTime.IsInfinite(micros) ? micros : SqlTime.FloorDivide(micros, SqlTime.Day))),
        (long micros, _) when kind == SqlKind.Time => micros is >= 0 and <= SqlTime.Day
            ? new ConnectInstant(micros / 1000)
            : throw new OverflowException("The value is not a time of day."),
        (long number, ConnectType.Int8) => checked((sbyte)number),
        (long number, ConnectType.Int16) => checked((short)number),
        (long number, ConnectType.Int32) => checked((int)number),
        (double number, ConnectType.Float32) => (float)number,
        (ConnectDecimal number, ConnectType.Bytes) => number.Rescale(field.Scale),
        (ConnectDecimal number, ConnectType.Float64) => number.ToDouble(),
        (ConnectDecimal number, _) => ToField((long)number.Rescale(0).Unscaled, kind, field),
        (long, ConnectType.Int64) or (double, ConnectType.Float64) or (bool, ConnectType.Boolean) or (string, ConnectType.String)
            or (byte[], ConnectType.Bytes) => value,
        _ => throw new FormatException($"The value is not a valid {field}."),
    };

    private object ToTimestamp(long utc) => options.Granularity switch
    {
        JdbcTimestampGranularity.MicrosLong => utc,
        JdbcTimestampGranularity.NanosLong => SqlTime.Multiply(utc, 1000),
        JdbcTimestampGranularity.MicrosString => utc.ToString(CultureInfo.InvariantCulture),
        JdbcTimestampGranularity.NanosString => ((Int128)utc * 1000).ToString(CultureInfo.InvariantCulture),
        JdbcTimestampGranularity.MicrosIsoDatetimeString => SqlTime.Format(SqlTime.ToLocal(utc, database.Zone), "THH:mm:ss.ffffff"),
        JdbcTimestampGranularity.NanosIsoDatetimeString => SqlTime.Format(SqlTime.ToLocal(utc, database.Zone), "THH:mm:ss.ffffff000"),
        _ => new ConnectInstant(SqlTime.IsInfinite(utc) ? utc : SqlTime.FloorDivide(utc, 1000)),
    };
}
