using System.Collections.ObjectModel;
using static ActorBroker.Connect.SettingImportance;

namespace ActorBroker.Connect.Runtime;

internal enum ErrorTolerance
{
    None,
    All,
}

internal enum TransactionBoundary
{
    Poll,
    Interval,
    Connector,
}

/// <summary>The settings that the worker defines for every connector.</summary>
internal sealed class FrameworkOptions
{
    public const string Common = "Common";
    public const string ErrorHandling = "Error Handling";
    public const string VersionHelp = "The plug-in's version or version range. The default is the newest installed.";

    [Setting("name", "The connector's unique name.", Group = Common, Importance = High)]
    public required string Name { get; init; }

    [Setting("connector.class", "The connector's full or short class name.", Group = Common, Importance = High)]
    public required string Class { get; init; }

    [Setting("connector.plugin.version", VersionHelp, Group = Common)]
    public string? Version { get; init; }

    [Setting("tasks.max", "The maximum number of tasks.", Min = 1, Group = Common, Importance = High)]
    public int MaxTasks { get; init; } = 1;

    [Setting("tasks.max.enforce", "Whether a connector fails if it plans more than tasks.max tasks.", Group = Common, Importance = Low)]
    public bool EnforcesMaxTasks { get; init; } = true;

    [Setting("key.converter", "The converter for keys. The default is the worker's.", Group = Common, Importance = Low)]
    public string? KeyConverter { get; init; }

    [Setting("key.converter.plugin.version", VersionHelp, Group = Common, Importance = Low)]
    public string? KeyConverterVersion { get; init; }

    [Setting("value.converter", "The converter for values. The default is the worker's.", Group = Common, Importance = Low)]
    public string? ValueConverter { get; init; }

    [Setting("value.converter.plugin.version", VersionHelp, Group = Common, Importance = Low)]
    public string? ValueConverterVersion { get; init; }

    [Setting("header.converter", "The converter for headers. The default is the worker's.", Group = Common, Importance = Low)]
    public string? HeaderConverter { get; init; }

    [Setting("header.converter.plugin.version", VersionHelp, Group = Common, Importance = Low)]
    public string? HeaderConverterVersion { get; init; }

    [Setting("transforms", "The aliases of the transforms, in the order in which they run.", Group = "Transforms", Importance = Low)]
    public IReadOnlyList<string> Transforms { get; init; } = [];

    [Setting("predicates", "The aliases of the predicates that transforms use.", Group = "Predicates", Importance = Low)]
    public IReadOnlyList<string> Predicates { get; init; } = [];

    [Setting("config.action.reload", "What happens when a provided value expires. The built-in providers' values never expire.",
        OneOf = ["none", "restart"], Group = Common, Importance = Low)]
    public string ReloadAction { get; init; } = "restart";

    [Setting("errors.retry.timeout", "How long a converter or transform is retried, in milliseconds; -1 for no limit.",
        Min = -1, Group = ErrorHandling)]
    public long RetryTimeoutMs { get; init; }

    [Setting("errors.retry.delay.max.ms", "The longest delay between retries.", Min = 0, Group = ErrorHandling)]
    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromMinutes(1);

    [Setting("errors.tolerance", "Whether a bad record fails the task (none) or is skipped (all).", Group = ErrorHandling)]
    public ErrorTolerance Tolerance { get; init; }

    [Setting("errors.log.enable", "Whether each bad record is logged.", Group = ErrorHandling)]
    public bool LogsErrors { get; init; }

    [Setting("errors.log.include.messages", "Whether the log includes a source record's key and value, or a sink record's timestamp.",
        Group = ErrorHandling)]
    public bool LogsRecords { get; init; }
}

/// <summary>The settings that the worker defines for sources.</summary>
internal sealed class SourceFrameworkOptions
{
    private const string ExactlyOnce = "Exactly Once Support";

    [Setting("topic.creation.groups", "The aliases of the rules for new topics, in order.", Group = "Topic Creation", Importance = Low)]
    public IReadOnlyList<string> TopicGroups { get; init; } = [];

    [Setting("exactly.once.support", "With required, the connector is rejected unless it delivers exactly once.",
        OneOf = ["requested", "required"], Group = ExactlyOnce)]
    public string ExactlyOnceSupport { get; init; } = "requested";

    [Setting("transaction.boundary", "Whether each batch, an interval or the connector ends a transaction.", Group = ExactlyOnce)]
    public TransactionBoundary Boundary { get; init; }

    [Setting("transaction.boundary.interval.ms", "The interval between commits. The default is the worker's offset flush interval.",
        Min = 0, Group = ExactlyOnce, Importance = Low)]
    public TimeSpan? BoundaryInterval { get; init; }

    [Setting("offsets.storage.topic", "A separate topic for the connector's offsets.", Group = "offsets.topic", Importance = Low)]
    public string? OffsetsTopic { get; init; }
}

/// <summary>The settings that the worker defines for sinks.</summary>
internal sealed class SinkFrameworkOptions
{
    public const string DeadLetterSetting = "errors.deadletterqueue.topic.name";

    [Setting("topics", "The topics to read.", Group = FrameworkOptions.Common, Importance = High)]
    public IReadOnlyList<string> Topics { get; init; } = [];

    [Setting("topics.regex", "A regular expression for the topics to read.", Group = FrameworkOptions.Common, Importance = High)]
    public string TopicPattern { get; init; } = "";

    [Setting(DeadLetterSetting, "The topic for records that errors.tolerance=all skips.", Group = FrameworkOptions.ErrorHandling)]
    public string DeadLetterTopic { get; init; } = "";

    [Setting("errors.deadletterqueue.topic.replication.factor", "The replicas of a new dead-letter topic, up to the number of brokers.",
        Min = -1, Group = FrameworkOptions.ErrorHandling)]
    public short DeadLetterReplicas { get; init; } = 3;

    [Setting("errors.deadletterqueue.context.headers.enable", "Whether dead letters have headers that describe the error.",
        Group = FrameworkOptions.ErrorHandling)]
    public bool DeadLetterHeaders { get; init; }
}

/// <summary>The settings that select the plug-in of a transform's or predicate's alias.</summary>
internal sealed class AliasOptions
{
    [Setting("type", "The plug-in's class name.", Importance = High)]
    public required string Type { get; init; }

    [Setting("plugin.version", FrameworkOptions.VersionHelp, Importance = High)]
    public string? Version { get; init; }
}

/// <summary>The settings that make a transform conditional (KIP-585).</summary>
internal sealed class TransformConditionOptions
{
    [Setting("negate", "Whether the transform applies to the records that the predicate rejects.")]
    public bool Negate { get; init; }

    [Setting("predicate", "The alias of the predicate that selects the records to transform.")]
    public string? Predicate { get; init; }
}

/// <summary>One group of <c>topic.creation.*</c> settings (KIP-158).</summary>
internal sealed class TopicGroupOptions
{
    [Setting("include", "Regular expressions for the group's topics.", Importance = Low)]
    public IReadOnlyList<string> Include { get; init; } = [];

    [Setting("exclude", "Regular expressions for topics that are not in the group.", Importance = Low)]
    public IReadOnlyList<string> Exclude { get; init; } = [];

    [Setting("replication.factor", "The replicas of a new topic; -1 for the broker's default.", Min = -1, Importance = Low)]
    public short? Replicas { get; init; }

    [Setting("partitions", "The partitions of a new topic; -1 for the broker's default.", Min = -1, Importance = Low)]
    public int? Partitions { get; init; }

    [Setting("", "The settings of a new topic.")]
    public IReadOnlyDictionary<string, string> Configs { get; init; } = ReadOnlyDictionary<string, string>.Empty;
}
