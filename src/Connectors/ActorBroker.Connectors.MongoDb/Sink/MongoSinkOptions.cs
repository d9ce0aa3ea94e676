using System.Collections.ObjectModel;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>The settings of MongoDB's sink. A topic's overrides are applied to a copy.</summary>
[RejectedSettings("Java classes cannot be loaded. Use a transform instead.", "field.value.transformer")]
[RejectedSettings("Client-side field level encryption is not supported.", "csfle.key.vault.namespace", "csfle.schema.map")]
[FixedSetting("csfle.enabled", "false", Advice = "Client-side field level encryption is not supported.")]
[FixedSetting("mongo.custom.auth.mechanism.enable", "false", Advice = "Put the credentials into connection.uri.")]
[FixedSetting("timeseries.timefield.auto.convert.locale.language.tag", "", "en", "en-US")]
[IgnoredSettings("MongoDB's sink ignores it too. Outages are retried without a limit.", "max.num.retries", "retries.defer.timeout")]
[IgnoredSettings("MongoDB's sink ignores it too. Its setting is field.renamer.regexp.", "field.renamer.regex")]
[IgnoredSettings("MongoDB's sink ignores it too. To drop fields, add a projector to post.processor.chain and set value.projection.list.",
    "field.projection.*")]
[IgnoredSettings("The connector uses only commands that every server version has.", "server.api.*")]
[IgnoredSettings("Rejected records are logged as errors.log.enable specifies.", "mongo.errors.log.enable")]
internal sealed record MongoSinkOptions
{
    public const string Package = "com.mongodb.kafka.connect.sink.";
    public const string Overrides = "topic.override.";

    private const string Ids = Package + "processor.id.strategy.";
    private const string Models = Package + "writemodel.strategy.";
    private const string Steps = Package + "processor.";
    private const string Connection = "Connection";
    private const string Namespace = "Namespace";
    private const string Writes = "Writes";
    private const string Identity = "Document ids";
    private const string Processing = "Post-processing";
    private const string Series = "Time series";
    private const SettingImportance High = SettingImportance.High;
    private const SettingImportance Low = SettingImportance.Low;

    [Setting("connection.uri", "The connection string, such as mongodb://user:password@host:27017/?replicaSet=rs0.", Group = Connection)]
    public required string Uri { get; init; }

    [Setting("connection.ssl.truststore", "A PEM or PKCS#12 file with the trusted certificates.", Group = Connection, Importance = Low)]
    public string TrustStore { get; init; } = "";

    [Setting("connection.ssl.truststorePassword", "The password of the trust store.", Group = Connection, Importance = Low, Secret = true)]
    public string TrustStorePassword { get; init; } = "";

    [Setting("connection.ssl.keystore", "A PEM or PKCS#12 file with the client's certificate and key.",
        Group = Connection, Importance = Low)]
    public string KeyStore { get; init; } = "";

    [Setting("connection.ssl.keystorePassword", "The password of the key store.", Group = Connection, Importance = Low, Secret = true)]
    public string KeyStorePassword { get; init; } = "";

    [Setting("database", "The database. Required, unless every topic overrides it.", Group = Namespace, Importance = High)]
    public string Database { get; init; } = "";

    [Setting("collection", "The collection. The default is the topic's name.", Group = Namespace, Importance = High)]
    public string Collection { get; init; } = "";

    [Setting("namespace.mapper", "With FieldPathNamespaceMapper, fields of the record name the database and the collection.",
        Group = Namespace, Importance = Low,
        OneOf = [Package + "namespace.mapping.DefaultNamespaceMapper", Package + "namespace.mapping.FieldPathNamespaceMapper"])]
    public string Mapper { get; init; } = Package + "namespace.mapping.DefaultNamespaceMapper";

    [Setting("namespace.mapper.key.database.field", "The path of the key's field that names the database.",
        Group = Namespace, Importance = Low)]
    public string KeyDatabaseField { get; init; } = "";

    [Setting("namespace.mapper.key.collection.field", "The path of the key's field that names the collection.",
        Group = Namespace, Importance = Low)]
    public string KeyCollectionField { get; init; } = "";

    [Setting("namespace.mapper.value.database.field", "The path of the value's field that names the database.",
        Group = Namespace, Importance = Low)]
    public string ValueDatabaseField { get; init; } = "";

    [Setting("namespace.mapper.value.collection.field", "The path of the value's field that names the collection.",
        Group = Namespace, Importance = Low)]
    public string ValueCollectionField { get; init; } = "";

    [Setting("namespace.mapper.error.if.invalid", "Whether a record without such a string is an error, instead of using the default name.",
        Group = Namespace, Importance = Low)]
    public bool RequiresNameFields { get; init; }

    [Setting(Overrides, "Followed by TOPIC.SETTING: the value of a setting for one topic.", Group = Namespace)]
    public IReadOnlyDictionary<string, string> TopicOverrides { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("change.data.capture.handler",
        "Applies change events, instead of storing the values. It replaces ids, write models and post-processors.",
        Group = Writes, Importance = High, OneOf =
        [
            "", ChangeHandlers.Relational, Package + "cdc.debezium.rdbms.postgres.PostgresHandler",
            Package + "cdc.debezium.rdbms.mysql.MysqlHandler", Package + "cdc.debezium.mongodb.ChangeStreamHandler",
            Package + "cdc.debezium.mongodb.MongoDbHandler", ChangeHandlers.Native,
        ])]
    public string Handler { get; init; } = "";

    [Setting("change.data.capture.handler.remove.null.values", "Whether a handler omits null fields.", Group = Writes, Importance = Low)]
    public bool HandlerRemovesNulls { get; init; }

    [Setting("writemodel.strategy", "How a value is written. The default replaces the document with its _id, or creates it.",
        Group = Writes, OneOf =
        [
            Models + "DefaultWriteModelStrategy", Models + "ReplaceOneDefaultStrategy", Models + "ReplaceOneBusinessKeyStrategy",
            Models + "InsertOneDefaultStrategy", Models + "UpdateOneDefaultStrategy", Models + "UpdateOneTimestampsStrategy",
            Models + "UpdateOneBusinessKeyTimestampStrategy", Models + "DeleteOneDefaultStrategy", Models + "DeleteOneBusinessKeyStrategy",
        ])]
    public string WriteModel { get; init; } = Models + "DefaultWriteModelStrategy";

    [Setting("delete.on.null.values", "Whether a tombstone deletes the document of its key. Otherwise it is an error.", Group = Writes)]
    public bool DeletesOnNull { get; init; }

    [Setting("delete.writemodel.strategy", "How a tombstone finds its document.", Group = Writes, Importance = Low, OneOf =
    [
        Models + "DeleteOneDefaultStrategy", Models + "DeleteOneTombstoneBusinessKeyStrategy", Models + "DeleteOneBusinessKeyStrategy",
    ])]
    public string DeleteModel { get; init; } = Models + "DeleteOneDefaultStrategy";

    [Setting(UnavailableValue.Setting, "Debezium's marker for an unchanged large value. A field with it keeps its stored value.",
        Group = Writes, Importance = Low)]
    public string Placeholder { get; init; } = UnavailableValue.DefaultText;

    [Setting("mongo.errors.tolerance", "Overrides errors.tolerance for the records that this sink rejects. An outage never skips records.",
        Group = Writes, Importance = Low, OneOf = ["none", "all", "data"])]
    public string? Tolerance { get; init; }

    [Setting("max.batch.size", "The most writes in one request, or 0 for no limit.", Group = Writes, Importance = Low, Min = 0)]
    public int MaxBatchSize { get; init; }

    [Setting("bulk.write.ordered", "With either value, writes keep their order and continue after a tolerated error.",
        Group = Writes, Importance = Low)]
    public bool IsOrdered { get; init; } = true;

    [Setting("rate.limiting.every.n", "The number of requests after which the sink waits, or 0.",
        Group = Writes, Importance = Low, Min = 0)]
    public int RateLimitRequests { get; init; }

    [Setting("rate.limiting.timeout", "How long the sink then waits.", Group = Writes, Importance = Low, Min = 0)]
    public TimeSpan RateLimitDelay { get; init; }

    [Setting("document.id.strategy", "Where the _id of a value without one comes from.", Group = Identity, OneOf =
    [
        Ids + "BsonOidStrategy", Ids + "UuidStrategy", Ids + "KafkaMetaDataStrategy", Ids + "FullKeyStrategy",
        Ids + "ProvidedInKeyStrategy",
        Ids + "ProvidedInValueStrategy", Ids + "UuidProvidedInKeyStrategy", Ids + "UuidProvidedInValueStrategy", Ids + "PartialKeyStrategy",
        Ids + "PartialValueStrategy",
    ])]
    public string IdStrategy { get; init; } = Ids + "BsonOidStrategy";

    [Setting("document.id.strategy.overwrite.existing", "Whether the strategy also replaces the value's own _id.", Group = Identity)]
    public bool OverwritesId { get; init; }

    [Setting("document.id.strategy.uuid.format", "The type of UuidStrategy's ids.",
        Group = Identity, Importance = Low, OneOf = ["string", "binary"])]
    public string UuidFormat { get; init; } = "string";

    [Setting("document.id.strategy.partial.key.projection.type", "Whether PartialKeyStrategy keeps or drops the listed fields.",
        Group = Identity, Importance = Low, OneOf = ["", "none", "allowlist", "blocklist", "whitelist", "blacklist"])]
    public string IdKeyProjection { get; init; } = "";

    [Setting("document.id.strategy.partial.key.projection.list", "The paths of those fields.", Group = Identity, Importance = Low)]
    public IReadOnlyList<string> IdKeyFields { get; init; } = [];

    [Setting("document.id.strategy.partial.value.projection.type", "Whether PartialValueStrategy keeps or drops the listed fields.",
        Group = Identity, Importance = Low, OneOf = ["", "none", "allowlist", "blocklist", "whitelist", "blacklist"])]
    public string IdValueProjection { get; init; } = "";

    [Setting("document.id.strategy.partial.value.projection.list", "The paths of those fields.", Group = Identity, Importance = Low)]
    public IReadOnlyList<string> IdValueFields { get; init; } = [];

    [Setting("post.processor.chain", "The steps that change a document, in order. DocumentIdAdder is first unless it is listed.",
        Group = Processing, OneOf =
        [
            Steps + "DocumentIdAdder", Steps + "KafkaMetaAdder", Steps + "NullFieldValueRemover", Steps + "AllowListKeyProjector",
            Steps + "AllowListValueProjector", Steps + "BlockListKeyProjector", Steps + "BlockListValueProjector",
            Steps + "WhitelistKeyProjector", Steps + "WhitelistValueProjector", Steps + "BlacklistKeyProjector",
            Steps + "BlacklistValueProjector", Steps + "field.renaming.RenameByMapping", Steps + "field.renaming.RenameByRegExp",
            Steps + "field.renaming.RenameByRegex",
        ])]
    public IReadOnlyList<string> Chain { get; init; } = [Steps + "DocumentIdAdder"];

    [Setting("key.projection.type", "The default of document.id.strategy.partial.key.projection.type.",
        Group = Processing, Importance = Low, OneOf = ["none", "allowlist", "blocklist", "whitelist", "blacklist"])]
    public string KeyProjection { get; init; } = "none";

    [Setting("key.projection.list", "The paths that a key projector keeps or drops. They can contain * and **.",
        Group = Processing, Importance = Low)]
    public IReadOnlyList<string> KeyFields { get; init; } = [];

    [Setting("value.projection.type", "The default of document.id.strategy.partial.value.projection.type.",
        Group = Processing, Importance = Low, OneOf = ["none", "allowlist", "blocklist", "whitelist", "blacklist"])]
    public string ValueProjection { get; init; } = "none";

    [Setting("value.projection.list", "The paths that a value projector keeps or drops. They can contain * and **.", Group = Processing)]
    public IReadOnlyList<string> ValueFields { get; init; } = [];

    [Setting("field.renamer.mapping", "For RenameByMapping: [{\"oldName\": \"value.a.b\", \"newName\": \"c\"}].",
        Group = Processing, Importance = Low)]
    public string RenameMappings { get; init; } = "[]";

    [Setting("field.renamer.regexp", "For RenameByRegExp: [{\"regexp\": \"value\\\\..*\", \"pattern\": \"-\", \"replace\": \"_\"}].",
        Group = Processing, Importance = Low)]
    public string RenamePatterns { get; init; } = "[]";

    [Setting("timeseries.timefield", "The field with each measurement's date. With it, new collections are time series.", Group = Series)]
    public string TimeField { get; init; } = "";

    [Setting("timeseries.metafield", "The field that identifies a series.", Group = Series, Importance = Low)]
    public string MetaField { get; init; } = "";

    [Setting("timeseries.granularity", "The usual time between the measurements of a series.",
        Group = Series, Importance = Low, OneOf = ["", "seconds", "minutes", "hours"])]
    public string Granularity { get; init; } = "";

    [Setting("timeseries.expire.after.seconds", "The age at which MongoDB deletes measurements, or 0.",
        Group = Series, Importance = Low, Min = 0)]
    public long ExpireAfterSeconds { get; init; }

    [Setting("timeseries.timefield.auto.convert", "Converts milliseconds or text in the time field to a date.",
        Group = Series, Importance = Low)]
    public bool ConvertsTime { get; init; }

    [Setting("timeseries.timefield.auto.convert.date.format", "The Java pattern of that text. The default is ISO 8601.",
        Group = Series, Importance = Low)]
    public string TimeFormat { get; init; } = "";

    /// <summary>Returns a Java class's name without its package.</summary>
    public static string SimpleName(string javaClass) => javaClass[(javaClass.LastIndexOf('.') + 1)..];
}
