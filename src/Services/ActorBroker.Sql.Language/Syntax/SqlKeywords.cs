namespace ActorBroker.Sql.Language.Syntax;

/// <summary>The keywords of the dialect. Most of them can also be used as names.</summary>
internal static class SqlKeywords
{
    /// <summary>Gets the words that need backticks to be used as names.</summary>
    public static IReadOnlySet<string> Reserved { get; } = Words("""
        AND AS BETWEEN CASE CAST DISTINCT ELSE END FALSE FROM GROUP HAVING IN IS JOIN LIKE LIMIT NOT NULL ON OR SELECT THEN TRUE WHEN
        WHERE WITH
        """);

    /// <summary>Gets the words that start a clause or a statement, and therefore are an alias only after AS.</summary>
    public static IReadOnlySet<string> Clauses { get; } = Words("""
        CREATE CROSS DROP EMIT FROM FULL GROUP HAVING INNER INSERT JOIN LEFT LIMIT ORDER OUTER OVER PARTITION RIGHT UNION WHERE WINDOW
        WITHIN
        """);

    /// <summary>Gets all keywords and type names, for completion and highlighting.</summary>
    public static IReadOnlySet<string> All { get; } = Words("""
        ADD ADVANCE ALL ALTER ARRAY ASC ASSERT BEGINNING BIGINT BOOLEAN BY BYTES CHANGES COLUMN CONNECTOR CONNECTORS CREATE DATE DAYS
        DECIMAL DEFINE DELETE DESC DESCRIBE DOUBLE DROP EMIT ESCAPE EXISTS EXPLAIN EXTENDED FINAL FIRST FULL FUNCTION FUNCTIONS GRACE
        HEADER HEADERS HOPPING HOURS IF INNER INSERT INT INTEGER INTERVAL INTO KEY LAST LEFT LIST MAP MILLISECONDS MINUTES NULLS ORDER
        OUTER PARTITION PAUSE PERIOD PLUGINS PRIMARY PRINT PROPERTIES QUERIES REPLACE RESUME RETENTION RIGHT SAMPLE SCHEMA SECONDS
        SESSION SET SHOW SINK SIZE SOURCE STREAM STREAMS STRING STRUCT SUBJECT SYSTEM TABLE TABLES TERMINATE TIME TIMEOUT TIMESTAMP
        TOPIC TOPICS TUMBLING TYPE TYPES UNDEFINE UNSET VALUES VARCHAR VARIABLES WINDOW WITHIN
        """).Union(Reserved).ToHashSet();

    /// <summary>Gets the units of a duration, longest first.</summary>
    public static IReadOnlyList<(string Name, long Milliseconds)> TimeUnits { get; } =
        [("DAYS", 86_400_000), ("HOURS", 3_600_000), ("MINUTES", 60_000), ("SECONDS", 1000), ("MILLISECONDS", 1)];

    /// <summary>Returns the milliseconds in a unit, which may be singular or plural, or null if the word is not a unit.</summary>
    public static long? MillisecondsIn(string word)
    {
        foreach (var (name, milliseconds) in TimeUnits)
        {
            if (word.Length >= name.Length - 1 && name.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            {
                return milliseconds;
            }
        }

        return null;
    }

    /// <summary>Returns whether the first argument of a function is a time unit instead of an expression.</summary>
    public static bool TakesTimeUnit(string function) =>
        function is "DATEADD" or "DATESUB" or "TIMEADD" or "TIMESUB" or "TIMESTAMPADD" or "TIMESTAMPSUB";

    private static HashSet<string> Words(string text) => [.. text.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];
}
