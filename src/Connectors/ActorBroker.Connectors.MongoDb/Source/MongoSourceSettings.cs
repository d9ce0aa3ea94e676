using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>The source's options, checked against each other and parsed.</summary>
internal sealed class MongoSourceSettings
{
    private const string Overrides = "snapshot.collection.filter.overrides";

    /// <exception cref="PluginSettingsException">A setting is invalid.</exception>
    public MongoSourceSettings(MongoSourceOptions options, PluginContext context)
    {
        (Options, Context) = (options, context);
        Require(options.TopicPrefix.Length > 0, "topic.prefix", "Missing required configuration \"topic.prefix\".");
        Require(Topic(options.TopicPrefix) == options.TopicPrefix, "topic.prefix",
            "Use only letters, digits, dots, hyphens and underscores.");
        Require(options.ConnectionString.Length + options.Hosts.Length > 0, "mongodb.connection.string",
            "Missing required configuration \"mongodb.connection.string\".");
        Require(options is not { OversizeMode: "skip", SkipThreshold: 0 }, "cursor.oversize.skip.threshold",
            "Set the size in bytes above which changes are skipped.");
        options.CheckSignalChannels(context);
        Gaps = new(options, context);
        Requests = new(Gaps, streams: options.SnapshotMode != "initial_only");
        if (options is { Scope: "deployment", Target.Length: > 0 })
        {
            context.WarnAboutSetting("capture.target", "It has no effect unless capture.scope is database or collection.");
        }

        Endpoint = CreateEndpoint();
        Collections = new(options);
        Fields = FieldRule.Parse(options.ExcludedFields, options.RenamedFields);
        Pipeline = BsonCodec.ParseListSetting("cursor.pipeline", options.Pipeline);
        SnapshotCollections = new("snapshot.include.collection.list", options.SnapshotCollections);
        Require(options.FilteredCollections.All(options.SnapshotFilters.ContainsKey), Overrides,
            $"Give each listed collection a filter in {Overrides}.DATABASE.COLLECTION.");
        Require(options.SnapshotFilters.Keys.All(options.FilteredCollections.Contains), Overrides,
            $"List each collection that has a filter in {Overrides}.DATABASE.COLLECTION.");
        SnapshotFilters = options.SnapshotFilters.ToDictionary(
            static filter => filter.Key,
            static filter => BsonCodec.ParseListSetting($"{Overrides}.{filter.Key}", $"[{filter.Value}]") is [var query]
                ? query
                : throw new PluginSettingsException($"{Overrides}.{filter.Key}", "Expected one JSON object."));
    }

    public MongoSourceOptions Options { get; }

    public PluginContext Context { get; }

    public CaptureGaps Gaps { get; }

    public CaptureRequests Requests { get; }

    public MongoEndpoint Endpoint { get; }

    public CollectionFilter Collections { get; }

    public FieldRule[] Fields { get; }

    public BsonDocument[] Pipeline { get; }

    public NamePatterns SnapshotCollections { get; }

    public Dictionary<string, BsonDocument> SnapshotFilters { get; }

    /// <summary>Gets the bytes of documents after which a batch ends. Their records are several times as large.</summary>
    public long MaxBatchBytes => Math.Min(Context.BufferLimitBytes / 16, Options.MaxQueueBytes > 0 ? Options.MaxQueueBytes : long.MaxValue);

    public string Topic(params string[] parts) => string.Concat(
        string.Join(Options.TopicDelimiter, parts).Select(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));

    public static void Require(bool condition, string setting, string message)
    {
        if (!condition)
        {
            throw new PluginSettingsException(setting, message);
        }
    }

    private MongoEndpoint CreateEndpoint()
    {
        var (setting, text) = Options.ConnectionString.Length > 0
            ? ("mongodb.connection.string", Options.ConnectionString)
            : ("mongodb.hosts", FromHosts());
        return new(setting, text, Context)
        {
            TrustStore = new("mongodb.ssl.truststore", Options.TrustStore, Options.TrustStorePassword),
            KeyStore = new("mongodb.ssl.keystore", Options.KeyStore, Options.KeyStorePassword),
            VerifiesHost = !Options.AllowsInvalidHost,
            Adjust = Adjust,
        };
    }

    private string FromHosts()
    {
        if (Options.Hosts.Contains("://", StringComparison.Ordinal))
        {
            return Options.Hosts;
        }

        Require(!Options.Hosts.Contains(';'), "mongodb.hosts", "Shards are read through mongos. Put it in mongodb.connection.string.");
        var slash = Options.Hosts.IndexOf('/');
        var hosts = Options.Hosts[(slash + 1)..].Split(',', StringSplitOptions.TrimEntries);
        return !Options.DiscoversMembers ? $"mongodb://{hosts[0]}/?directConnection=true"
            : $"mongodb://{string.Join(',', hosts)}/" + (slash > 0 ? "?replicaSet=" + Uri.EscapeDataString(Options.Hosts[..slash]) : "");
    }

    private void Adjust(MongoClientSettings client)
    {
        if (Options.User.Length > 0 && client.Credential is null)
        {
            client.Credential = MongoCredential.CreateCredential(Options.AuthSource, Options.User, Options.Password);
        }

        client.UseTls |= Options.UsesTls;
        client.ConnectTimeout = Options.ConnectTimeout ?? client.ConnectTimeout;
        client.ServerSelectionTimeout = Options.SelectionTimeout ?? client.ServerSelectionTimeout;
        client.SocketTimeout = Options.SocketTimeout ?? client.SocketTimeout;
        client.HeartbeatInterval = Options.MonitorInterval ?? client.HeartbeatInterval;
    }
}
