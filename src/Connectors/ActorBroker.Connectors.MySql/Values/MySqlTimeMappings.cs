using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using static ActorBroker.Connect.Data.Debezium.EpochMicros;
using static ActorBroker.Connectors.MySql.Values.MySqlMapping;
using static ActorBroker.Connectors.MySql.Values.MySqlMoment;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Maps dates and times. A TIMESTAMP is always read in UTC, so the server's time zone does not matter.</summary>
internal static class MySqlTimeMappings
{
    public static MySqlMapping Of(MySqlColumn column, TemporalPrecision mode)
    {
        var digits = Math.Min(column.Length ?? 0, 6);
        return column.Type.Kind switch
        {
            MySqlTypeKind.Date => Calendar(Date(mode), StoredType.Date, StoredType.Date, 0),
            MySqlTypeKind.DateTime => Calendar(LocalDateTime(mode, digits), StoredType.DateTime, StoredType.OldDateTime, digits),
            MySqlTypeKind.Timestamp => Timestamp(digits),
            MySqlTypeKind.Time => Clock(Time(mode, digits), digits),
            _ => new(
                Named(ConnectSchema.Int32, "time.Year"),
                static text => int.Parse(text, CultureInfo.InvariantCulture) switch
                {
                    0 when text.Length != 2 => 0,
                    < 70 and var year => 2000 + year,
                    < 100 and var year => 1900 + year,
                    var year => year,
                },
                When(StoredType.Year, static stored => stored[0] == 0 ? 0 : 1900 + stored[0])),
        };
    }

    // Before 10.1, MariaDB stored fractions in a format of its own under the old types, without a length in the table map.
    private static bool Fits(StoredColumn column, StoredType type, StoredType oldType, int digits) =>
        (column.Type == type || column.Type == oldType) && column.Length == digits;

    private static MySqlMapping Calendar(Representation form, StoredType type, StoredType oldType, int digits) => new(
        form.Schema,
        text => ParseDateTime(text) is { } micros ? form.Box(micros) : text.ContainsAnyInRange((byte)'1', (byte)'9') ? PartialDate : null,
        column => Fits(column, type, oldType, digits)
            ? stored => ReadDateTime(column.Type, stored) is { } micros ? form.Box(micros) : IsZero(column, stored) ? null : PartialDate
            : null)
    {
        Epoch = form.Box(0),
    };

    // The first bit of a DATETIME is its sign.
    private static bool IsZero(StoredColumn column, ReadOnlySpan<byte> stored) =>
        stored[0] == (column.Type == StoredType.DateTime ? 0x80 : 0) && !stored[1..].ContainsAnyExcept((byte)0);

    private static MySqlMapping Clock(Representation form, int digits) => new(
        form.Schema,
        text => form.Box(ParseTime(text)),
        column => Fits(column, StoredType.Time, StoredType.OldTime, digits) ? stored => form.Box(ReadTime(column.Type, stored)) : null);

    // Debezium pads the fraction in the stream, but not in a snapshot.
    private static MySqlMapping Timestamp(int digits)
    {
        var form = new Representation(Named(ConnectSchema.String, "time.ZonedTimestamp"), micros => Format(micros, digits));
        var padded = Calendar(form, StoredType.Timestamp, StoredType.OldTimestamp, digits);
        return padded with
        {
            FromText = static text => ParseDateTime(text) is { } micros ? Format(micros, null) : null,
            FromDefault = padded.FromText,
        };
    }

    private static Representation Date(TemporalPrecision mode) => mode switch
    {
        TemporalPrecision.Connect => new(ConnectSchema.Date, static micros => ConnectInstant.FromDays((int)FloorDivide(micros, Day))),
        TemporalPrecision.Isostring => new(Named(ConnectSchema.String, "time.IsoDate"), static micros => Format(micros, 0)[..10] + "Z"),
        _ => new(Named(ConnectSchema.Int32, "time.Date"), static micros => (int)FloorDivide(micros, Day)),
    };

    private static Representation LocalDateTime(TemporalPrecision mode, int digits) => mode switch
    {
        TemporalPrecision.Connect => new(ConnectSchema.Timestamp, static micros => new ConnectInstant(FloorDivide(micros, 1000))),
        TemporalPrecision.Isostring => new(Named(ConnectSchema.String, "time.IsoTimestamp"), static micros => Format(micros, null)),
        TemporalPrecision.Nanoseconds => new(Named(ConnectSchema.Int64, "time.NanoTimestamp"), static micros => checked(micros * 1000)),
        _ when digits > 3 || mode == TemporalPrecision.Microseconds =>
            new(Named(ConnectSchema.Int64, "time.MicroTimestamp"), static micros => micros),
        _ => new(Named(ConnectSchema.Int64, "time.Timestamp"), static micros => FloorDivide(micros, 1000)),
    };

    private static Representation Time(TemporalPrecision mode, int digits) => mode switch
    {
        TemporalPrecision.Connect => new(ConnectSchema.Time, static micros => new ConnectInstant(WithinDay(micros) / 1000)),
        TemporalPrecision.Isostring =>
            new(Named(ConnectSchema.String, "time.IsoTime"), static micros => Format(WithinDay(micros), null)[11..]),
        TemporalPrecision.Nanoseconds => new(Named(ConnectSchema.Int64, "time.NanoTime"), static micros => micros * 1000),
        TemporalPrecision.Adaptive when digits <= 3 =>
            new(Named(ConnectSchema.Int32, "time.Time"), static micros => checked((int)(micros / 1000))),
        _ => new(Named(ConnectSchema.Int64, "time.MicroTime"), static micros => micros),
    };

    private static long WithinDay(long micros) => micros is >= 0 and < Day
        ? micros
        : throw new ConnectDataException("The TIME is not a time of day. Set time.precision.mode=adaptive_time_microseconds.");

    private readonly record struct Representation(ConnectSchema Schema, Func<long, object> Box);
}
