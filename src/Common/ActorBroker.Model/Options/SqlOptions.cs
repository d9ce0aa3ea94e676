namespace ActorBroker.Model.Options;

/// <summary>SQL over topics, served under /sql on the console's port. See docs/operations/sql.md.</summary>
internal sealed record SqlOptions
{
    /// <summary>Whether SQL is enabled. It runs nothing until the first statement.</summary>
    [NodeSetting("enabled")]
    public bool Enabled { get; init; } = true;

    /// <summary>A dedicated host:port that serves the same routes without the /sql prefix. ksqlDB uses port 8088.</summary>
    [NodeSetting("listener")]
    public HostPort? Listener { get; init; }

    /// <summary>
    /// Part of the names of the command topic, the processing log, and the queries' groups and internal topics. It must be the same on all
    /// nodes. The default differs from ksqlDB's, so that both can use one cluster.
    /// </summary>
    [NodeSetting("service-id")]
    public string ServiceId { get; init; } = "actorbroker_";

    /// <summary>The replication factor of the command topic and the processing log. A smaller cluster uses all its brokers.</summary>
    [NodeSetting("replication-factor", Min = 1, Max = 100)]
    public short ReplicationFactor { get; init; } = 3;

    /// <summary>Whether new persistent queries are exactly-once unless they set processing.guarantee.</summary>
    [NodeSetting("exactly-once")]
    public bool ExactlyOnce { get; init; }

    /// <summary>How long a statement waits for the command topic, and a pull query for its table.</summary>
    [NodeSetting("request-timeout", Min = 1000, Max = 3_600_000)]
    public int RequestTimeoutMs { get; init; } = 30_000;

    /// <summary>The delay before a failed persistent query restarts. It doubles with each consecutive failure.</summary>
    [NodeSetting("restart-backoff", Min = 1)]
    public int RestartBackoffMs { get; init; } = 1000;

    /// <summary>The longest delay before a restart.</summary>
    [NodeSetting("restart-backoff-max", Min = 1)]
    public int RestartBackoffMaxMs { get; init; } = 60_000;

    /// <summary>The maximum number of persistent queries in the cluster.</summary>
    [NodeSetting("max-persistent-queries", Max = 10_000)]
    public int MaxPersistentQueries { get; init; } = 100;

    /// <summary>The maximum number of concurrent push queries and PRINT statements on a node.</summary>
    [NodeSetting("max-push-queries", Max = 10_000)]
    public int MaxPushQueries { get; init; } = 32;

    /// <summary>The maximum number of concurrent ad-hoc queries, one-off inserts and pull queries over streams on a node.</summary>
    [NodeSetting("max-scans", Max = 10_000)]
    public int MaxScans { get; init; } = 8;

    /// <summary>The maximum number of concurrent pull queries over tables on a node.</summary>
    [NodeSetting("max-pull-queries", Max = 100_000)]
    public int MaxPullQueries { get; init; } = 256;

    /// <summary>The maximum total number of streams, tables and types.</summary>
    [NodeSetting("max-catalog-entries", Max = 1_000_000)]
    public int MaxCatalogEntries { get; init; } = 5000;

    /// <summary>The maximum number of workers that share one persistent query.</summary>
    [NodeSetting("max-workers-per-query", Min = 1, Max = 1000)]
    public int MaxWorkersPerQuery { get; init; } = 8;

    /// <summary>The memory that one query may use on one node for state, groups and sorting.</summary>
    [NodeSetting("max-query-memory", Min = 1024)]
    public long MaxQueryMemoryBytes { get; init; } = 256 << 20;

    /// <summary>
    /// The memory for the state of all persistent queries on a node. With RocksDB, it limits the caches. With state-in-memory, a growing
    /// query fails above it if it has more than an equal share.
    /// </summary>
    [NodeSetting("state-budget", Min = 1024)]
    public long StateBudgetBytes { get; init; } = 1 << 30;

    /// <summary>The directory for the RocksDB stores of persistent queries; by default, sql-state in the first data directory.</summary>
    [NodeSetting("state-dir")]
    public string? StateDir { get; init; }

    /// <summary>Whether persistent queries hold their state in memory instead of RocksDB, as they do if RocksDB is unavailable.</summary>
    [NodeSetting("state-in-memory")]
    public bool StateInMemory { get; init; }

    /// <summary>Directories with user-defined functions that are written in C#.</summary>
    [NodeSetting("plugin-path")]
    public IReadOnlyList<string> PluginPath { get; init; } = [];

    /// <summary>The memory for all push, pull and ad-hoc queries on a node, with the same rule as state-budget.</summary>
    [NodeSetting("transient-budget", Min = 1024)]
    public long TransientBudgetBytes { get; init; } = 512 << 20;

    /// <summary>The maximum number of rows that a pull query or an ad-hoc query returns.</summary>
    [NodeSetting("max-result-rows", Min = 1)]
    public int MaxResultRows { get; init; } = 1_000_000;

    /// <summary>Whether queries that the built-in engine cannot answer run on DuckDB, in a child process.</summary>
    [NodeSetting("duckdb")]
    public bool UsesDuckDb { get; init; } = true;

    /// <summary>How long a query may run on DuckDB, including the time that its client takes to read the result.</summary>
    [NodeSetting("max-query-time", Min = 100)]
    public int MaxQueryTimeMs { get; init; } = 600_000;

    /// <summary>The disk space that one query on DuckDB may use for state that does not fit max-query-memory.</summary>
    [NodeSetting("max-spill-size")]
    public long MaxSpillBytes { get; init; } = 8L << 30;

    /// <summary>The directory for that state. The default is the system's temporary directory.</summary>
    [NodeSetting("spill-directory")]
    public string SpillDirectory { get; init; } = "";

    /// <summary>The maximum size of a string, byte array or collection that an expression builds.</summary>
    [NodeSetting("max-value-size", Min = 1024, Max = 256 << 20)]
    public int MaxValueBytes { get; init; } = 8 << 20;

    /// <summary>The maximum size of a statement, after its variables are substituted.</summary>
    [NodeSetting("max-statement-size", Min = 1024, Max = 4 << 20)]
    public int MaxStatementBytes { get; init; } = 256 << 10;

    /// <summary>The maximum depth of an expression or type, and the maximum number of joins in a query.</summary>
    [NodeSetting("max-nesting-depth", Min = 8, Max = 200)]
    public int MaxNestingDepth { get; init; } = 100;

    /// <summary>The time that a regular expression may spend on one value.</summary>
    [NodeSetting("regex-timeout", Min = 1, Max = 60_000)]
    public int RegexTimeoutMs { get; init; } = 1000;

    /// <summary>
    /// The number of failed records per second that a node writes to the processing log; the rest are only counted. With 0, there is no
    /// log.
    /// </summary>
    [NodeSetting("processing-log-rate", Max = 100_000)]
    public int ProcessingLogRate { get; init; } = 100;

    /// <summary>
    /// Whether the REST API responds as 0.4.0 did, instead of as ksqlDB does: every header of /query marks the key columns, and
    /// /inserts-stream returns lines even if the request accepts application/json.
    /// </summary>
    [NodeSetting("legacy-responses")]
    public bool UsesLegacyResponses { get; init; }

    /// <summary>
    /// Whether a query on a topic has the fields of Connect's JSON envelope or of CSV lines as columns. With false, the columns are
    /// SCHEMA and PAYLOAD, or ROWVAL, as in 0.4.0.
    /// </summary>
    [NodeSetting("unpack-records")]
    public bool UnpacksRecords { get; init; } = true;

    /// <summary>
    /// Whether the built-in engine applies the SQL standard's rules for NULL, overflows and times to a query on a topic. With false,
    /// it applies ksqlDB's, as in 0.4.0.
    /// </summary>
    [NodeSetting("standard-rules")]
    public bool UsesStandardRules { get; init; } = true;

    /// <summary>Gets the size of the records that a query may fetch ahead, which a small node lowers.</summary>
    public long ReadAheadBytes { get; init; } = 64 << 20;

    public string CommandTopic => $"_confluent-ksql-{ServiceId}_command_topic";

    public string ProcessingLogTopic => $"{ServiceId}ksql_processing_log";
}
