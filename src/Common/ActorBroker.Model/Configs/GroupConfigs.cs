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
    public const string StreamsWarmupReplicas = "streams.num.warmup.replicas";
    public const string StreamsTaskOffsetInterval = "streams.task.offset.interval.ms";
    public const string StreamsAcceptableRecoveryLag = "streams.acceptable.recovery.lag";
    public const string StreamsRackTags = "streams.rack.aware.assignment.tags";
    public const string StreamsAssignor = "streams.assignor.name";

    internal const string Owner = "actorbroker.owner";
    internal const string Paused = "actorbroker.paused";

    /// <summary>A day.</summary>
    private const int MaxDelayMs = 86_400_000;

    private static readonly IReadOnlyList<Entry> Entries =
    [
        new(
            new(ConsumerSessionTimeout, ConfigType.Int, "45000", "The session timeout of a member, in milliseconds.")
            { Min = 1, Synonyms = [new("group.consumer.session.timeout.ms")] },
            static options => (options.Groups.Consumer.MinSessionTimeoutMs, options.Groups.Consumer.MaxSessionTimeoutMs)),
        new(
            new(ConsumerHeartbeatInterval, ConfigType.Int, "5000",
                "The interval in milliseconds between heartbeats of a member.")
                { Min = 1, Synonyms = [new("group.consumer.heartbeat.interval.ms")] },
            static options => (options.Groups.Consumer.MinHeartbeatIntervalMs, options.Groups.Consumer.MaxHeartbeatIntervalMs)),
        new(
            new(ConsumerAssignmentInterval, ConfigType.Int, "1000", "The minimum interval in milliseconds between assignments.")
            { Min = 0, Synonyms = [new(BrokerConfigs.ConsumerAssignmentInterval)] },
            static options => (options.Groups.Consumer.MinAssignmentIntervalMs, options.Groups.Consumer.MaxAssignmentIntervalMs)),
        OfShares(ShareSessionTimeout, "45000", "The session timeout of a member, in milliseconds.",
            static shares => (shares.MinSessionTimeoutMs, shares.MaxSessionTimeoutMs)),
        OfShares(ShareHeartbeatInterval, "5000", "The interval in milliseconds between heartbeats of a member.",
            static shares => (shares.MinHeartbeatIntervalMs, shares.MaxHeartbeatIntervalMs)),
        OfShares(ShareAssignmentInterval, "1000", "The minimum interval in milliseconds between assignments.",
            static shares => (shares.MinAssignmentIntervalMs, shares.MaxAssignmentIntervalMs)),
        OfShares(ShareRecordLockDuration, "30000", "The duration of a record's acquisition lock, in milliseconds.",
            static shares => (shares.MinRecordLockDurationMs, shares.MaxRecordLockDurationMs)),
        OfShares(ShareDeliveryCountLimit, "5", "The maximum number of delivery attempts for a record.",
            static shares => (shares.MinDeliveryCountLimit, shares.MaxDeliveryCountLimit)),
        OfShares(SharePartitionMaxRecordLocks, "2000", "The maximum number of record locks that a share group may hold per partition.",
            static shares => (shares.MinPartitionMaxRecordLocks, shares.MaxPartitionMaxRecordLocks)),
        new(
            new(ShareAutoOffsetReset, ConfigType.String, "latest",
                "Where the group starts in a partition that it has never read: latest, earliest, or by_duration: with a duration "
                + "such as PT1H.")
            { Rule = static text => ShareGroupConfig.TryParseStart(text, out _, out _)
                ? null
                : "it must be latest, earliest or by_duration: with an ISO 8601 duration" }),
        new(
            new(ShareIsolationLevel, ConfigType.String, "read_uncommitted",
                "Whether members receive records of uncommitted transactions.") { Allowed = ["read_committed", "read_uncommitted"] }),
        OfStreams(StreamsSessionTimeout, "45000", 1, "The session timeout of a member, in milliseconds.",
            static streams => (streams.MinSessionTimeoutMs, streams.MaxSessionTimeoutMs)),
        OfStreams(StreamsHeartbeatInterval, "5000", 1, "The interval in milliseconds between heartbeats of a member.",
            static streams => (streams.MinHeartbeatIntervalMs, streams.MaxHeartbeatIntervalMs)),
        OfStreams(StreamsAssignmentInterval, "1000", 0, "The minimum interval in milliseconds between assignments.",
            static streams => (streams.MinAssignmentIntervalMs, streams.MaxAssignmentIntervalMs)),
        OfStreams(StreamsInitialRebalanceDelay, "3000", 0, "Milliseconds that an empty group waits for more members.", static _ => (0, int.MaxValue)),
        OfStreams(StreamsStandbyReplicas, "0", 0, "The number of standby replicas for each stateful task.",
            static streams => (0, streams.MaxStandbyReplicas)),
        OfStreams(StreamsWarmupReplicas, "2", 0, "The maximum number of warm-up tasks. With 0, tasks move immediately.",
            static streams => (0, streams.MaxWarmupReplicas)),
        OfStreams(StreamsTaskOffsetInterval, "60000", 1, "The interval in milliseconds at which members report their task offsets.",
            static streams => (streams.MinTaskOffsetIntervalMs, int.MaxValue)),
        new(
            new(StreamsAcceptableRecoveryLag, ConfigType.Long, "10000", "The lag in records at which a warm-up task has caught up.")
            { Min = 0, Synonyms = [new($"group.{StreamsAcceptableRecoveryLag}")] }),
        new(
            new(StreamsRackTags, ConfigType.List, "", "The client tags over which standby tasks are spread.")
            {
                Synonyms = [new($"group.{StreamsRackTags}")],
                Rule = static text => StreamsConfigRules.ValidateRackTags(ConfigDefinition.SplitList(text)),
            }),
        new(
            new(StreamsAssignor, ConfigType.String, StreamsGroupOptions.StickyAssignor, "The task assignor of a streams group.")
            { Allowed = [StreamsGroupOptions.StickyAssignor] }),
        AssignorOffload("consumer"),
        AssignorOffload("share"),
        AssignorOffload("streams"),
        new(new(ShareRenewAcknowledgeEnable, ConfigType.Boolean, "true", "Whether members may renew acquisition locks.")),
        new(
            new(ShareRedeliveryBackoff, ConfigType.Int, "0",
                "The backoff in milliseconds before the first redelivery of a record. It doubles with each further delivery; 0 disables "
                + "it. Not one of Kafka's settings.")
            { Min = 0, Max = MaxDelayMs }),
        new(
            new(ShareRedeliveryBackoffMax, ConfigType.Int, "60000",
                "The maximum redelivery backoff in milliseconds. Not one of Kafka's settings.") { Min = 0, Max = MaxDelayMs }),
        new(
            new(SharePartitionMaxDelayedRecords, ConfigType.Int, "10000",
                "The maximum number of delayed records per partition. At the limit, the group receives no new records. Not one of "
                + "Kafka's settings.")
            { Min = 1, Max = 50_000 }),
        new(
            new(ShareDeliveryTimeHeader, ConfigType.String, "",
                "The header that holds a record's earliest delivery time, in Unix milliseconds or ISO 8601; empty for none. Not one of "
                + "Kafka's settings.")),
        new(
            new(SharePriorityHeader, ConfigType.String, "",
                "The header that holds a record's priority, from 0 to 255. Higher priorities are delivered first; empty for none. Not "
                + "one of Kafka's settings.")),
        new(
            new(SharePriorityWindow, ConfigType.Int, "1000",
                "The number of waiting records per partition that are ordered by priority. Not one of Kafka's settings.")
                { Min = 1, Max = 10_000 }),
        new(
            new(ShareDuplicateIdHeader, ConfigType.String, "",
                "The header that holds a record's deduplication id. Only the first record with each id in a partition is delivered; "
                + "empty for none. Not one of Kafka's settings.")),
        new(
            new(ShareDuplicateWindow, ConfigType.Int, "600000",
                "The time in milliseconds after a record during which records with the same id are skipped. Not one of "
                + "Kafka's settings.") { Min = 1, Max = 7 * MaxDelayMs }),
        new(
            new(DeadLetterTopic, ConfigType.String, "",
                "The dead-letter topic for records that are rejected or reach the delivery limit; empty for none.")
            { Rule = static name => name.Length == 0 ? null : name.StartsWith("__", StringComparison.Ordinal) ? "a dead-letter topic must not begin with '__'" : TopicName.Problem(name) }),
        new(
            new(DeadLetterCopyRecord, ConfigType.Boolean, "false",
                "Whether a dead letter includes the original key, value and headers in addition to the record's location and the "
                + "failure reason.")),
        new(new(Owner, ConfigType.String, "", "What stores its position in the group, such as a sink. The offsets then never expire.")),
        new(
            new(Paused, ConfigType.String, "", "The paused partitions of a share group or a queue. Use actorbroker groups pause to set it.")
            { Rule = ProblemOfSelection })
        {
            IsInternal = true,
        },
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
        foreach (var (definition, _) in Entries.Where(entry => !entry.IsInternal || settings.ContainsKey(entry.Definition.Name)))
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

    /// <summary>Returns the paused partitions of a share group or a queue.</summary>
    internal static PartitionSelection PausedOf(IReadOnlyDictionary<string, string> settings) =>
        settings.TryGetValue(Paused, out var text) ? PartitionSelection.Parse(text.Trim()) : PartitionSelection.None;

    private static string? ProblemOfSelection(string text)
    {
        try
        {
            _ = PartitionSelection.Parse(text.Trim());
            return null;
        }
        catch (FormatException error)
        {
            return error.Message;
        }
    }

    private static Entry OfShares(string name, string otherwise, string documentation, Func<ShareOptions, (int Min, int Max)> limits) =>
        new(new(name, ConfigType.Int, otherwise, documentation) { Min = 0, Synonyms = [new($"group.{name}")] }, options => limits(options.ShareGroups));

    private static Entry OfStreams(string name, string otherwise, int min, string documentation, Func<StreamsGroupOptions, (int Min, int Max)> limits) =>
        new(new(name, ConfigType.Int, otherwise, documentation) { Min = min, Synonyms = [new($"group.{name}")] }, options => limits(options.Groups.Streams));

    private static Entry AssignorOffload(string groupType) =>
        new(new($"{groupType}.assignor.offload.enable", ConfigType.Boolean, "true", "Has no effect, as in Kafka 4.4.")) { IsInternal = true };

    private static int Number(string value) => int.Parse(value.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    /// <param name="Limits">The lowest and the highest value that the broker allows; null where it has no word in it.</param>
    private sealed record Entry(ConfigDefinition Definition, Func<BrokerOptions, (int Min, int Max)>? Limits = null)
    {
        /// <summary>Gets whether the setting is listed only for groups that set it.</summary>
        public bool IsInternal { get; init; }
    }
}
