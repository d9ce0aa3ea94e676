using System.Globalization;
using ActorBroker.Model.Options;

namespace ActorBroker.Model.Configs;

/// <summary>The settings that single groups can have (resource type GROUP), by their Kafka names. What a group does not say its brokers do.</summary>
public static class GroupConfigs
{
    public const string ConsumerSessionTimeout = "consumer.session.timeout.ms";
    public const string ConsumerHeartbeatInterval = "consumer.heartbeat.interval.ms";
    public const string ConsumerAssignmentInterval = "consumer.assignment.interval.ms";

    public const string ShareSessionTimeout = "share.session.timeout.ms";
    public const string ShareHeartbeatInterval = "share.heartbeat.interval.ms";
    public const string ShareAssignmentInterval = "share.assignment.interval.ms";
    public const string ShareRecordLockDuration = "share.record.lock.duration.ms";
    public const string ShareDeliveryCountLimit = "share.delivery.count.limit";
    public const string SharePartitionMaxRecordLocks = "share.partition.max.record.locks";
    public const string ShareAutoOffsetReset = "share.auto.offset.reset";
    public const string ShareIsolationLevel = "share.isolation.level";
    public const string ShareRenewAcknowledgeEnable = "share.renew.acknowledge.enable";

    public const string ShareRedeliveryBackoff = "share.redelivery.backoff.ms";
    public const string ShareRedeliveryBackoffMax = "share.redelivery.backoff.max.ms";
    public const string SharePartitionMaxDelayedRecords = "share.partition.max.delayed.records";

    public const string ShareDeliveryTimeHeader = "share.delivery.time.header.name";

    public const string SharePriorityHeader = "share.priority.header.name";
    public const string SharePriorityWindow = "share.priority.window.records";

    public const string ShareDuplicateIdHeader = "share.duplicate.detection.header.name";
    public const string ShareDuplicateWindow = "share.duplicate.detection.window.ms";

    public const string DeadLetterTopic = "errors.deadletterqueue.topic.name";
    public const string DeadLetterCopyRecord = "errors.deadletterqueue.copy.record.enable";

    public const string StreamsSessionTimeout = "streams.session.timeout.ms";
    public const string StreamsHeartbeatInterval = "streams.heartbeat.interval.ms";
    public const string StreamsAssignmentInterval = "streams.assignment.interval.ms";
    public const string StreamsInitialRebalanceDelay = "streams.initial.rebalance.delay.ms";
    public const string StreamsStandbyReplicas = "streams.num.standby.replicas";

    /// <summary>A day.</summary>
    private const int MaxDelayMs = 86_400_000;

    private static readonly IReadOnlyList<Entry> Entries =
    [
        new(new(ConsumerSessionTimeout, ConfigType.Int, "45000", "Milliseconds that a member may be silent.") { Min = 1, Synonyms = [new("group.consumer.session.timeout.ms")] },
            static options => (options.Groups.Consumer.MinSessionTimeoutMs, options.Groups.Consumer.MaxSessionTimeoutMs)),
        new(new(ConsumerHeartbeatInterval, ConfigType.Int, "5000", "Milliseconds between two heartbeats of a member.") { Min = 1, Synonyms = [new("group.consumer.heartbeat.interval.ms")] },
            static options => (options.Groups.Consumer.MinHeartbeatIntervalMs, options.Groups.Consumer.MaxHeartbeatIntervalMs)),
        new(new(ConsumerAssignmentInterval, ConfigType.Int, "1000", "Shortest milliseconds between two assignments.") { Min = 0, Synonyms = [new(BrokerConfigs.ConsumerAssignmentInterval)] },
            static options => (options.Groups.Consumer.MinAssignmentIntervalMs, options.Groups.Consumer.MaxAssignmentIntervalMs)),
        OfShares(ShareSessionTimeout, "45000", "Milliseconds that a member may be silent.", static shares => (shares.MinSessionTimeoutMs, shares.MaxSessionTimeoutMs)),
        OfShares(ShareHeartbeatInterval, "5000", "Milliseconds between two heartbeats of a member.", static shares => (shares.MinHeartbeatIntervalMs, shares.MaxHeartbeatIntervalMs)),
        OfShares(ShareAssignmentInterval, "1000", "Shortest milliseconds between two assignments.", static shares => (shares.MinAssignmentIntervalMs, shares.MaxAssignmentIntervalMs)),
        OfShares(ShareRecordLockDuration, "30000", "Milliseconds for which a member has a record.", static shares => (shares.MinRecordLockDurationMs, shares.MaxRecordLockDurationMs)),
        OfShares(ShareDeliveryCountLimit, "5", "Deliveries of a record before it is given up.", static shares => (shares.MinDeliveryCountLimit, shares.MaxDeliveryCountLimit)),
        OfShares(SharePartitionMaxRecordLocks, "2000", "Records of a partition that the group may have out.", static shares => (shares.MinPartitionMaxRecordLocks, shares.MaxPartitionMaxRecordLocks)),
        new(new(ShareAutoOffsetReset, ConfigType.String, "latest", "Where the group begins with a partition that it has never read: latest, earliest, or by_duration: and how far back, as PT1H.")
            { Rule = static text => ShareGroupConfig.TryParseStart(text, out _, out _) ? null : "it must be latest, earliest or by_duration: with a duration of ISO 8601" }),
        new(new(ShareIsolationLevel, ConfigType.String, "read_uncommitted", "Whether members get the records of transactions that are not committed.") { Allowed = ["read_committed", "read_uncommitted"] }),
        OfStreams(StreamsSessionTimeout, "45000", 1, "Milliseconds that a member may be silent.", static streams => (streams.MinSessionTimeoutMs, streams.MaxSessionTimeoutMs)),
        OfStreams(StreamsHeartbeatInterval, "5000", 1, "Milliseconds between two heartbeats of a member.", static streams => (streams.MinHeartbeatIntervalMs, streams.MaxHeartbeatIntervalMs)),
        OfStreams(StreamsAssignmentInterval, "1000", 0, "Shortest milliseconds between two assignments.", static streams => (streams.MinAssignmentIntervalMs, streams.MaxAssignmentIntervalMs)),
        OfStreams(StreamsInitialRebalanceDelay, "3000", 0, "Milliseconds that an empty group waits for more members.", static _ => (0, int.MaxValue)),
        OfStreams(StreamsStandbyReplicas, "0", 0, "Standby tasks for each task with state.", static streams => (0, streams.MaxStandbyReplicas)),
        new(new(ShareRenewAcknowledgeEnable, ConfigType.Boolean, "true", "Whether members may keep records for longer.")),
        new(new(ShareRedeliveryBackoff, ConfigType.Int, "0", "Milliseconds that a record waits when it comes back after its first delivery; twice as long after each further one. 0 for no wait. Not one of Kafka's settings.")
            { Min = 0, Max = MaxDelayMs }),
        new(new(ShareRedeliveryBackoffMax, ConfigType.Int, "60000", "Most milliseconds that a record waits between two deliveries. Not one of Kafka's settings.") { Min = 0, Max = MaxDelayMs }),
        new(new(SharePartitionMaxDelayedRecords, ConfigType.Int, "10000", "Records of a partition that may wait for their time; while there are so many, the group gets no new ones. Not one of Kafka's settings.")
            { Min = 1, Max = 50_000 }),
        new(new(ShareDeliveryTimeHeader, ConfigType.String, "", "Header of a record that says when it may be delivered, as milliseconds since 1970 or a time of ISO 8601; empty for none. Not one of Kafka's settings.")),
        new(new(SharePriorityHeader, ConfigType.String, "", "Header of a record that gives its priority, from 0 to 255: higher ones are delivered first; empty for none. Not one of Kafka's settings.")),
        new(new(SharePriorityWindow, ConfigType.Int, "1000", "Records of a partition that wait at a time, and of which those of the highest priority are delivered first. Not one of Kafka's settings.") { Min = 1, Max = 10_000 }),
        new(new(ShareDuplicateIdHeader, ConfigType.String, "", "Header of a record that holds its id: of those with the same id in a partition, the first is delivered; empty for none. Not one of Kafka's settings.")),
        new(new(ShareDuplicateWindow, ConfigType.Int, "600000", "Milliseconds after a record for which others with its id are not delivered. Not one of Kafka's settings.") { Min = 1, Max = 7 * MaxDelayMs }),
        new(new(DeadLetterTopic, ConfigType.String, "", "Topic that gets records that members of a share group reject, or that were delivered too often; empty for none.")
            { Rule = static name => name.Length == 0 ? null : name.StartsWith("__", StringComparison.Ordinal) ? "a dead-letter topic must not begin with '__'" : TopicName.Problem(name) }),
        new(new(DeadLetterCopyRecord, ConfigType.Boolean, "false", "Whether the dead-letter topic gets key, value and headers of the record, too, and not only where it was and why it was given up.")),
    ];

    private static readonly Dictionary<string, Entry> ByName = Entries.ToDictionary(static entry => entry.Definition.Name);

    /// <summary>Null when a group may have all of these settings, else what is wrong with one of them.</summary>
    /// <param name="options">The broker's, which say in which limits groups may differ.</param>
    public static string? Problem(IReadOnlyDictionary<string, string> settings, BrokerOptions options)
    {
        foreach (var (name, value) in settings)
        {
            if (!ByName.TryGetValue(name, out var entry))
            {
                return $"Unknown group config name: {name}";
            }

            if (entry.Definition.Problem(value) is { } problem)
            {
                return problem;
            }

            if (entry.Limits?.Invoke(options) is var (min, max) && (Number(value) < min || Number(value) > max))
            {
                return $"{name} must be between {min} and {max}, not {value}.";
            }
        }

        return ValueOf(ConsumerHeartbeatInterval, settings, options) >= ValueOf(ConsumerSessionTimeout, settings, options) ? $"{ConsumerSessionTimeout} must be greater than {ConsumerHeartbeatInterval}."
            : ValueOf(ShareHeartbeatInterval, settings, options) >= ValueOf(ShareSessionTimeout, settings, options) ? $"{ShareSessionTimeout} must be greater than {ShareHeartbeatInterval}."
            : ValueOf(StreamsHeartbeatInterval, settings, options) >= ValueOf(StreamsSessionTimeout, settings, options) ? $"{StreamsSessionTimeout} must be greater than {StreamsHeartbeatInterval}."
            : ValueOf(ShareRedeliveryBackoff, settings) > ValueOf(ShareRedeliveryBackoffMax, settings) ? $"{ShareRedeliveryBackoffMax} must not be less than {ShareRedeliveryBackoff}."
            : settings.GetValueOrDefault(DeadLetterTopic, "").Trim() is { Length: > 0 } topic && !topic.StartsWith(options.ShareGroups.DeadLetterTopicPrefix, StringComparison.Ordinal)
                ? $"{DeadLetterTopic} must begin with '{options.ShareGroups.DeadLetterTopicPrefix}' (errors.deadletterqueue.topic.name.prefix), not {topic}."
            : null;
    }

    /// <summary>The value of a number that brokers set, too: the group's own, else the broker's. One that lies outside the present limits counts as the nearest limit.</summary>
    public static int ValueOf(string name, IReadOnlyDictionary<string, string> settings, BrokerOptions options)
    {
        var entry = ByName[name];
        var (min, max) = entry.Limits!(options);
        return Math.Clamp(Number(settings.TryGetValue(name, out var own) ? own : BrokerConfigs.ValueOf(options, entry.Definition.Synonyms[0].Name)!), min, Math.Max(min, max));
    }

    /// <summary>The value of a number that groups alone set.</summary>
    public static int ValueOf(string name, IReadOnlyDictionary<string, string> settings) => Number(settings.GetValueOrDefault(name, ByName[name].Definition.Default!));

    /// <summary>All settings of a group with these of its own.</summary>
    /// <param name="options">The broker's, with what was set at run time.</param>
    public static IEnumerable<DescribedConfig> Describe(IReadOnlyDictionary<string, string> settings, BrokerOptions options)
    {
        foreach (var (definition, _) in Entries)
        {
            var synonym = definition.Synonyms is [var first, ..] ? first.Name : definition.Name;
            var synonyms = new List<ConfigSynonym>(3);
            if (settings.TryGetValue(definition.Name, out var own))
            {
                synonyms.Add(new(definition.Name, own, ConfigSource.Group));
            }

            if (BrokerConfigs.ValueOf(options, synonym) is { } supplied && supplied != definition.Default)
            {
                synonyms.Add(new(synonym, supplied, ConfigSource.StaticBroker));
            }

            synonyms.Add(new(synonym, definition.Default, ConfigSource.Default));
            yield return new(definition, synonyms[0].Value, synonyms[0].Source, IsReadOnly: false, synonyms);
        }
    }

    private static Entry OfShares(string name, string otherwise, string documentation, Func<ShareOptions, (int Min, int Max)> limits) =>
        new(new(name, ConfigType.Int, otherwise, documentation) { Min = 0, Synonyms = [new($"group.{name}")] }, options => limits(options.ShareGroups));

    private static Entry OfStreams(string name, string otherwise, int min, string documentation, Func<StreamsGroupOptions, (int Min, int Max)> limits) =>
        new(new(name, ConfigType.Int, otherwise, documentation) { Min = min, Synonyms = [new($"group.{name}")] }, options => limits(options.Groups.Streams));

    private static int Number(string value) => int.Parse(value.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    /// <param name="Limits">The lowest and the highest value that the broker allows; null where it has no word in it.</param>
    private sealed record Entry(ConfigDefinition Definition, Func<BrokerOptions, (int Min, int Max)>? Limits = null);
}
