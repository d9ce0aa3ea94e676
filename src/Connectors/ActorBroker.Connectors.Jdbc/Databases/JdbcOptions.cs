using System.Collections.ObjectModel;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>The settings that the source and the sink share.</summary>
[FixedSetting("date.calendar.system", "PROLEPTIC_GREGORIAN", Advice = "Remove it. It affects only dates before 1582.")]
[FixedSetting("jdbc.credentials.provider.class", "io.confluent.connect.jdbc.util.DefaultJdbcCredentialsProvider",
    Advice = "Use a config provider in connection.password.")]
[IgnoredSettings("The user is in connection.user.", "connection.username")]
[IgnoredSettings(IgnoreReasons.Jvm, "connection.driver*")]
internal abstract class JdbcOptions
{
    [Setting(JdbcUrl.Setting, "The database, such as jdbc:postgresql://host/db, jdbc:mysql://host/db or jdbc:sqlite:/path.",
        Group = "Connection")]
    public required string Url { get; init; }

    [Setting("connection.user", "The database user.", Group = "Connection", Importance = SettingImportance.High)]
    public string? User { get; init; }

    [Setting("connection.password", "The user's password.", Secret = true, Group = "Connection", Importance = SettingImportance.High)]
    public string? Password { get; init; }

    [Setting("connection.sslpassword", "The password of the PostgreSQL client key.", Secret = true, Group = "Connection")]
    public string? KeyPassword { get; init; }

    [Setting("connection.attempts", "How many times to try to connect.", Min = 1, Group = "Connection")]
    public int ConnectionAttempts { get; init; } = 3;

    [Setting("connection.backoff.ms", "The delay between connection attempts.", Min = 0, Group = "Connection")]
    public TimeSpan ConnectionBackoff { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("connection.", "Driver parameters, as an alternative to putting them in the URL.", Group = "Connection")]
    public IReadOnlyDictionary<string, string> DriverParameters { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("dialect.name", "If set, it must match the URL.", Group = "Connection", Importance = SettingImportance.Low,
        OneOf = ["", "PostgreSqlDatabaseDialect", "MySqlDatabaseDialect", "SqliteDatabaseDialect"])]
    [ToleratedValues("The URL selects the dialect.", "GenericDatabaseDialect")]
    public string Dialect { get; init; } = "";

    [Setting("db.timezone", "The time zone of timestamp columns that do not have one.")]
    public string TimeZone { get; init; } = "UTC";

    [Setting("quote.sql.identifiers", "With never, names are case-folded like unquoted names.", OneOf = ["always", "never"])]
    public string QuoteIdentifiers { get; init; } = "always";

    [Setting("table.types", "The kinds of table to use. TABLE includes partitioned tables in a sink.",
        OneOf = ["TABLE", "PARTITIONED TABLE", "VIEW", "MATERIALIZED VIEW", "FOREIGN TABLE"])]
    public IReadOnlyList<string> TableTypes { get; init; } = ["TABLE"];
}
