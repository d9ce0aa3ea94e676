using System.Collections.ObjectModel;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>The settings of Debezium's MongoDB connector.</summary>
[FixedSetting("topic.naming.strategy", "io.debezium.schema.DefaultTopicNamingStrategy", Advice = "Use RegexRouter to rename topics.")]
[FixedSetting("sourceinfo.struct.maker", "io.debezium.connector.mongodb.MongoDbSourceInfoStructMaker")]
[FixedSetting("source.struct.version", "v2")]
[FixedSetting("transaction.metadata.factory", "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory")]
[FixedSetting("mongodb.authentication.class", "io.debezium.connector.mongodb.connection.DefaultMongoDbAuthProvider")]
[FixedSetting("json.serialization.mode", "legacy")]
[FixedSetting("post.processors", "", Advice = "Use transforms instead.")]
[FixedSetting("converters", "", Advice = "Use transforms instead.")]
[FixedSetting("guardrail.collections.max", "0")]
[IgnoredSettings("The connector has one task, which reads in batches of max.batch.size.",
    "max.queue.size", "poll.interval.ms", "mongodb.poll.interval*", "snapshot.max.threads", "initial.sync.max.threads", "topic.cache.size")]
[IgnoredSettings("The MongoDB connector has no schema history, also in Debezium.",
    "database.history*", "schema.history.internal*", "include.schema.changes")]
[IgnoredSettings("The format of a store is detected.", "mongodb.ssl.keystore.type", "mongodb.ssl.truststore.type")]
[IgnoredSettings("A sharded cluster is always read through mongos.", "mongodb.connection.mode")]
[IgnoredSettings("Incremental snapshots need no watermarks.", "incremental.snapshot.watermarking.strategy")]
[IgnoredSettings("Set errors.max.retries and retriable.restart.connector.wait.ms instead.", "connect.max.attempts", "connect.backoff.*")]
internal sealed class MongoSourceOptions : CaptureOptions
{
    private const string Connection = "Connection";
    private const string Filters = "Filters";
    private const string Changes = "Changes";
    private const string Snapshots = "Snapshots";
    private const string Records = "Records";
    private const string Tls = "TLS";
    private const string Tuning = "Tuning";
    private const SettingImportance High = SettingImportance.High;
    private const SettingImportance Low = SettingImportance.Low;

    [Setting("mongodb.connection.string", "The replica set or sharded cluster, such as mongodb://host:27017/?replicaSet=rs0. Required.",
        Group = Connection, Importance = High)]
    public string ConnectionString { get; init; } = "";

    [Setting("mongodb.user", "The user, unless the connection string has one.", Group = Connection, Importance = High)]
    public string User { get; init; } = "";

    [Setting("mongodb.password", "The user's password.", Group = Connection, Secret = true, Importance = High)]
    public string Password { get; init; } = "";

    [Setting("mongodb.authsource", "The database in which mongodb.user is defined.", Group = Connection)]
    public string AuthSource { get; init; } = "admin";

    [Setting("mongodb.hosts", "The older form of the connection string, such as rs0/host1:27017,host2:27017.",
        Group = Connection, Importance = Low)]
    public string Hosts { get; init; } = "";

    [Setting("mongodb.members.auto.discover", "With false, the connector uses only the first of mongodb.hosts.",
        Group = Connection, Importance = Low)]
    public bool DiscoversMembers { get; init; } = true;

    [Setting("topic.prefix", "Starts the topic names and identifies the offsets. Required.", Group = "Topics", Importance = High)]
    public string TopicPrefix { get => field ?? LogicalName ?? ""; init; }

    // This is not an alias, because configurations give the two settings different values.
    [Setting("mongodb.name", "The older name of topic.prefix, which takes precedence.", Group = "Topics", Importance = Low)]
    public string? LogicalName { get; init; }

    [Setting("topic.delimiter", "Separates the parts of a topic name.", Group = "Topics", Importance = Low)]
    public string TopicDelimiter { get; init; } = ".";

    [Setting("topic.heartbeat.prefix", "Starts the name of the heartbeat topic.",
        Group = "Topics", Importance = Low, Aliases = ["heartbeat.topics.prefix"])]
    public string HeartbeatPrefix { get; init; } = "__debezium-heartbeat";

    [Setting("topic.heartbeat.name", "The whole name of the heartbeat topic, instead of a prefix.", Group = "Topics", Importance = Low)]
    public string HeartbeatTopic { get; init; } = "";

    [Setting("topic.transaction", "Ends the name of the transaction topic.", Group = "Topics", Importance = Low)]
    public string TransactionTopic { get; init; } = "transaction";

    [Setting("collection.include.list", "Patterns of the collections (database.collection) to capture.",
        Group = Filters, Importance = High, Aliases = ["collection.whitelist"])]
    public string? IncludedCollections { get; init; }

    [Setting("collection.exclude.list", "Patterns of the collections (database.collection) to skip.",
        Group = Filters, Aliases = ["collection.blacklist"])]
    public string? ExcludedCollections { get; init; }

    [Setting("database.include.list", "Patterns of the databases to capture.", Group = Filters, Aliases = ["database.whitelist"])]
    public string? IncludedDatabases { get; init; }

    [Setting("database.exclude.list", "Patterns of the databases to skip.", Group = Filters, Aliases = ["database.blacklist"])]
    public string? ExcludedDatabases { get; init; }

    [Setting("filters.match.mode", "Whether those four lists contain patterns or exact names.",
        Group = Filters, Importance = Low, OneOf = ["regex", "literal"])]
    public string MatchMode { get; init; } = "regex";

    [Setting("field.exclude.list", "The fields to remove, as database.collection.field. The database and the collection can be *.",
        Group = Filters, Aliases = ["field.blacklist"])]
    public IReadOnlyList<string> ExcludedFields { get; init; } = [];

    [Setting("field.renames", "The fields to rename, as database.collection.field:name.", Group = Filters)]
    public IReadOnlyList<string> RenamedFields { get; init; } = [];

    [Setting("skipped.operations", "The operations to skip. An update (u) includes a replacement.",
        Group = Filters, OneOf = ["c", "u", "d", "t", "none"])]
    public IReadOnlyList<string> SkippedOperations { get; init; } = ["t"];

    [Setting("capture.mode", "Whether an update has the whole document (update_full), and the document before it (with_pre_image).",
        Group = Changes, OneOf =
        [
            "change_streams", "change_streams_update_full", "change_streams_with_pre_image", "change_streams_update_full_with_pre_image",
        ])]
    public string CaptureMode { get; init; } = "change_streams_update_full";

    [Setting("capture.mode.full.update.type", "Whether the whole document is looked up later, or is the image that MongoDB stored.",
        Group = Changes, OneOf = ["lookup", "post_image"])]
    public string FullUpdateType { get; init; } = "lookup";

    [Setting("capture.scope", "What the change stream watches. A smaller scope needs fewer privileges.",
        Group = Changes, OneOf = ["deployment", "database", "collection"])]
    public string Scope { get; init; } = "deployment";

    [Setting("capture.target", "The database, or database.collection, of a smaller scope.", Group = Changes)]
    public string Target { get; init; } = "";

    [Setting("capture.start.op.time", "The cluster time (seconds times 2^32, plus the increment) at which a new connector starts, or -1.",
        Group = Changes, Importance = Low, Min = -1)]
    public long StartTime { get; init; } = -1;

    [Setting("cursor.pipeline", "Aggregation stages for the change stream, as a JSON array. They do not apply to snapshots.",
        Group = Changes)]
    public string? Pipeline { get; init; }

    [Setting("cursor.pipeline.order", "Whether those stages run after, before or instead of the connector's filters on the server.",
        Group = Changes, Importance = Low, OneOf = ["internal_first", "user_first", "user_only"])]
    public string PipelineOrder { get; init; } = "internal_first";

    [Setting("cursor.oversize.handling.mode", "What happens to a change event over 16 MB. split needs MongoDB 6.0.9.",
        Group = Changes, OneOf = ["fail", "skip", "split"])]
    public string OversizeMode { get; init; } = "fail";

    [Setting("cursor.oversize.skip.threshold", "With skip, the size in bytes above which a document's changes are skipped.",
        Group = Changes, Importance = Low, Min = 0)]
    public int SkipThreshold { get; init; }

    [Setting("heartbeat.interval.ms", "The time between heartbeats, or 0 for none. The offset advances without them.",
        Group = Changes, Min = 0)]
    public TimeSpan HeartbeatInterval { get; init; }

    [Setting("mongodb.allow.offset.invalidation", "Continues from the oldest of the offsets that older versions stored for each shard.",
        Group = Changes, Importance = Low)]
    public bool MergesShardOffsets { get; init; }

    [Setting("snapshot.mode", "When existing documents are read. when_needed also reads them if the oplog has lost the position.",
        Group = Snapshots, OneOf = ["initial", "always", "initial_only", "no_data", "never", "when_needed"])]
    public string SnapshotMode { get; init; } = "initial";

    [Setting("snapshot.include.collection.list", "Patterns of the captured collections to read. The default is all.", Group = Snapshots)]
    public string? SnapshotCollections { get; init; }

    [Setting("snapshot.collection.filter.overrides", "The collections whose snapshots have a filter.", Group = Snapshots, Importance = Low)]
    public IReadOnlyList<string> FilteredCollections { get; init; } = [];

    [Setting("snapshot.collection.filter.overrides.", "Followed by database.collection: the filter, as a JSON query.",
        Group = Snapshots, Importance = Low)]
    public IReadOnlyDictionary<string, string> SnapshotFilters { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("snapshot.delay.ms", "The delay before a snapshot.", Group = Snapshots, Importance = Low, Min = 0)]
    public TimeSpan SnapshotDelay { get; init; }

    [Setting("streaming.delay.ms", "The delay after a snapshot.", Group = Snapshots, Importance = Low, Min = 0)]
    public TimeSpan StreamingDelay { get; init; }

    [Setting("signal.data.collection", "The collection (database.collection) whose documents request incremental snapshots.",
        Group = Snapshots)]
    public string SignalCollection { get; init; } = "";

    [Setting("incremental.snapshot.chunk.size", "The most documents in a chunk of an incremental snapshot.",
        Group = Snapshots, Min = 1, Max = 1_000_000)]
    public int ChunkSize { get; init; } = 1024;

    [Setting("tombstones.on.delete", "Whether a tombstone follows each delete.", Group = Records)]
    public bool Tombstones { get; init; } = true;

    [Setting("provide.transaction.metadata", "Writes BEGIN and END records, and numbers the changes of a transaction.", Group = Records)]
    public bool TransactionMetadata { get; init; }

    [Setting("extended.headers.enabled", "Adds the __debezium.context headers.", Group = Records, Importance = Low)]
    public bool ContextHeaders { get; init; } = true;

    [Setting("schema.name.adjustment.mode", "How schema names are made valid for Avro.", Group = Records)]
    public NameAdjustment SchemaNames { get; init; }

    [Setting("mongodb.ssl.enabled", "Enables TLS, as tls=true in the connection string does.", Group = Tls)]
    public bool UsesTls { get; init; }

    [Setting("mongodb.ssl.invalid.hostname.allowed", "Accepts a trusted certificate for another host.", Group = Tls, Importance = Low)]
    public bool AllowsInvalidHost { get; init; }

    [Setting("mongodb.ssl.truststore", "A PEM or PKCS#12 file with the trusted certificates. The default is the OS's.", Group = Tls)]
    public string TrustStore { get; init; } = "";

    [Setting("mongodb.ssl.truststore.password", "The password of the trust store.", Group = Tls, Secret = true)]
    public string TrustStorePassword { get; init; } = "";

    [Setting("mongodb.ssl.keystore", "A PEM or PKCS#12 file with the client's certificate and key.", Group = Tls)]
    public string KeyStore { get; init; } = "";

    [Setting("mongodb.ssl.keystore.password", "The password of the key store.", Group = Tls, Secret = true)]
    public string KeyStorePassword { get; init; } = "";

    [Setting("max.batch.size", "The most changes in a batch.", Group = Tuning, Importance = Low, Min = 1)]
    public int MaxBatchSize { get; init; } = 2048;

    [Setting("max.queue.size.in.bytes", "The most bytes of documents in a batch, or 0 for the worker's limit.",
        Group = Tuning, Importance = Low, Min = 0)]
    public long MaxQueueBytes { get; init; }

    [Setting("snapshot.fetch.size", "The documents to fetch in each round trip, or 0 for max.batch.size.",
        Group = Tuning, Importance = Low, Min = 0)]
    public int SnapshotFetchSize { get; init; }

    [Setting("query.fetch.size", "The changes to fetch in each round trip, or 0 for max.batch.size.",
        Group = Tuning, Importance = Low, Min = 0)]
    public int StreamFetchSize { get; init; }

    [Setting("cursor.max.await.time.ms", "How long the server waits for changes in each round trip, or 0 for a second.",
        Group = Tuning, Importance = Low, Min = 0, Max = int.MaxValue)]
    public TimeSpan MaxAwaitTime { get; init; }

    [Setting("errors.max.retries", "The reconnection attempts before the task fails, or -1 for no limit.",
        Group = Tuning, Importance = Low, Min = -1)]
    public int MaxRetries { get; init; } = -1;

    [Setting("retriable.restart.connector.wait.ms", "The longest backoff between reconnection attempts.",
        Group = Tuning, Importance = Low, Min = 1)]
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromSeconds(10);

    [Setting("mongodb.connect.timeout.ms", "Overrides the connection string's connectTimeoutMS.",
        Group = Tuning, Importance = Low, Min = 1, Max = int.MaxValue)]
    public TimeSpan? ConnectTimeout { get; init; }

    [Setting("mongodb.server.selection.timeout.ms", "Overrides the connection string's serverSelectionTimeoutMS.",
        Group = Tuning, Importance = Low, Min = 1, Max = int.MaxValue)]
    public TimeSpan? SelectionTimeout { get; init; }

    [Setting("mongodb.socket.timeout.ms", "Overrides the connection string's socketTimeoutMS. 0 is no limit.",
        Group = Tuning, Importance = Low, Min = 0, Max = int.MaxValue)]
    public TimeSpan? SocketTimeout { get; init; }

    [Setting("mongodb.heartbeat.frequency.ms", "Overrides the connection string's heartbeatFrequencyMS.",
        Group = Tuning, Importance = Low, Min = 500, Max = int.MaxValue)]
    public TimeSpan? MonitorInterval { get; init; }
}
