using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.MongoDb.Sink;

namespace ActorBroker.Connectors.MongoDb;

/// <summary>The settings of Debezium's MongoDB sink.</summary>
[FixedSetting("collection.naming.strategy", "io.debezium.sink.naming.DefaultCollectionNamingStrategy", Advice = "Use RegexRouter instead.")]
[FixedSetting("column.naming.strategy", "io.debezium.sink.naming.DefaultColumnNamingStrategy",
    "io.debezium.connector.mongodb.sink.naming.DefaultColumnNamingStrategy")]
[RejectedSettings("Exclude the columns in the source instead.", "field.include.list", "field.exclude.list")]
[RejectedSettings("Put the credentials and the TLS options into mongodb.connection.string.", "mongodb.user", "mongodb.password",
    "mongodb.ssl.*")]
internal sealed class DebeziumMongoSinkOptions
{
    [Setting("mongodb.connection.string", "The connection string, such as mongodb://user:password@host:27017/?replicaSet=rs0.",
        Group = "Connection")]
    public required string ConnectionString { get; init; }

    [Setting("sink.database", "The database.", Group = "Namespace")]
    public required string Database { get; init; }

    [Setting("collection.name.format", "The collection, in which ${topic} is the topic with underscores for its dots.",
        Group = "Namespace", Aliases = ["table.name.format"])]
    public string CollectionFormat { get; init; } = "${topic}";

    [Setting("batch.size", "The most writes in one request.", Group = "Writes", Importance = SettingImportance.Low, Min = 0)]
    public int BatchSize { get; init; } = 2048;

    [Setting(UnavailableValue.Setting, "Debezium's marker for an unchanged large value. A field with it keeps its stored value.",
        Group = "Writes", Importance = SettingImportance.Low)]
    public string Placeholder { get; init; } = UnavailableValue.DefaultText;
}

/// <summary>Applies the changes of relational tables to collections, with the settings of Debezium's sink.</summary>
[Plugin("io.debezium.connector.mongodb.MongoDbSinkConnector")]
internal sealed class DebeziumMongoSink : MongoSinkBase<DebeziumMongoSinkOptions>
{
    private const string Topic = "${topic}";

    private TopicWritePlan plan = null!;

    protected override TopicWritePlan PlanOf(string topic) => plan;

    protected override void Configure()
    {
        const string Setting = "mongodb.connection.string";
        Endpoint = new(Setting, Options.ConnectionString, Context) { Adjust = RequireAcknowledgements(Setting) };
        var options = new MongoSinkOptions
        {
            Uri = Options.ConnectionString,
            Database = Options.Database,
            Handler = ChangeHandlers.Relational,
            MaxBatchSize = Options.BatchSize,
            Placeholder = Options.Placeholder,
        };
        try
        {
            plan = new(options, Ids, Context, topic => Options.CollectionFormat.Replace(Topic, topic.Replace('.', '_')));
        }
        catch (PluginSettingsException error) when (error.Errors is [{ Setting: "database" or "collection" } invalid])
        {
            throw new PluginSettingsException(invalid.Setting == "database" ? "sink.database" : "collection.name.format", invalid.Message);
        }
    }
}
