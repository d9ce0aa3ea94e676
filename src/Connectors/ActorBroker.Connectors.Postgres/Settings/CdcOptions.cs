using System.Collections.ObjectModel;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;

namespace ActorBroker.Connectors.Postgres.Settings;

internal enum PublicationMode
{
    AllTables,
    Filtered,
    NoTables,
    Disabled,
}

internal enum OffsetMismatchStrategy
{
    TrustOffset,
    TrustSlot,
    TrustGreaterLsn,
    NoValidation,
}

/// <summary>The settings of Debezium's PostgreSQL connector.</summary>
[FixedSetting("topic.naming.strategy", "io.debezium.schema.SchemaTopicNamingStrategy", Advice = "Use RegexRouter to rename topics.")]
[FixedSetting("slot.failover", "false",
    Advice = "Create the failover slot with pg_create_logical_replication_slot before the first start.")]
[FixedSetting("flush.lsn.source", "true", Advice = "Set lsn.flush.mode=manual instead.")]
[FixedSetting("sourceinfo.struct.maker", "io.debezium.connector.postgresql.PostgresSourceInfoStructMaker")]
[FixedSetting("transaction.metadata.factory", "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory")]
[FixedSetting("include.schema.comments", "false")]
[FixedSetting("schema.refresh.mode", "columns_diff", "columns_diff_exclude_unchanged_toast")]
[FixedSetting("table.ignore.builtin", "true")]
[FixedSetting("read.only", "true", "false")]
[FixedSetting("snapshot.query.mode", "select_all")]
[FixedSetting("source.struct.version", "v2")]
[FixedSetting("truncate.handling.mode", "skip", Advice = "Set skipped.operations=none instead.")]
[FixedSetting("database.sslfactory", "org.postgresql.ssl.LibPQFactory", "org.postgresql.ssl.NonValidatingFactory")]
[FixedSetting("database.ssl", "false", Advice = "Use database.sslmode.")]
[RejectedSettings("Java classes cannot be loaded. Use a transform.", "converters", "post.processors")]
[RejectedSettings("Use table.include.list to select tables.", "slot.stream.params")]
[RejectedSettings("Use topic.transaction.", "transaction.topic")]
[RejectedSettings("Use column.mask.with.N.chars, column.mask.hash.ALGORITHM.with.salt.SALT or column.truncate.to.N.chars.",
    "column.mask*", "column.truncate*")]
[RejectedSettings("Driver properties are not passed on. Use database.sslmode and database.initial.statements.", "database.ssl*",
    "database.gss*", "database.channelBinding", "database.requireAuth", "database.authenticationPluginClassName", "database.socketFactory",
    "database.options", "driver.*")]
[IgnoredSettings("As in Debezium, the PostgreSQL connector has no schema history.",
    "include.schema.changes", "database.history*", "schema.history.internal*")]
[IgnoredSettings("A connector captures only the database in database.dbname.",
    "database.include.list", "database.exclude.list", "database.whitelist", "database.blacklist")]
[IgnoredSettings("It belongs to the MySQL connector.", "database.server.id", "include.query")]
[IgnoredSettings("errors.tolerance decides whether a bad change fails the task.", "event.processing.failure.handling.mode")]
[IgnoredSettings("A snapshot always reads all tables at one point in time.", "snapshot.isolation.mode")]
[IgnoredSettings("Progress is reported in the log and the metrics only.", "notification.*", "openlineage.*", "custom.metric.tags")]
[IgnoredSettings(IgnoreReasons.Tuning, "snapshot.max.threads*", "snapshot.tables.order.by.row.count", "query.fetch.size", "guardrail.*",
    "xmin.fetch.interval.ms", "topic.cache.size", "lsn.flush.timeout.*", "incremental.snapshot.watermarking.strategy",
    "connection.validation.timeout.ms", "executor.shutdown.timeout.ms", "custom.retriable.exception")]
internal sealed class CdcOptions : CaptureOptions
{
    [Setting("database.hostname", "The host name or IP address of the server.", Group = "Connection")]
    public required string Hostname { get; init; }

    [Setting("database.port", "The port of the server.", Group = "Connection", Min = 1, Max = 65535)]
    public int Port { get; init; } = 5432;

    [Setting("database.user", "A role with the REPLICATION attribute.", Group = "Connection")]
    public required string User { get; init; }

    [Setting("database.password", "The role's password.", Group = "Connection", Secret = true, Importance = SettingImportance.High)]
    public string? Password { get; init; }

    [Setting("database.dbname", "The database to capture.", Group = "Connection")]
    public required string Database { get; init; }

    [Setting("database.sslmode", "Whether TLS is used, and how the server is verified.",
        Group = "Connection", OneOf = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"])]
    public string SslMode { get; init; } = "prefer";

    [Setting("database.sslrootcert", "A PEM file with the trusted certificates.", Group = "Connection")]
    public string? SslRootCertificate { get; init; }

    [Setting("database.sslcert", "A PEM file with the client certificate.", Group = "Connection")]
    public string? SslCertificate { get; init; }

    [Setting("database.sslkey", "A PEM file with the client certificate's key.", Group = "Connection")]
    public string? SslKey { get; init; }

    [Setting("database.sslpassword", "The password of the key.", Group = "Connection", Secret = true)]
    public string? SslPassword { get; init; }

    [Setting("database.tcpKeepAlive", "Whether TCP keepalive is enabled.", Group = "Connection")]
    public bool TcpKeepAlive { get; init; } = true;

    [Setting("database.initial.statements", "SQL to run on each connection except the replication connection.", Group = "Connection")]
    public string? InitialStatements { get; init; }

    [Setting("database.query.timeout.ms", "The timeout of a query, or 0 for none.", Group = "Connection", Min = 0, Max = int.MaxValue)]
    public TimeSpan QueryTimeout { get; init; } = TimeSpan.FromMinutes(10);

    [Setting("errors.max.retries", "The reconnection attempts before the task fails, or -1 for no limit.", Group = "Connection", Min = -1)]
    public int MaxRetries { get; init; } = -1;

    [Setting("retriable.restart.connector.wait.ms", "The longest backoff between reconnection attempts.", Group = "Connection", Min = 1)]
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("plugin.name", "The logical decoding plug-in.", Group = "Replication", OneOf = ["pgoutput"])]
    [ToleratedValues("Changes are always decoded with pgoutput, which needs a publication.",
        "decoderbufs", "wal2json", "wal2json_streaming", "wal2json_rds", "wal2json_rds_streaming")]
    public string PluginName { get; init; } = "pgoutput";

    [Setting("slot.name", "The replication slot. Each connector needs its own.",
        Group = "Replication", Importance = SettingImportance.High)]
    public string SlotName { get; init; } = "debezium";

    [Setting("slot.drop.on.stop", "Drops the slot when the task stops. Changes are lost until it starts again.", Group = "Replication")]
    public bool DropSlotOnStop { get; init; }

    [Setting("slot.max.retries", "How many retry delays the task waits for a slot that is in use.",
        Group = "Replication", Min = 0, Max = 100_000)]
    public int SlotRetries { get; init; } = 6;

    [Setting("slot.retry.delay.ms", "The length of each of those delays.", Group = "Replication", Min = 0)]
    public TimeSpan SlotRetryDelay { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("publication.name", "The publication.", Group = "Replication")]
    public string PublicationName { get; init; } = "dbz_publication";

    [Setting("publication.autocreate.mode", "Which tables a new publication contains.", Group = "Replication")]
    public PublicationMode PublicationMode { get; init; }

    [Setting("publish.via.partition.root", "Whether a new publication reports partitions under their parent's name.",
        Group = "Replication")]
    public bool PublishViaRoot { get; init; }

    [Setting("replica.identity.autoset.values", "Replica identities to set, as pattern:identity pairs.", Group = "Replication")]
    public string? ReplicaIdentities { get; init; }

    [Setting("offset.mismatch.strategy", "With trust_offset, the task fails if the slot has lost changes.", Group = "Replication")]
    public OffsetMismatchStrategy MismatchStrategy { get; init; }

    [Setting("lsn.flush.mode", "With manual, the connector never advances the slot.",
        Group = "Replication", OneOf = ["connector", "connector_and_driver", "manual"])]
    public string FlushMode { get; init; } = "connector";

    [Setting("lsn.flush.delay.ms", "How long the slot retains delivered changes, so that a standby or a restored cluster can read them.",
        Group = "Replication", Min = 0)]
    public TimeSpan FlushDelay { get; init; }

    [Setting("status.update.interval.ms", "The longest time between status updates to the server.", Group = "Replication", Min = 1)]
    public TimeSpan StatusInterval { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("heartbeat.interval.ms", "The time between heartbeats, or 0 for none.", Group = "Replication", Min = 0)]
    public TimeSpan HeartbeatInterval { get; init; }

    [Setting("heartbeat.action.query", "SQL to run with each heartbeat.", Group = "Replication")]
    public string? HeartbeatQuery { get; init; }

    [Setting("max.batch.size", "The most changes in a batch.", Group = "Replication", Min = 1)]
    public int MaxBatchSize { get; init; } = 2048;

    [Setting("max.queue.size", "The most changes that the connector buffers.", Group = "Replication", Min = 1)]
    public int MaxQueueSize { get; init; } = 8192;

    [Setting("max.queue.size.in.bytes", "The most bytes that the connector buffers, or 0 for the worker's limit.",
        Group = "Replication", Min = 0)]
    public long MaxQueueBytes { get; init; }

    [Setting("poll.interval.ms", "The longest time that a batch waits for more changes.", Group = "Replication", Min = 1)]
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    [Setting("topic.prefix", "Starts the topic names and identifies the offsets. Required.",
        Group = "Topics", Importance = SettingImportance.High)]
    public string TopicPrefix { get => field ?? ServerName ?? ""; init; }

    // This is not an alias, because many configurations give the two settings different values.
    [Setting("database.server.name", "The older name of topic.prefix, which takes precedence.",
        Group = "Topics", Importance = SettingImportance.Low)]
    public string? ServerName { get; init; }

    [Setting("topic.delimiter", "Separates the parts of a topic name.", Group = "Topics")]
    public string TopicDelimiter { get; init; } = ".";

    [Setting("topic.heartbeat.prefix", "Starts the name of the heartbeat topic.", Group = "Topics", Aliases = ["heartbeat.topics.prefix"])]
    public string HeartbeatPrefix { get; init; } = "__debezium-heartbeat";

    [Setting("topic.heartbeat.name", "The whole name of the heartbeat topic, instead of its prefix.", Group = "Topics")]
    public string HeartbeatTopic { get; init; } = "";

    [Setting("topic.transaction", "Ends the name of the transaction topic.", Group = "Topics")]
    public string TransactionTopic { get; init; } = "transaction";

    [Setting("schema.include.list", "Patterns of the schemas to capture.",
        Group = "Filters", Aliases = ["schema.whitelist"])]
    public string? IncludedSchemas { get; init; }

    [Setting("schema.exclude.list", "Patterns of the schemas to skip.",
        Group = "Filters", Aliases = ["schema.blacklist"])]
    public string? ExcludedSchemas { get; init; }

    [Setting("table.include.list", "Patterns of the tables (schema.table) to capture.",
        Group = "Filters", Importance = SettingImportance.High, Aliases = ["table.whitelist"])]
    public string? IncludedTables { get; init; }

    [Setting("table.exclude.list", "Patterns of the tables (schema.table) to skip.",
        Group = "Filters", Aliases = ["table.blacklist"])]
    public string? ExcludedTables { get; init; }

    [Setting("column.include.list", "Patterns of the columns (schema.table.column) to capture.",
        Group = "Filters", Aliases = ["column.whitelist"])]
    public string? IncludedColumns { get; init; }

    [Setting("column.exclude.list", "Patterns of the columns (schema.table.column) to skip.",
        Group = "Filters", Aliases = ["column.blacklist"])]
    public string? ExcludedColumns { get; init; }

    [Setting("message.prefix.include.list", "Patterns of the logical decoding messages to capture.", Group = "Filters")]
    public string? IncludedMessages { get; init; }

    [Setting("message.prefix.exclude.list", "Patterns of the logical decoding messages to skip.", Group = "Filters")]
    public string? ExcludedMessages { get; init; }

    [Setting("skipped.operations", "The operations to skip.", Group = "Filters", OneOf = ["c", "u", "d", "t", "none"])]
    public IReadOnlyList<string> SkippedOperations { get; init; } = ["t"];

    [Setting("skip.messages.without.change", "Skips updates that change no captured column. Needs REPLICA IDENTITY FULL.",
        Group = "Filters")]
    public bool SkipUnchanged { get; init; }

    [Setting("snapshot.mode", "When existing rows are read.",
        Group = "Snapshots", OneOf = ["initial", "always", "initial_only", "no_data", "never", "when_needed"])]
    [ToleratedValues("It is an older name of the default, initial.", "exported")]
    public string SnapshotMode { get; init; } = "initial";

    [Setting("snapshot.include.collection.list", "Patterns of the captured tables to read. The default is all.", Group = "Snapshots")]
    public string? SnapshotTables { get; init; }

    [Setting("snapshot.fetch.size", "The rows to fetch in each round trip.", Group = "Snapshots", Min = 1)]
    public int FetchSize { get; init; } = 10240;

    [Setting("snapshot.delay.ms", "The delay before a snapshot.", Group = "Snapshots", Min = 0)]
    public TimeSpan SnapshotDelay { get; init; }

    [Setting("streaming.delay.ms", "The delay after a snapshot.", Group = "Snapshots", Min = 0)]
    public TimeSpan StreamingDelay { get; init; }

    [Setting("snapshot.locking.mode", "With shared, all tables are locked against DDL from the start.",
        Group = "Snapshots", OneOf = ["none", "shared"])]
    [ToleratedValues("That mode belongs to the MySQL connector.", "minimal", "minimal_percona", "extended")]
    public string LockingMode { get; init; } = "none";

    [Setting("snapshot.lock.timeout.ms", "How long a snapshot waits for a table lock.", Group = "Snapshots", Min = 0)]
    public int LockTimeoutMs { get; init; } = 10_000;

    [Setting("snapshot.select.statement.overrides", "The tables that are read with a custom query.", Group = "Snapshots")]
    public IReadOnlyList<string> OverriddenTables { get; init; } = [];

    [Setting("snapshot.select.statement.overrides.", "Followed by schema.table: the custom query.", Group = "Snapshots")]
    public IReadOnlyDictionary<string, string> SelectOverrides { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("signal.data.collection", "The table (schema.table) whose rows request incremental snapshots.", Group = "Snapshots")]
    public string? SignalTable { get; init; }

    [Setting("incremental.snapshot.chunk.size", "The most rows in a chunk of an incremental snapshot.", Group = "Snapshots", Min = 1)]
    public int ChunkSize { get; init; } = 1024;

    [Setting("message.key.columns", "Custom keys, as table:column,column;table:column.", Group = "Records")]
    public string? KeyColumns { get; init; }

    [Setting("tombstones.on.delete", "Whether a tombstone follows each delete.", Group = "Records")]
    public bool Tombstones { get; init; } = true;

    [Setting("provide.transaction.metadata", "Writes BEGIN and END records, and numbers the changes.", Group = "Records")]
    public bool TransactionMetadata { get; init; }

    [Setting("extended.headers.enabled", "Adds the __debezium.context headers.", Group = "Records")]
    public bool ContextHeaders { get; init; } = true;

    [Setting("decimal.handling.mode", "The representation of numeric and money.", Group = "Records")]
    public DecimalHandling Decimals { get; init; }

    [Setting("money.fraction.digits", "The scale of money.", Group = "Records", Min = 0, Max = 20)]
    public int MoneyScale { get; init; } = 2;

    [Setting("time.precision.mode", "The representation of date, time and timestamp.", Group = "Records")]
    public TemporalPrecision Times { get; init; }

    [Setting("interval.handling.mode", "The representation of interval.", Group = "Records", OneOf = ["numeric", "string"])]
    public string Intervals { get; init; } = "numeric";

    [Setting("binary.handling.mode", "The representation of bytea.",
        Group = "Records", OneOf = ["bytes", "base64", "base64-url-safe", "hex"])]
    public string Binaries { get; init; } = "bytes";

    [Setting("hstore.handling.mode", "The representation of hstore.", Group = "Records", OneOf = ["json", "map"])]
    public string Hstores { get; init; } = "json";

    [Setting("include.unknown.datatypes", "Captures columns of other types as the bytes of their text.", Group = "Records")]
    public bool IncludeUnknownTypes { get; init; }

    [Setting("unavailable.value.placeholder", "Replaces unchanged TOAST values. Use hex: for bytes.",
        Group = "Records", Aliases = ["toasted.value.placeholder"])]
    public string Placeholder { get; init; } = "__debezium_unavailable_value";

    [Setting("event.converting.failure.handling.mode", "With warn or skip, a value that its schema cannot hold becomes null.",
        Group = "Records", OneOf = ["fail", "warn", "skip"])]
    public string ConversionFailures { get; init; } = "warn";

    [Setting("schema.name.adjustment.mode", "How schema names are made valid for Avro.", Group = "Records")]
    public NameAdjustment SchemaNames { get; init; }

    [Setting("field.name.adjustment.mode", "How field names are made valid for Avro.", Group = "Records")]
    public NameAdjustment FieldNames { get => field == NameAdjustment.None && SanitizesFields ? NameAdjustment.Avro : field; init; }

    [Setting("sanitize.field.names", "The older form of field.name.adjustment.mode=avro.",
        Group = "Records", Importance = SettingImportance.Low)]
    public bool SanitizesFields { get; init; }

    [Setting("column.propagate.source.type", "Patterns of the columns whose schemas name the SQL type.", Group = "Records")]
    public string? DescribedColumns { get; init; }

    [Setting("datatype.propagate.source.type", "The same, as patterns of schema.table.type.", Group = "Records")]
    public string? DescribedTypes { get; init; }

    [Setting("column.truncate.to.", "Followed by N.chars: patterns of the columns to truncate.", Group = "Records")]
    public IReadOnlyDictionary<string, string> Truncations { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("column.mask.with.", "Followed by N.chars: patterns of the columns to replace with asterisks.", Group = "Records")]
    public IReadOnlyDictionary<string, string> Masks { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("column.mask.hash.", "Followed by [v2.]ALGORITHM.with.salt.SALT: patterns of the columns to hash.", Group = "Records")]
    public IReadOnlyDictionary<string, string> Hashes { get; init; } = ReadOnlyDictionary<string, string>.Empty;
}
