using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>The date and time functions. The default zone is always UTC, so that every node computes the same result.</summary>
internal static class SqlTimeFunctions
{
    private const string Category = "Time";

    public static void Register(SqlFunctionRegistry registry)
    {
        registry.Scalar("UNIX_TIMESTAMP", Category, "Returns the milliseconds since 1970, now or at a timestamp.").Volatile()
            .Bind("", "BIGINT", call => _ => call.Limits.Time.GetUtcNow().ToUnixTimeMilliseconds())
            .Add("TIMESTAMP value", "BIGINT", a => SqlTimes.ToMillis((DateTime)a[0]!));
        registry.Scalar("UNIX_DATE", Category, "Returns the days since 1970, today in UTC or at a date.").Volatile()
            .Bind("", "INT", call => _ => SqlTimes.ToDays(DateOnly.FromDateTime(call.Limits.Time.GetUtcNow().UtcDateTime)))
            .Add("DATE value", "INT", a => SqlTimes.ToDays((DateOnly)a[0]!));
        registry.Scalar("FROM_UNIXTIME", Category, "Converts milliseconds since 1970 to a timestamp.")
            .Add("BIGINT milliseconds", "TIMESTAMP", a => SqlTimes.TimestampFromMillis((long)a[0]!));
        registry.Scalar("FROM_DAYS", Category, "Converts days since 1970 to a date.")
            .Add("INT days", "DATE", a => SqlTimes.DateFromDays((int)a[0]!));
        registry.Scalar("CONVERT_TZ", Category, "Converts a local time in one zone to the local time in another.")
            .Bind("TIMESTAMP value, STRING from, STRING to", "TIMESTAMP", ConvertZone);
        RegisterArithmetic(registry, "ADD", 1, "Adds a number of time units to");
        RegisterArithmetic(registry, "SUB", -1, "Subtracts a number of time units from");
        RegisterText(registry, "FORMAT_TIMESTAMP", "PARSE_TIMESTAMP", "TIMESTAMP", "a timestamp");
        RegisterText(registry, "FORMAT_DATE", "PARSE_DATE", "DATE", "a date");
        RegisterText(registry, "FORMAT_TIME", "PARSE_TIME", "TIME", "a time");
        RegisterText(registry, "TIMESTAMPTOSTRING", "STRINGTOTIMESTAMP", "BIGINT", "milliseconds since 1970");
        RegisterText(registry, "DATETOSTRING", "STRINGTODATE", "INT", "days since 1970");
    }

    private static void RegisterArithmetic(SqlFunctionRegistry registry, string suffix, int sign, string action)
    {
        foreach (var type in new[] { "DATE", "TIME", "TIMESTAMP" })
        {
            registry.Scalar(type + suffix, Category, $"{action} a {type}.{(type == "TIME" ? " The result wraps at midnight." : "")}")
                .Add($"UNIT unit, BIGINT count, {type} value", type, a =>
                {
                    var shiftMs = checked(sign * (long)a[1]! * (long)((TimeSpan)a[0]!).TotalMilliseconds);
                    shiftMs = a[2] is TimeOnly ? shiftMs % TimeSpan.MillisecondsPerDay : shiftMs;
                    return FromTimestamp(SqlTimes.TimestampFromMillis(checked(SqlTimes.ToMillis(ToTimestamp(a[2])) + shiftMs)), type);
                });
        }
    }

    private static void RegisterText(SqlFunctionRegistry registry, string formatName, string parseName, string type, string noun)
    {
        var hasZone = type is "TIMESTAMP" or "BIGINT";
        var details = $"with a Java date pattern.{(hasZone ? " The default zone is UTC." : "")}";
        var format = registry.Scalar(formatName, Category, $"Formats {noun} {details}");
        var parse = registry.Scalar(parseName, Category, $"Converts text to {noun} {details}");
        foreach (var options in hasZone ? ["STRING pattern", "STRING pattern, STRING zone"] : new[] { "STRING pattern" })
        {
            format.Bind($"{type} value, {options}", "STRING",
                call => WithPattern(call, (pattern, value, zone) => Restrict(pattern, type).Format(ToTimestamp(value), zone)));
            parse.Bind($"STRING text, {options}", type, call => WithPattern(call, (pattern, text, zone) =>
                FromTimestamp(Restrict(pattern, type).Parse((string)text, zone, ignoresRest: type == "DATE" && !call.IsLegacy), type)));
        }
    }

    private static SqlDatePattern Restrict(SqlDatePattern pattern, string type) => type switch
    {
        "DATE" => pattern.Without(SqlDateField.TimeLetters + SqlDateField.ZoneLetters, type),
        "TIME" => pattern.Without(SqlDateField.DateLetters + SqlDateField.ZoneLetters, type),
        _ => pattern,
    };

    private static SqlFunctionBody WithPattern(SqlCallSite call, Func<SqlDatePattern, object, TimeZoneInfo, object> apply)
    {
        var pattern = new SqlPreparedArgument<SqlDatePattern>(call, 1, text => new(text));
        var zone = call.Types.Length > 2 ? new SqlPreparedArgument<TimeZoneInfo>(call, 2, SqlTimeZones.Find) : null;
        return a => apply(pattern.From(a), a[0]!, zone?.From(a) ?? TimeZoneInfo.Utc);
    }

    private static SqlFunctionBody ConvertZone(SqlCallSite call)
    {
        SqlPreparedArgument<TimeZoneInfo> source = new(call, 1, SqlTimeZones.Find), target = new(call, 2, SqlTimeZones.Find);
        return a =>
        {
            var utc = SqlTimeZones.ToUtc((DateTime)a[0]!, source.From(a));
            return utc + SqlTimeZones.OffsetAt(target.From(a), utc);
        };
    }

    private static DateTime ToTimestamp(object? value) => value switch
    {
        DateOnly date => date.ToDateTime(default, DateTimeKind.Utc),
        TimeOnly time => DateTime.UnixEpoch + time.ToTimeSpan(),
        int days => ToTimestamp(SqlTimes.DateFromDays(days)),
        long milliseconds => SqlTimes.TimestampFromMillis(milliseconds),
        _ => (DateTime)value!,
    };

    private static object FromTimestamp(DateTime timestamp, string type) => type switch
    {
        "DATE" => DateOnly.FromDateTime(timestamp),
        "TIME" => TimeOnly.FromDateTime(timestamp),
        "INT" => SqlTimes.ToDays(DateOnly.FromDateTime(timestamp)),
        "BIGINT" => SqlTimes.ToMillis(timestamp),
        _ => timestamp,
    };
}
