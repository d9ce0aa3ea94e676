using System.Buffers.Binary;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Converts a field to what its column expects: null, a string, a long, a double or bytes.</summary>
internal sealed class SinkValueEncoder(JdbcSinkOptions options, SqlDatabase database)
{
    private readonly ConnectJsonWriter json = new() { NumericDecimals = true, ReplaceNullWithDefault = options.ReplacesNullWithDefault };

    public UnavailableValue Placeholder { get; } = new(options.Placeholder);

    /// <summary>Returns the column that suits a field.</summary>
    public SqlColumn ColumnFor(string name, ConnectSchema schema)
    {
        if (schema is { Type: ConnectType.Array, ValueSchema: { Type: <= ConnectType.Bytes } item })
        {
            return ColumnFor(name, item) with { IsArray = true };
        }

        var kind = options.TimestampFields.Contains(name) ? SqlKind.Timestamp : NamedKind(schema) ?? schema.Type switch
        {
            ConnectType.Int8 => SqlKind.Int8,
            ConnectType.Int16 => SqlKind.Int16,
            ConnectType.Int32 => SqlKind.Int32,
            ConnectType.Int64 => SqlKind.Int64,
            ConnectType.Float32 => SqlKind.Float32,
            ConnectType.Float64 => SqlKind.Float64,
            ConnectType.Boolean => SqlKind.Boolean,
            ConnectType.String => SqlKind.Text,
            ConnectType.Bytes => SqlKind.Bytes,
            _ => SqlKind.Json,
        };
        return new(name, kind)
        {
            Scale = schema.LogicalType == ConnectLogicalType.Decimal ? schema.Scale : null,
            Precision = schema.LogicalType is ConnectLogicalType.Time or ConnectLogicalType.Timestamp ? 3 : null,
        };
    }

    /// <exception cref="ConnectDataException">The value does not suit the column.</exception>
    public object? Encode(JdbcField field, SqlColumn column) => EncodeValue(field, column) switch
    {
        var value when database is not MySqlDatabase => value,
        // MySQL compares text with a number as numbers, so the key 0 would match 'a', and the key '7-b' would match 7.
        IFormattable number when column.Kind is SqlKind.Text or SqlKind.Bytes => number.ToString(null, CultureInfo.InvariantCulture),
        string text when column.IsNumber => RequireNumber(text, column),
        byte[] bytes when column.IsNumber => RequireNumber(Encoding.UTF8.GetString(bytes), column),
        var value => value,
    };

    /// <summary>Converts the placeholder, for a row that has no earlier value. A column that cannot hold it gets null.</summary>
    public object? EncodePlaceholder(JdbcField field, SqlColumn column)
    {
        try
        {
            return (column, field.Value) switch
            {
                ({ Kind: SqlKind.Json, IsArray: false }, string text) when text == Placeholder.Text =>
                    EncodeJson(field with { Schema = null }),
                ({ Kind: SqlKind.Json, IsArray: true }, _) => null,
                _ => Encode(field, column),
            };
        }
        catch (ConnectDataException)
        {
            return null;
        }
    }

    private static string RequireNumber(string text, SqlColumn column) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)
            ? text
            : throw Unsuitable(column, "a value that is not a number");

    private object? EncodeValue(JdbcField field, SqlColumn column) => field.Value switch
    {
        null => null,
        { } time when column.Unit is { } unit && field.Schema is { } schema && SqlTimeUnit.Of(schema) != unit
            && ValueDomain.Of(schema, time) is { HasDate: true } or { IsTime: true } =>
            SqlTime.FloorDivide(LogicalTypes.ToMicros(schema, time), unit.Micros),
        { } value when column.Kind == SqlKind.Text && PostgresLiterals.Of(value, column.CastType) is { } literal => literal,
        string text => EncodeText(field, text, column),
        sbyte or short or int or long => EncodeInteger(field, Convert.ToInt64(field.Value, CultureInfo.InvariantCulture), column),
        // The booleans from before such a column became text are 1 and 0.
        bool flag when column is { IsDocumentField: true, Kind: SqlKind.Text } && database is not PostgresSqlDatabase => flag ? 1L : 0L,
        bool flag => column.Kind is SqlKind.Text or SqlKind.Json ? (flag ? "true" : "false") : (flag ? 1L : 0L),
        float number when column.Kind == SqlKind.Float32 && database is not SqliteDatabase => EncodeFloat(number, column),
        // Through text, so that 0.1f does not become 0.10000000149.
        float number => EncodeFloat(double.Parse(number.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture), column),
        double number => EncodeFloat(number, column),
        ConnectDecimal number => EncodeDecimal(number, column),
        ConnectInstant instant => EncodeInstant(field, instant, column),
        byte[] bits when column.Kind == SqlKind.Bits && NamedKind(field.Schema) == SqlKind.Bits => EncodeBits(bits, field.Schema!),
        byte[] bytes => bytes,
        ConnectStruct number when LogicalTypes.KindOf(number.Schema) == LogicalKind.VariableDecimal =>
            EncodeDecimal(LogicalTypes.ToDecimal(number), column),
        ConnectMap { Count: 2 } map when column.IsNumber && map["scale"] is long scale
            && PostgresLiterals.BytesOf(map, "value") is { } digits =>
            EncodeDecimal(ConnectDecimal.FromBytes(digits, int.CreateSaturating(scale)), column),
        { } shape when column.Kind == SqlKind.Bytes && database is MySqlDatabase && PostgresLiterals.BytesOf(shape, "wkb") is { } wkb =>
            EncodeMySqlGeometry(PostgresLiterals.Member(shape, "srid"), wkb),
        IReadOnlyList<object?> items when column.IsArray && database is PostgresSqlDatabase => EncodeArray(field, items, column),
        _ when column.Kind is SqlKind.Json or SqlKind.Text || column.IsArray => EncodeJson(field),
        _ => throw Unsuitable(column, "a nested value. Use a JSON column, or the Flatten transform"),
    };

    private static ConnectDataException Unsuitable(SqlColumn column, string what) => new($"The column '{column.Name}' cannot hold {what}.");

    /// <summary>Returns the kind of column for a logical type. Debezium's ISO text has always had a text column.</summary>
    private static SqlKind? NamedKind(ConnectSchema? schema) => LogicalTypes.KindOf(schema) switch
    {
        LogicalKind.Date or LogicalKind.Time or LogicalKind.LocalTimestamp when schema!.Type == ConnectType.String => null,
        LogicalKind.Decimal or LogicalKind.VariableDecimal => SqlKind.Decimal,
        LogicalKind.Date => SqlKind.Date,
        LogicalKind.Time => SqlKind.Time,
        LogicalKind.Instant when schema!.Type == ConnectType.String => SqlKind.ZonedTimestamp,
        LogicalKind.Instant or LogicalKind.LocalTimestamp => SqlKind.Timestamp,
        LogicalKind.Duration => SqlKind.Interval,
        LogicalKind.Uuid => SqlKind.Uuid,
        LogicalKind.Json => SqlKind.Json,
        LogicalKind.Bits => SqlKind.Bits,
        _ => null,
    };

    private static byte[] EncodeMySqlGeometry(object? srid, byte[] wkb)
    {
        byte[] stored = [0, 0, 0, 0, .. wkb];
        BinaryPrimitives.WriteInt32LittleEndian(stored, srid switch { int id => id, long id => (int)id, _ => 0 });
        return stored;
    }

    private object EncodeText(JdbcField field, string text, SqlColumn column)
    {
        if (options.TimestampFields.Contains(field.Name) && long.TryParse(text, CultureInfo.InvariantCulture, out var number))
        {
            return EncodeInteger(field, number, column);
        }

        // Debezium's ISO text ends in Z even if it has no zone.
        switch (LogicalTypes.KindOf(field.Schema), column.Kind)
        {
            case (LogicalKind.LocalTimestamp, SqlKind.Date) when database is SqliteDatabase:
                return CanonicalText.OfTimestamp(LogicalTypes.ToMicros(field.Schema!, text));
            case (LogicalKind.None, _) when column.IsInteger && text.EndsWith('0') && ConnectDecimal.TryParse(text, out _):
                return CanonicalText.OfDigits(text);
            case (LogicalKind.Date or LogicalKind.LocalTimestamp, SqlKind.Date):
                return SqlTime.FormatDate(LogicalTypes.ToMicros(field.Schema!, text));
            case (LogicalKind.Date or LogicalKind.LocalTimestamp, SqlKind.Timestamp or SqlKind.ZonedTimestamp):
                return EncodeTimestamp(LogicalTypes.ToMicros(field.Schema!, text), isUtc: false, column);
            case (LogicalKind.Time or LogicalKind.ZonedTime, SqlKind.Time):
                return SqlTime.FormatTime(LogicalTypes.ToMicros(field.Schema!, text));
        }

        if (column.Kind is SqlKind.Timestamp or SqlKind.ZonedTimestamp && SqlTime.TryParse(text, out var micros, out var hasOffset))
        {
            return EncodeTimestamp(micros, hasOffset, column);
        }

        if (column.Kind == SqlKind.Bytes)
        {
            return field.Schema is not null || text == Placeholder.Text ? Encoding.UTF8.GetBytes(text)
                : Base64.IsValid(text) ? Convert.FromBase64String(text)
                : throw Unsuitable(column, "text that is not base64");
        }

        // An unpaired surrogate would make Npgsql close the connection.
        return text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) : text;
    }

    private object EncodeInteger(JdbcField field, long number, SqlColumn column)
    {
        if (column.IsNumber)
        {
            return number;
        }

        if (options.TimestampFields.Contains(field.Name))
        {
            var listed = LogicalTypes.UnitToMicros(number, options.TimestampUnit);
            return column.Kind is SqlKind.Time or SqlKind.Interval
                ? SqlTime.FormatTime(Math.Max(listed, -long.MaxValue))
                : EncodeTimestamp(listed, isUtc: true, column);
        }

        // A plain number has the unit that JsonConverter gives the column's type.
        var named = NamedKind(field.Schema);
        var micros = named is null
            ? LogicalTypes.UnitToMicros(number, column.Kind == SqlKind.Date ? "days" : "milliseconds")
            : LogicalTypes.ToMicros(field.Schema!, number);
        return (named ?? column.Kind) switch
        {
            _ when named is null && column.HasDate && !EpochMicros.FitsDateTime(micros) =>
                throw Unsuitable(column, "a time outside the years 1 to 9999. For microseconds or nanoseconds, set timestamp.fields.list"),
            SqlKind.Interval when named is null =>
                throw Unsuitable(column, "a number without a unit. Set timestamp.fields.list and timestamp.precision.mode"),
            SqlKind.Date => SqlTime.FormatDate(micros),
            SqlKind.Time or SqlKind.Interval => SqlTime.FormatTime(Math.Max(micros, -long.MaxValue)),
            // Debezium's timestamps count from 1970 in the source column's local time, so they are not shifted.
            SqlKind.Timestamp or SqlKind.ZonedTimestamp => EncodeTimestamp(micros, isUtc: named is null, column),
            _ => number,
        };
    }

    private object EncodeInstant(JdbcField field, ConnectInstant instant, SqlColumn column)
    {
        var micros = SqlTime.Multiply(instant.Milliseconds, 1000);
        return column.IsNumber ? instant.Milliseconds : (NamedKind(field.Schema) ?? column.Kind) switch
        {
            SqlKind.Date => SqlTime.FormatDate(options.DateZone == "UTC" ? micros : SqlTime.ToLocal(micros, database.Zone)),
            SqlKind.Time => SqlTime.FormatTime(micros),
            _ => EncodeTimestamp(micros, isUtc: true, column),
        };
    }

    private string EncodeTimestamp(long micros, bool isUtc, SqlColumn column) => column.Kind == SqlKind.ZonedTimestamp
        ? SqlTime.FormatTimestamp(isUtc ? micros : SqlTime.ToUtc(micros, database.Zone), withUtcOffset: database is PostgresSqlDatabase)
        : SqlTime.FormatTimestamp(isUtc ? SqlTime.ToLocal(micros, database.Zone) : micros);

    private double EncodeFloat(double number, SqlColumn column) =>
        double.IsFinite(number) || database is PostgresSqlDatabase ? number : throw Unsuitable(column, "NaN or infinity");

    /// <summary>SQLite keeps a fraction in any column. Elsewhere, <see cref="ColumnFit"/> has decided that none is lost.</summary>
    private string EncodeDecimal(ConnectDecimal number, SqlColumn column) => database is SqliteDatabase
        ? column.IsNumber ? CanonicalText.OfNumber(number) : number.ToPlainString()
        : (column.IsInteger || column.Kind == SqlKind.Boolean ? number.Rescale(0) : number).ToPlainString();

    /// <summary>Debezium's bits are little-endian, and can omit leading zeros.</summary>
    private object EncodeBits(byte[] bits, ConnectSchema schema)
    {
        const int MaxDeclaredBits = 1 << 20;
        if (database is not PostgresSqlDatabase)
        {
            return Enumerable.Reverse(bits).ToArray();
        }

        var digits = string.Concat(Enumerable.Reverse(bits).Select(static octet => $"{octet:B8}")).TrimStart('0');
        return int.TryParse(schema.GetParameter("length"), CultureInfo.InvariantCulture, out var length)
            && length is > 0 and <= MaxDeclaredBits
            ? digits.PadLeft(length, '0')
            : digits;
    }

    private string EncodeArray(JdbcField field, IReadOnlyList<object?> items, SqlColumn column) =>
        "{" + string.Join(
            column.CastType == "box[]" ? ';' : ',',
            items.Select(item => EncodeElement(new(field.Name, field.Schema?.ValueSchema, item), column))) + "}";

    private string EncodeElement(JdbcField element, SqlColumn column) => PostgresSqlDatabase.Encode(Encode(element, column)) switch
    {
        null => "NULL",
        var nested when element.Value is IReadOnlyList<object?> => nested,
        var text => PostgresLiterals.Quote(text),
    };

    private string EncodeJson(JdbcField field) => Encoding.UTF8.GetString(json.Payload(new(field.Schema, field.Value)));
}
