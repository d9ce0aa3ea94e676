using System.Collections.ObjectModel;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;

namespace ActorBroker.Connectors.MySql.Settings;

/// <summary>The settings of Debezium's MySQL and MariaDB connectors, with the names of Debezium 1.x as aliases.</summary>
[IgnoredSettings("The history is in the worker's cluster, and is accessed as the connector's principal.",
    "schema.history.internal.kafka.*", "schema.history.internal.producer.*", "schema.history.internal.consumer.*",
    "schema.history.internal.name", "database.history.kafka.*", "database.history.producer.*", "database.history.consumer.*")]
[IgnoredSettings("TIMESTAMP values are read in UTC, whatever the time zone of the server.",
    "database.connectionTimeZone", "database.serverTimezone", "database.timezone", "database.forceConnectionTimeZoneToSession")]
[IgnoredSettings("It tunes Java's connector or its JDBC driver.",
    "connect.keep.alive", "binlog.buffer.size", "binlog.net.*", "min.row.count.to.stream.results", "snapshot.fetch.size",
    "query.fetch.size", "snapshot.max.threads*", "snapshot.tables.order.by.row.count", "max.queue.size", "poll.interval.ms",
    "database.jdbc.driver", "database.protocol", "database.characterEncoding", "database.useUnicode", "database.query.timeout.ms",
    "database.server.id.offset", "use.nongraceful.disconnect", "custom.metric.tags", "topic.cache.size", "connector.adapter",
    "incremental.snapshot.allow.schema.changes", "incremental.snapshot.watermarking.strategy", "retriable.restart.connector.wait.ms",
    "schema.history.internal.ddl.filter", "database.history.ddl.filter", "ddl.parser.*", "gtid.new.channel.position")]
[RejectedSettings("Use a transform, such as Cast or TimestampConverter.", "post.processors")]
[RejectedSettings("Use database.ssl.mode, database.ssl.truststore and database.ssl.keystore.",
    "database.sslMode", "database.sslmode", "database.serverSslCert", "database.trustCertificateKeyStoreUrl",
    "database.clientCertificateKeyStoreUrl")]
[FixedSetting("database.requireSSL", "false", Advice = "Set database.ssl.mode=required instead.")]
[FixedSetting("database.verifyServerCertificate", "false", Advice = "Set database.ssl.mode=verify_ca instead.")]
[FixedSetting("schema.history.internal", "io.debezium.storage.kafka.history.KafkaSchemaHistory", Advice = HistoryIsTopic)]
[FixedSetting("database.history", "io.debezium.relational.history.KafkaDatabaseHistory", Advice = HistoryIsTopic)]
[FixedSetting("topic.naming.strategy", "io.debezium.schema.DefaultTopicNamingStrategy", Advice = "Use RegexRouter to rename topics.")]
[IgnoredSettings("A year below 100 is delivered as the server stores it.", "enable.time.adjuster")]
[FixedSetting("snapshot.query.mode", "select_all")]
[FixedSetting("snapshot.new.tables", "off", Advice = "Request an incremental snapshot of the new tables.")]
[FixedSetting("source.struct.version", "v2")]
[FixedSetting("table.ignore.builtin", "true")]
[FixedSetting("sourceinfo.struct.maker",
    "io.debezium.connector.mysql.MySqlSourceInfoStructMaker", "io.debezium.connector.mariadb.MariaDbSourceInfoStructMaker")]
[FixedSetting("transaction.metadata.factory", "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory")]
[FixedSetting("openlineage.integration.enabled", "false")]
internal sealed class MySqlCdcOptions : CaptureOptions, IAliasedSettings
{
    private const string HistoryIsTopic = "Remove it, and set schema.history.internal.kafka.topic.";
    private const string Connection = "Connection", Tls = "TLS", Topics = "Topics", Filters = "Filters", Snapshots = "Snapshots";
    private const string Binlog = "Binlog", History = "Schema history", Records = "Records";

    [Setting("database.hostname", "The host name or IP address of the server.", Group = Connection)]
    public required string Hostname { get; init; }

    [Setting("database.port", "The port of the server.", Group = Connection, Min = 1, Max = 65535)]
    public int Port { get; init; } = 3306;

    [Setting("database.user", "An account with SELECT, RELOAD, SHOW DATABASES, REPLICATION SLAVE and REPLICATION CLIENT.",
        Group = Connection)]
    public required string User { get; init; }

    [Setting("database.password", "The account's password.", Group = Connection, Secret = true, Importance = SettingImportance.High)]
    public string Password { get; init; } = "";

    [Setting("database.server.id", "The connector's id as a replica. No other replica or connector may have it. The default is random.",
        Group = Connection, Min = 1, Max = uint.MaxValue, Importance = SettingImportance.High)]
    public long? ServerId { get; init; }

    [Setting("database.initial.statements", "SQL to run on each connection that reads tables, separated by semicolons.",
        Group = Connection)]
    public string? InitialStatements { get; init; }

    [Setting("connect.timeout.ms", "The time allowed for connecting and authenticating.", Group = Connection, Min = 1, Max = int.MaxValue)]
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(30);

    [Setting("connect.keep.alive.interval.ms", "The time without data or heartbeats after which the connector reconnects.",
        Group = Connection, Min = 100, Max = int.MaxValue)]
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(8);

    [Setting("errors.max.retries", "The reconnection attempts before the task fails, or -1 for no limit.", Group = Connection, Min = -1)]
    public int MaxRetries { get; init; } = -1;

    [Setting("database.ssl.mode", "Whether TLS is used, and how the server is verified.", Group = Tls, OneOf =
        ["disabled", "preferred", "required", "verify_ca", "verify_identity", "disable", "trust", "verify-ca", "verify-full"])]
    public string SslMode { get; init; } = "preferred";

    [Setting("database.ssl.truststore", "A PEM or PKCS#12 file with the trusted certificates.", Group = Tls)]
    public string TrustStore { get; init; } = "";

    [Setting("database.ssl.truststore.password", "The password of the trust store.", Group = Tls, Secret = true)]
    public string TrustStorePassword { get; init; } = "";

    [Setting("database.ssl.keystore", "A PEM or PKCS#12 file with the client certificate and its key.", Group = Tls)]
    public string KeyStore { get; init; } = "";

    [Setting("database.ssl.keystore.password", "The password of the key store.", Group = Tls, Secret = true)]
    public string KeyStorePassword { get; init; } = "";

    [Setting("database.allowPublicKeyRetrieval", "Without TLS, encrypts the password with a key that the server sends unverified.",
        Group = Tls)]
    public bool AllowsKeyRetrieval { get; init; }

    [Setting("topic.prefix", "Starts the topic names and identifies the offsets. Required.", Group = Topics,
        Importance = SettingImportance.High)]
    public string TopicPrefix { get => field ?? ServerName ?? ""; init; }

    [Setting("database.server.name", "The older name of topic.prefix, which takes precedence.", Group = Topics,
        Importance = SettingImportance.Low)]
    public string? ServerName { get; init; }

    [Setting("topic.delimiter", "Separates the parts of a topic name.", Group = Topics)]
    public string TopicDelimiter { get; init; } = ".";

    [Setting("topic.heartbeat.prefix", "Starts the name of the heartbeat topic.", Group = Topics, Aliases = ["heartbeat.topics.prefix"])]
    public string HeartbeatPrefix { get; init; } = "__debezium-heartbeat";

    [Setting("topic.transaction", "Ends the name of the transaction topic.", Group = Topics)]
    public string TransactionTopic { get; init; } = "transaction";

    [Setting("schema.history.internal.kafka.topic", "The topic in which the connector stores the tables' definitions. Required.",
        Group = History, Importance = SettingImportance.High)]
    public string HistoryTopic { get => field ?? OldHistoryTopic ?? ""; init; }

    [Setting("database.history.kafka.topic", "The older name of schema.history.internal.kafka.topic, which takes precedence.",
        Group = History, Importance = SettingImportance.Low)]
    public string? OldHistoryTopic { get; init; }

    [Setting("include.schema.changes", "Publishes DDL in the topic that has the name in topic.prefix.", Group = History)]
    public bool PublishesDdl { get; init; } = true;

    [Setting("include.schema.comments", "Adds the comments of tables and columns to the schemas.", Group = History)]
    public bool IncludesComments { get; init; }

    [Setting("schema.history.internal.skip.unparseable.ddl", "Continues after DDL that cannot be read, until its table has a change.",
        Group = History, Aliases = ["database.history.skip.unparseable.ddl"])]
    public bool SkipsUnreadableDdl { get; init; }

    [Setting("schema.history.internal.store.only.captured.tables.ddl", "Publishes only the DDL of captured tables.", Group = History,
        Aliases = ["database.history.store.only.captured.tables.ddl", "database.history.store.only.monitored.tables.ddl"])]
    public bool OnlyCapturedTables { get; init; }

    [Setting("schema.history.internal.store.only.captured.databases.ddl", "Reads only the definitions in captured databases.",
        Group = History)]
    public bool OnlyCapturedDatabases { get; init; }

    [Setting("database.include.list", "Patterns of the databases to capture.",
        Group = Filters, Importance = SettingImportance.High, Aliases = ["database.whitelist"])]
    public string? IncludedDatabases { get; init; }

    [Setting("database.exclude.list", "Patterns of the databases to skip.", Group = Filters, Aliases = ["database.blacklist"])]
    public string? ExcludedDatabases { get; init; }

    [Setting("table.include.list", "Patterns of the tables (database.table) to capture.",
        Group = Filters, Importance = SettingImportance.High, Aliases = ["table.whitelist"])]
    public string? IncludedTables { get; init; }

    [Setting("table.exclude.list", "Patterns of the tables (database.table) to skip.", Group = Filters, Aliases = ["table.blacklist"])]
    public string? ExcludedTables { get; init; }

    [Setting("column.include.list", "Patterns of the columns (database.table.column) to capture.", Group = Filters,
        Aliases = ["column.whitelist"])]
    public string? IncludedColumns { get; init; }

    [Setting("column.exclude.list", "Patterns of the columns (database.table.column) to skip.", Group = Filters,
        Aliases = ["column.blacklist"])]
    public string? ExcludedColumns { get; init; }

    [Setting("skipped.operations", "The operations to skip.", Group = Filters, OneOf = ["c", "u", "d", "t", "none"])]
    public IReadOnlyList<string> SkippedOperations { get; init; } = ["t"];

    [Setting("skip.messages.without.change", "Skips updates that change no captured column.", Group = Filters)]
    public bool SkipsUnchanged { get; init; }

    [Setting("gtid.source.includes", "Patterns of the server UUIDs, or MariaDB's domains, whose rows are captured.", Group = Filters)]
    public string? IncludedSources { get; init; }

    [Setting("gtid.source.excludes", "Patterns of the server UUIDs, or MariaDB's domains, whose rows are skipped.", Group = Filters)]
    public string? ExcludedSources { get; init; }

    [Setting("gtid.source.filter.dml.events", "Whether those two settings filter rows, or only excuse purged transactions.",
        Group = Filters)]
    public bool FiltersSources { get; init; } = true;

    [Setting("snapshot.mode", "When existing rows are read. With recovery, a lost schema history is rebuilt.", Group = Snapshots, OneOf =
        ["initial", "when_needed", "always", "initial_only", "no_data", "never", "recovery", "schema_only", "schema_only_recovery"])]
    public string SnapshotMode { get; init; } = "initial";

    [Setting("snapshot.locking.mode", "With minimal, writes wait while the definitions are read; with extended, for the whole snapshot.",
        Group = Snapshots, OneOf = ["minimal", "minimal_percona", "minimal_percona_no_table_locks", "extended", "none"])]
    public string LockingMode { get; init; } = "minimal";

    [Setting("snapshot.lock.timeout.ms", "How long a snapshot waits for a lock.", Group = Snapshots, Min = 0)]
    public int LockTimeoutMs { get; init; } = 10_000;

    [Setting("snapshot.include.collection.list", "Patterns of the captured tables to read. The default is all.", Group = Snapshots)]
    public string? SnapshotTables { get; init; }

    [Setting("snapshot.delay.ms", "The delay before a snapshot.", Group = Snapshots, Min = 0, Max = int.MaxValue)]
    public TimeSpan SnapshotDelay { get; init; }

    [Setting("streaming.delay.ms", "The delay after a snapshot.", Group = Snapshots, Min = 0, Max = int.MaxValue)]
    public TimeSpan StreamingDelay { get; init; }

    [Setting("snapshot.select.statement.overrides", "The tables that are read with a custom query.", Group = Snapshots)]
    public IReadOnlyList<string> OverriddenTables { get; init; } = [];

    [Setting("snapshot.select.statement.overrides.", "Followed by database.table: the custom query.", Group = Snapshots)]
    public IReadOnlyDictionary<string, string> SelectOverrides { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("signal.data.collection", "The table (database.table) whose rows request incremental snapshots.", Group = Snapshots)]
    public string? SignalTable { get; init; }

    [Setting("incremental.snapshot.chunk.size", "The most rows in a chunk of an incremental snapshot.", Group = Snapshots, Min = 1)]
    public int ChunkSize { get; init; } = 1024;

    [Setting("read.only", "Forbids writing to the signal table, which incremental snapshots need on MySQL without GTIDs.",
        Group = Snapshots)]
    public bool IsReadOnly { get; init; }

    [Setting("event.processing.failure.handling.mode", "With warn or skip, changes that were logged as statements are lost.",
        Group = Binlog, OneOf = ["fail", "warn", "skip", "ignore"], Aliases = ["event.deserialization.failure.handling.mode"])]
    public string EventFailures { get; init; } = "fail";

    [Setting("inconsistent.schema.handling.mode", "With warn or skip, changes that do not fit the known definition are lost.",
        Group = Binlog, OneOf = ["fail", "warn", "skip"])]
    public string SchemaFailures { get; init; } = "fail";

    [Setting("heartbeat.interval.ms", "The time between heartbeat records, or 0 for none.", Group = Binlog, Min = 0)]
    public TimeSpan HeartbeatInterval { get; init; }

    [Setting("heartbeat.action.query", "SQL to run with each heartbeat.", Group = Binlog)]
    public string? HeartbeatQuery { get; init; }

    [Setting("max.batch.size", "The most records in a batch.", Group = Binlog, Min = 1)]
    public int MaxBatchSize { get; init; } = 2048;

    [Setting("max.queue.size.in.bytes", "The most bytes of rows in a batch, or 0 for the worker's limit.", Group = Binlog, Min = 0)]
    public long MaxQueueBytes { get; init; }

    [Setting("message.key.columns", "Custom keys, as database.table:column,column;database.table:column.", Group = Records)]
    public string? KeyColumns { get; init; }

    [Setting("tombstones.on.delete", "Whether a tombstone follows each delete.", Group = Records)]
    public bool Tombstones { get; init; } = true;

    [Setting("provide.transaction.metadata", "Writes BEGIN and END records, and numbers the changes.", Group = Records)]
    public bool TransactionMetadata { get; init; }

    [Setting("include.query", "Adds each change's statement, which can reveal excluded and masked columns.", Group = Records)]
    public bool IncludesQuery { get; init; }

    [Setting("extended.headers.enabled", "Adds the __debezium.context headers.", Group = Records)]
    public bool ContextHeaders { get; init; } = true;

    [Setting("decimal.handling.mode", "The representation of DECIMAL.", Group = Records)]
    public DecimalHandling Decimals { get; init; }

    [Setting("bigint.unsigned.handling.mode", "The representation of BIGINT UNSIGNED. Only precise has its whole range.",
        Group = Records, OneOf = ["long", "precise"])]
    public string BigInts { get; init; } = "long";

    [Setting("time.precision.mode", "The representation of DATE, TIME and DATETIME.", Group = Records)]
    public TemporalPrecision Times { get; init; } = TemporalPrecision.AdaptiveTimeMicroseconds;

    [Setting("binary.handling.mode", "The representation of BINARY and BLOB.", Group = Records,
        OneOf = ["bytes", "base64", "base64-url-safe", "hex"])]
    public string Binaries { get; init; } = "bytes";

    [Setting("event.converting.failure.handling.mode", "With warn or skip, a value that its optional field cannot hold becomes null.",
        Group = Records, OneOf = ["fail", "warn", "skip"])]
    public string ConversionFailures { get; init; } = "fail";

    [Setting("schema.name.adjustment.mode", "How schema names are made valid for Avro.", Group = Records)]
    public NameAdjustment SchemaNames { get; init; }

    [Setting("field.name.adjustment.mode", "How field names are made valid for Avro.", Group = Records)]
    public NameAdjustment FieldNames { get; init; }

    [Setting("sanitize.field.names", "The older form of field.name.adjustment.mode=avro.", Group = Records,
        Importance = SettingImportance.Low)]
    public bool SanitizesFields { get; init; }

    [Setting("column.propagate.source.type", "Patterns of the columns whose schemas name the SQL type.", Group = Records)]
    public string? DescribedColumns { get; init; }

    [Setting("datatype.propagate.source.type", "The same, as patterns of database.table.type.", Group = Records)]
    public string? DescribedTypes { get; init; }

    [Setting("column.truncate.to.", "Followed by N.chars: patterns of the columns to truncate.", Group = Records)]
    public IReadOnlyDictionary<string, string> Truncations { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("column.mask.with.", "Followed by N.chars: patterns of the columns to replace with asterisks.", Group = Records)]
    public IReadOnlyDictionary<string, string> Masks { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("column.mask.hash.", "Followed by [v2.]ALGORITHM.with.salt.SALT: patterns of the columns to hash.", Group = Records)]
    public IReadOnlyDictionary<string, string> Hashes { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("converters", "Aliases of TinyIntOneToBooleanConverter, each with ALIAS.type, and optionally .selector and .length.checker.",
        Group = Records)]
    public IReadOnlyList<string> Converters { get; init; } = [];

    public Dictionary<string, string> ConverterSettings { get; } = [];

    public bool TryAccept(string name, string value) =>
        Converters.Any(alias => name == $"{alias}.type" || name == $"{alias}.selector" || name == $"{alias}.length.checker")
        && ConverterSettings.TryAdd(name, value.Trim());
}
