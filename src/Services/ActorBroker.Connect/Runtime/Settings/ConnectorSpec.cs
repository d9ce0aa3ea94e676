using ActorBroker.Connect.Data;
using ActorBroker.Connect.Plugins;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>A connector's parsed settings. Parsing collects all errors instead of stopping at the first.</summary>
internal sealed class ConnectorSpec
{
    private readonly TaskRuntime runtime;
    private readonly PluginContext context;
    private readonly ConnectorSettingsReader reader;

    /// <exception cref="PluginSettingsException">The connector's class is not installed.</exception>
    public ConnectorSpec(TaskRuntime runtime, PluginContext context)
    {
        (this.runtime, this.context) = (runtime, context);
        reader = new ConnectorSettingsReader(context.ConnectorSettings);

        // JSON has no comments, so tutorials annotate their configurations with such members.
        reader.Take("_comment");
        Common = reader.Bind<FrameworkOptions>();
        var entry = runtime.Catalog.Resolve(PluginKind.Connector, Common.Class, "connector.class", Common.Version);
        reader.Amend("connector.plugin.version", "STRING", entry.Version);
        IsSink = entry.Kind == PluginKind.Sink;
        if (IsSink)
        {
            ReadSink();
        }
        else
        {
            ReadSource();
        }

        Pipeline = new PipelineSpec(reader, Common, runtime.Catalog, runtime.Options.Defaults);
        Clients = new ClientOverrides(reader, runtime.Options.Defaults, runtime.Worker, IsExactlyOnce);
        reader.Describe(entry.Options, "", null);
        Plugin = new PluginSpec(entry, "", reader.Take(""));
        reader.RejectMisspelled("", Plugin.Settings.Keys.Where(name => entry.Options.Find(name) is null), IsSink
            ? ["transforms", "predicates", SinkFrameworkOptions.DeadLetterSetting]
            : ["transforms", "predicates", "exactly.once.support"]);
    }

    public string Name => context.ConnectorName;

    public bool IsSink { get; }

    public bool IsExactlyOnce => !IsSink && runtime.Options.ExactlyOnceSources && runtime.OffsetFile is null;

    public PluginSpec Plugin { get; }

    public PipelineSpec Pipeline { get; }

    public ClientOverrides Clients { get; }

    public FrameworkOptions Common { get; }

    public SourceFrameworkOptions Source { get; private set; } = new();

    public SinkFrameworkOptions Sink { get; private set; } = new();

    /// <summary>Gets the rules for new topics, or null if the broker creates them.</summary>
    public TopicCreationRules? TopicCreation { get; private set; }

    public JavaRegex? TopicPattern { get; private set; }

    /// <summary>Gets the source's separate offsets topic, or null if it uses the worker's store.</summary>
    public string? OwnOffsetsTopic => Source.OffsetsTopic is { Length: > 0 } topic && topic != runtime.Options.OffsetTopic ? topic : null;

    public string SinkGroup => Clients.GroupId ?? DefaultGroupOf(Name);

    public static string DefaultGroupOf(string connector) => $"connect-{connector}";

    public static JavaRegex? ReadPattern(ConnectorSettingsReader reader, string setting, string pattern)
    {
        try
        {
            return new JavaRegex(pattern);
        }
        catch (ArgumentException error)
        {
            reader.Reject(setting, $"{setting} is not a valid regular expression: {error.Message}");
            return null;
        }
    }

    public void ThrowIfInvalid()
    {
        if (reader.Errors.Count > 0)
        {
            throw new PluginSettingsException(reader.Errors);
        }
    }

    /// <summary>Configures every plug-in once, to add its errors and warnings.</summary>
    public async Task<ConnectorCheck> ValidateAsync()
    {
        var observed = context with { OnSettingWarning = reader.Warnings.Add };
        foreach (var spec in Pipeline.All.Append(Plugin))
        {
            await using var plugin = reader.Try("", () => spec.Create<Plugin>(observed));
            if (plugin is SourceConnector source)
            {
                CheckGuarantees(source);
            }
        }

        return new ConnectorCheck(Plugin.Entry, reader.Described, reader.Errors)
        {
            Warnings = [.. reader.Warnings.Distinct().Where(warning => !reader.Errors.Exists(error => error.Setting == warning.Setting))],
        };
    }

    /// <summary>Adds an error for each guarantee that the settings require and the worker or connector cannot give.</summary>
    public void CheckGuarantees(SourceConnector source)
    {
        if (Source.ExactlyOnceSupport == "required" && !(IsExactlyOnce && source.SupportsExactlyOnce))
        {
            reader.Reject("exactly.once.support", IsExactlyOnce
                ? "The connector cannot deliver exactly once with these settings."
                : "Exactly-once sources are disabled. Set exactly.once.source.support=enabled on a distributed worker.");
        }

        if (Source.Boundary == TransactionBoundary.Connector && !source.DefinesTransactions)
        {
            reader.Reject("transaction.boundary", "The connector does not define transactions. Use the boundary poll or interval.");
        }
    }

    private void ReadSource()
    {
        Source = reader.Bind<SourceFrameworkOptions>();
        if (OwnOffsetsTopic is { } topic)
        {
            CheckOutputTopic("offsets.storage.topic", topic);
        }

        // This is a worker setting, but many connector configurations repeat it.
        const string Enable = TopicCreationRules.Prefix + "enable";
        var actual = runtime.Options.TopicCreation;
        var given = reader.Take("", static name => name == Enable).GetValueOrDefault(Enable);
        if (given is not null && (!bool.TryParse(given, out var wanted) || wanted != actual))
        {
            reader.Ignore(Enable, $"It is a worker setting, and is {(actual ? "true" : "false")} on this worker.");
        }

        if (Source.TopicGroups.Count > 0 || reader.Has(TopicCreationRules.Prefix))
        {
            TopicCreation = new TopicCreationRules(reader, Source.TopicGroups);
            if (!actual)
            {
                reader.Reject("topic.creation.groups", "Topic creation is disabled on this worker. Remove the topic.creation settings.");
            }
        }
    }

    private void ReadSink()
    {
        Sink = reader.Bind<SinkFrameworkOptions>();
        var (hasTopics, hasPattern) = (Sink.Topics.Count > 0, Sink.TopicPattern.Length > 0);
        if (hasTopics == hasPattern)
        {
            var message = hasTopics ? "Set only one of topics and topics.regex." : "A sink needs topics or topics.regex.";
            reader.Reject("topics", message);
            reader.Reject("topics.regex", message);
        }

        TopicPattern = hasPattern ? ReadPattern(reader, "topics.regex", Sink.TopicPattern) : null;
        foreach (var problem in Sink.Topics.Select(TopicName.Problem).OfType<string>())
        {
            reader.Reject("topics", $"Invalid topic in topics: {problem}");
        }

        if (Sink.DeadLetterTopic is { Length: > 0 } topic)
        {
            CheckOutputTopic(SinkFrameworkOptions.DeadLetterSetting, topic);
            if (Sink.Topics.Contains(topic) || TopicPattern?.IsMatch(topic) == true)
            {
                reader.Reject(hasTopics ? "topics" : "topics.regex", $"The sink must not read its own dead-letter topic, {topic}.");
            }
        }
    }

    private void CheckOutputTopic(string setting, string topic)
    {
        if (runtime.CheckOutputTopic(topic) is { } problem)
        {
            reader.Reject(setting, $"Invalid topic in {setting}: {problem}");
        }
    }
}
