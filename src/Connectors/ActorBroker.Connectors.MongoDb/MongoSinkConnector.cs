using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Sink;

namespace ActorBroker.Connectors.MongoDb;

/// <summary>Writes records to MongoDB, with the settings of MongoDB's own sink.</summary>
[Plugin("com.mongodb.kafka.connect.MongoSinkConnector")]
internal sealed class MongoSinkConnector : MongoSinkBase<MongoSinkOptions>
{
    private readonly Dictionary<string, TopicWritePlan> overridden = [];
    private TopicWritePlan? common;

    protected override TopicWritePlan PlanOf(string topic) =>
        overridden.GetValueOrDefault(topic) ?? (common ??= new(Options, Ids, Context));

    protected override void Configure()
    {
        Endpoint = new("connection.uri", Options.Uri, Context)
        {
            TrustStore = new("connection.ssl.truststore", Options.TrustStore, Options.TrustStorePassword),
            KeyStore = new("connection.ssl.keystore", Options.KeyStore, Options.KeyStorePassword),
            Adjust = RequireAcknowledgements("connection.uri"),
        };
        foreach (var (topic, options) in ReadOverrides())
        {
            try
            {
                overridden[topic] = new(options, Ids, Context);
            }
            catch (PluginSettingsException error)
            {
                throw new PluginSettingsException(error.Errors[0].Setting, $"For the topic {topic}: {error.Errors[0].Message}");
            }
        }

        // The common settings need not be complete if every topic has its own.
        var topics = Context.ConnectorSettings.GetValueOrDefault("topics")?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (overridden.Count == 0 || !topics.All(overridden.ContainsKey))
        {
            common = new(Options, Ids, Context);
        }
    }

    private Dictionary<string, MongoSinkOptions> ReadOverrides()
    {
        // A topic's name can contain dots, so the longest setting at the end of the name decides where the topic ends.
        var definition = OptionsDefinition.Of(typeof(MongoSinkOptions));
        string[] ignored = ["mongo.errors.log.enable", "errors.log.enable", "max.num.retries", "retries.defer.timeout"];
        var names = definition.Settings.Select(static setting => setting.Name)
            .Where(static name => !name.StartsWith("connection.", StringComparison.Ordinal))
            .Concat(ignored).Append("errors.tolerance").OrderByDescending(static name => name.Length).ToList();
        Dictionary<string, MongoSinkOptions> topics = [];
        foreach (var (suffix, value) in Options.TopicOverrides)
        {
            var setting = MongoSinkOptions.Overrides + suffix;
            var name = names.Find(name => suffix.EndsWith("." + name, StringComparison.Ordinal)) ?? throw new PluginSettingsException(
                setting, "Expected topic.override.TOPIC.SETTING, with a setting of this sink other than those of the connection.");
            if (definition.Find(name == "errors.tolerance" ? "mongo." + name : name) is not { } option)
            {
                Context.WarnAboutSetting(setting, $"The setting {name} is ignored for a single topic.");
                continue;
            }

            try
            {
                var topic = suffix[..^(name.Length + 1)];
                option.Property.SetValue(topics[topic] = topics.GetValueOrDefault(topic) ?? Options with { }, option.Parse(value));
            }
            catch (FormatException error)
            {
                throw new PluginSettingsException(setting, error.Message);
            }
        }

        return topics;
    }
}
