using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

internal enum JdbcNumericMapping
{
    None,
    PrecisionOnly,
    BestFit,
    BestFitEagerDouble,
}

internal enum JdbcTimestampGranularity
{
    ConnectLogical,
    MicrosLong,
    MicrosString,
    MicrosIsoDatetimeString,
    NanosLong,
    NanosString,
    NanosIsoDatetimeString,
}

[IgnoredSettings("Use batch.max.rows: a task buffers one batch.", "max.buffer.size")]
[IgnoredSettings("Rows are sent as soon as a query ends.", "poll.linger.ms")]
internal sealed class JdbcSourceOptions : JdbcOptions
{
    [Setting("mode", "How new rows are found.", OneOf = ["bulk", "incrementing", "timestamp", "timestamp+incrementing"])]
    public required string Mode { get; init; }

    [Setting("topic.prefix", "The topic is this prefix and the table's name, or only the prefix for a query.",
        Importance = SettingImportance.High)]
    public string TopicPrefix { get; init; } = "";

    [Setting("table.whitelist", "The names of the tables to read.", Group = "Tables", Importance = SettingImportance.High)]
    public IReadOnlyList<string> IncludedNames { get; init; } = [];

    [Setting("table.blacklist", "The names of the tables to leave out.", Group = "Tables")]
    public IReadOnlyList<string> ExcludedNames { get; init; } = [];

    [Setting("table.include.list", "Regular expressions for the qualified names of the tables to read.", Group = "Tables")]
    public IReadOnlyList<string> IncludedPatterns { get; init; } = [];

    [Setting("table.exclude.list", "Regular expressions for the qualified names of the tables to leave out.", Group = "Tables")]
    public IReadOnlyList<string> ExcludedPatterns { get; init; } = [];

    [Setting("schema.pattern", "A LIKE pattern for the schemas to read.", Group = "Tables")]
    public string SchemaPattern { get; init; } = "";

    [Setting("catalog.pattern", "A LIKE pattern for the databases to read. The default is the one in the URL.", Group = "Tables")]
    public string CatalogPattern { get; init; } = "";

    [Setting("table.poll.interval.ms", "How often to look for new and dropped tables.", Min = 1, Group = "Tables")]
    public TimeSpan TablePollInterval { get; init; } = TimeSpan.FromMinutes(1);

    [Setting("table.monitoring.startup.polling.limit.ms", "How long validation waits for the database.", Min = 1, Group = "Tables",
        Importance = SettingImportance.Low)]
    public TimeSpan ValidationTimeout { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("query", "A SELECT statement to read instead of tables.", Group = "Query")]
    public string PlainQuery { get; init; } = "";

    [Setting("query.masked", "Like query, but hidden in responses and logs.", Secret = true, Group = "Query")]
    public string MaskedQuery { get; init; } = "";

    [Setting("query.suffix", "Text to append to each query, such as LIMIT 10000.", Group = "Query")]
    public string QuerySuffix { get; init; } = "";

    [Setting("query.retry.attempts", "How many times to retry a query after a transient error, or -1 for no limit.", Min = -1,
        Group = "Query")]
    public int QueryRetries { get; init; } = -1;

    [Setting("transaction.isolation.mode", "The isolation level of queries.", Group = "Query",
        OneOf = ["DEFAULT", "READ_UNCOMMITTED", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"])]
    public string Isolation { get; init; } = "DEFAULT";

    [Setting("incrementing.column.name", "A unique, increasing integer column. The default is the auto-increment column.")]
    public string IncrementingColumn { get; init; } = "";

    [Setting("incrementing.column.mapping", "The incrementing column of each table, as regex:column.")]
    public IReadOnlyList<string> IncrementingMapping { get; init; } = [];

    [Setting("timestamp.column.name", "The columns with a row's modification time. The first that is not null is used.")]
    public IReadOnlyList<string> TimestampColumns { get; init; } = [];

    [Setting("timestamp.columns.mapping", "The timestamp columns of each table, as regex:[first|second].")]
    public IReadOnlyList<string> TimestampMapping { get; init; } = [];

    [Setting("timestamp.initial", "Where to start, in milliseconds since 1970, or -1 for now. The default is all rows.")]
    public long? InitialTimestamp { get; init; }

    [Setting("timestamp.delay.interval.ms", "How long to wait for transactions that commit late.")]
    public long DelayMs { get; init; }

    [Setting("wait.for.open.transactions", "Whether to hold back rows that are newer than an open transaction.")]
    public bool WaitsForTransactions { get; init; } = true;

    [Setting("validate.non.null", "Whether to fail if a table's incrementing or timestamp columns allow NULL.")]
    public bool ValidatesNonNull { get; init; } = true;

    [Setting("poll.interval.ms", "The delay between polls.", Min = 0)]
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(5);

    [Setting("batch.max.rows", "The maximum number of rows in a batch.", Min = 1)]
    public int MaxBatchRows { get; init; } = 1000;

    [Setting("numeric.mapping", "Whether NUMERIC and DECIMAL columns become integers and floats.", Group = "Types")]
    public JdbcNumericMapping? NumericMapping { get; init; }

    [Setting("numeric.precision.mapping", "The older form of numeric.mapping=precision_only.", Group = "Types",
        Importance = SettingImportance.Low)]
    public bool MapsByPrecision { get; init; }

    [Setting("timestamp.granularity", "How timestamps are represented.", Group = "Types")]
    public JdbcTimestampGranularity Granularity { get; init; }

    public string Query => (PlainQuery + MaskedQuery).TrimEnd(';');

    public bool UsesTimestamp => Mode is "timestamp" or "timestamp+incrementing";

    public bool UsesIncrementing => Mode is "incrementing" or "timestamp+incrementing";
}
