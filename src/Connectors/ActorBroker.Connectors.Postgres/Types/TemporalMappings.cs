using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Types;

/// <summary>Maps dates, times and intervals.</summary>
internal static class TemporalMappings
{
    private const string Epoch = "1970-01-01";
    private const string Midnight = "00:00:00";
    private const double DaysPerMonth = 365.25 / 12;

    public static PgMapping Date(TemporalPrecision mode) => mode switch
    {
        TemporalPrecision.Connect => new(ConnectSchema.Date, static text => ConnectInstant.FromDays(ParseDays(text)), Epoch),
        TemporalPrecision.Isostring => new(Text("IsoDate"), static text => PgMoment.FormatDate(ParseDays(text)) + "Z", Epoch),
        _ => new(Int32("Date"), static text => ParseDays(text), Epoch),
    };

    public static PgMapping Time(TemporalPrecision mode, int digits) => mode switch
    {
        TemporalPrecision.Connect => new(ConnectSchema.Time, static text => new ConnectInstant(PgMoment.ParseTime(text) / 1000), Midnight),
        TemporalPrecision.Isostring =>
            new(Text("IsoTime"), static text => PgMoment.FormatTime(PgMoment.ParseTime(text) % TimeSpan.MicrosecondsPerDay), Midnight),
        TemporalPrecision.Nanoseconds => new(Int64("NanoTime"), static text => PgMoment.ParseTime(text) * 1000, Midnight),
        TemporalPrecision.Adaptive when digits <= 3 => new(Int32("Time"), static text => (int)(PgMoment.ParseTime(text) / 1000), Midnight),
        _ => new(Int64("MicroTime"), static text => PgMoment.ParseTime(text), Midnight),
    };

    public static PgMapping Timestamp(TemporalPrecision mode, int digits) => mode switch
    {
        TemporalPrecision.Connect =>
            new(ConnectSchema.Timestamp, static text => new ConnectInstant(PgMoment.Parse(text).Milliseconds), Epoch),
        TemporalPrecision.Isostring => new(Text("IsoTimestamp"), static text => PgMoment.Parse(text).Format(), Epoch),
        TemporalPrecision.Nanoseconds => new(Int64("NanoTimestamp"), static text => PgMoment.Parse(text).ToEpoch(1000), Epoch),
        TemporalPrecision.Adaptive or TemporalPrecision.AdaptiveTimeMicroseconds when digits <= 3 =>
            new(Int64("Timestamp"), static text => PgMoment.Parse(text).Milliseconds, Epoch),
        _ => new(Int64("MicroTimestamp"), static text => PgMoment.Parse(text).ToEpoch(1), Epoch),
    };

    public static PgMapping ZonedTimestamp(int digits) =>
        new(Text("ZonedTimestamp"), text => text.EndsWith("infinity") ? text.ToString() : PgMoment.Parse(text).Format(digits), Epoch)
        {
            Fallback = default(PgMoment).Format(),
        };

    public static PgMapping ZonedTime() =>
        new(Text("ZonedTime"), static text => PgMoment.FormatTime(PgMoment.ParseTime(text)), Midnight) { HasDefaults = false };

    public static PgMapping Interval(bool asText) => asText
        ? new(Text("Interval"), FormatInterval, "PT0S")
        : new(Int64("MicroDuration"), static text => ApproximateMicros(text), "PT0S");

    // The infinities are the numbers that Debezium writes.
    private static int ParseDays(ReadOnlySpan<char> text) => text switch
    {
        "infinity" => 2_146_033_979,
        "-infinity" => -2_147_472_691,
        _ => (int)PgMoment.Parse(text).Days,
    };

    private static string FormatInterval(ReadOnlySpan<char> text)
    {
        var (years, months, days, hours, minutes, seconds) = ParseInterval(text);
        return string.Create(CultureInfo.InvariantCulture, $"P{years}Y{months}M{days}DT{hours}H{minutes}M{seconds:0.######}S");
    }

    // Floating-point arithmetic can lose a microsecond, but gives the same numbers as Debezium.
    private static long ApproximateMicros(ReadOnlySpan<char> text)
    {
        var (years, months, days, hours, minutes, seconds) = ParseInterval(text);
        days += ((years * 12) + months) * DaysPerMonth;
        minutes += ((days * 24) + hours) * 60;
        return (long)(((minutes * 60) + seconds) * TimeSpan.MicrosecondsPerSecond);
    }

    /// <summary>Splits an ISO 8601 duration into its six signed parts, from years to seconds.</summary>
    private static (double, double, double, double, double, double) ParseInterval(ReadOnlySpan<char> text)
    {
        if (text is not ['P', ..])
        {
            throw new ConnectDataException("The interval is not finite.");
        }

        Span<double> parts = stackalloc double[6];
        var inTime = false;
        for (text = text[1..]; text.IndexOfAnyInRange('A', 'Z') is >= 0 and var unit; text = text[(unit + 1)..])
        {
            inTime |= text[unit] == 'T';
            if (unit > 0)
            {
                parts["YMDHMS".IndexOf(text[unit], inTime ? 3 : 0)] = double.Parse(text[..unit], CultureInfo.InvariantCulture);
            }
        }

        return (parts[0], parts[1], parts[2], parts[3], parts[4], parts[5]);
    }

    private static ConnectSchema Text(string name) => PgMapping.Named(ConnectSchema.String, "time." + name);

    private static ConnectSchema Int32(string name) => PgMapping.Named(ConnectSchema.Int32, "time." + name);

    private static ConnectSchema Int64(string name) => PgMapping.Named(ConnectSchema.Int64, "time." + name);
}
