using System.Xml;
using ActorBroker.Model.Options;

namespace ActorBroker.Model.Configs;

/// <summary>Where a share group begins with a partition that it has never read.</summary>
public enum ShareGroupStart
{
    /// <summary>With what comes from now on.</summary>
    Latest,

    Earliest,

    /// <summary>With what is younger than <see cref="ShareGroupConfig.StartAge"/>.</summary>
    ByDuration,
}

/// <summary>What a share group does with records that it gives up (KIP-1191).</summary>
/// <param name="Topic">Where they go.</param>
/// <param name="CopiesRecords">Whether key, value and headers go there, too.</param>
/// <param name="TopicPrefix">How the topic's name has to begin.</param>
/// <param name="CreatesTopic">Whether the topic is created when it is missing.</param>
public sealed record DeadLetterConfig(string Topic, bool CopiesRecords, string TopicPrefix, bool CreatesTopic);

/// <summary>The settings of one share group: its own, and the node's where it has none.</summary>
public sealed record ShareGroupConfig
{
    private const string DurationPrefix = "by_duration:";

    public required int SessionTimeoutMs { get; init; }

    public required int HeartbeatIntervalMs { get; init; }

    /// <summary>The shortest interval that members are told after an assignment.</summary>
    public int RebalanceHeartbeatIntervalMs { get; init; } = 200;

    public required int AssignmentIntervalMs { get; init; }

    public required int RecordLockDurationMs { get; init; }

    public required int DeliveryCountLimit { get; init; }

    public required int PartitionMaxRecordLocks { get; init; }

    /// <summary>Whether members may keep records for longer (KIP-1222).</summary>
    public bool IsRenewAllowed { get; init; } = true;

    /// <summary>Whether members are spared the records of aborted transactions.</summary>
    public bool ReadsCommittedOnly { get; init; }

    /// <summary>How long a record waits that comes back after its first delivery; twice as long after each further one. 0: not at all.</summary>
    public int RedeliveryBackoffMs { get; init; }

    public int RedeliveryBackoffMaxMs { get; init; }

    /// <summary>Records of a partition that may wait for their time.</summary>
    public int PartitionMaxDelayedRecords { get; init; }

    /// <summary>The header that says when a record may be delivered; empty for none.</summary>
    public string DeliveryTimeHeader { get; init; } = "";

    /// <summary>The header that gives a record's priority; empty for none.</summary>
    public string PriorityHeader { get; init; } = "";

    /// <summary>Records of a partition among which those of the highest priority are delivered first.</summary>
    public int PriorityWindowRecords { get; init; }

    /// <summary>The header that holds a record's id: of those with the same one, the first is delivered; empty for none.</summary>
    public string DuplicateIdHeader { get; init; } = "";

    /// <summary>How long an id counts after its first record.</summary>
    public int DuplicateWindowMs { get; init; }

    /// <summary>Whether headers say something of a record's delivery.</summary>
    public bool SchedulesRecords => DeliveryTimeHeader.Length + PriorityHeader.Length + DuplicateIdHeader.Length > 0;

    /// <summary>Null when records that are given up go nowhere.</summary>
    public DeadLetterConfig? DeadLetters { get; init; }

    public ShareGroupStart Start { get; init; }

    /// <summary>Gets whether <see cref="Start"/> is configured. If not, a topic that appears later is read from its start.</summary>
    public bool HasExplicitStart { get; init; }

    public TimeSpan StartAge { get; init; }

    /// <summary>Gets the partitions from which no records are delivered.</summary>
    internal PartitionSelection Paused { get; init; } = PartitionSelection.None;

    /// <param name="settings">The group's own, under Kafka's names.</param>
    public static ShareGroupConfig From(IReadOnlyDictionary<string, string> settings, BrokerOptions options)
    {
        int Number(string name) => GroupConfigs.ValueOf(name, settings, options);

        bool IsTrue(string name, bool otherwise) => settings.TryGetValue(name, out var value) ? ConfigDefinition.IsTrue(value) : otherwise;

        _ = TryParseStart(settings.GetValueOrDefault(GroupConfigs.ShareAutoOffsetReset, "latest"), out var start, out var age);
        return new ShareGroupConfig
        {
            SessionTimeoutMs = Number(GroupConfigs.ShareSessionTimeout),
            HeartbeatIntervalMs = Number(GroupConfigs.ShareHeartbeatInterval),
            RebalanceHeartbeatIntervalMs = options.ShareGroups.RebalanceHeartbeatIntervalMs,
            AssignmentIntervalMs = Number(GroupConfigs.ShareAssignmentInterval),
            RecordLockDurationMs = Number(GroupConfigs.ShareRecordLockDuration),
            DeliveryCountLimit = Number(GroupConfigs.ShareDeliveryCountLimit),
            PartitionMaxRecordLocks = Number(GroupConfigs.SharePartitionMaxRecordLocks),
            IsRenewAllowed = IsTrue(GroupConfigs.ShareRenewAcknowledgeEnable, otherwise: true),
            ReadsCommittedOnly = settings.GetValueOrDefault(GroupConfigs.ShareIsolationLevel)?.Trim() == "read_committed",
            RedeliveryBackoffMs = GroupConfigs.ValueOf(GroupConfigs.ShareRedeliveryBackoff, settings),
            RedeliveryBackoffMaxMs = GroupConfigs.ValueOf(GroupConfigs.ShareRedeliveryBackoffMax, settings),
            PartitionMaxDelayedRecords = GroupConfigs.ValueOf(GroupConfigs.SharePartitionMaxDelayedRecords, settings),
            DeliveryTimeHeader = settings.GetValueOrDefault(GroupConfigs.ShareDeliveryTimeHeader, "").Trim(),
            PriorityHeader = settings.GetValueOrDefault(GroupConfigs.SharePriorityHeader, "").Trim(),
            PriorityWindowRecords = GroupConfigs.ValueOf(GroupConfigs.SharePriorityWindow, settings),
            DuplicateIdHeader = settings.GetValueOrDefault(GroupConfigs.ShareDuplicateIdHeader, "").Trim(),
            DuplicateWindowMs = GroupConfigs.ValueOf(GroupConfigs.ShareDuplicateWindow, settings),
            DeadLetters = settings.GetValueOrDefault(GroupConfigs.DeadLetterTopic)?.Trim() is { Length: > 0 } topic
                ? new DeadLetterConfig(topic, IsTrue(GroupConfigs.DeadLetterCopyRecord, otherwise: false), options.ShareGroups.DeadLetterTopicPrefix, options.ShareGroups.CreatesDeadLetterTopics)
                : null,
            Start = start,
            HasExplicitStart = settings.ContainsKey(GroupConfigs.ShareAutoOffsetReset),
            StartAge = age,
            Paused = GroupConfigs.PausedOf(settings),
        };
    }

    /// <summary>Reads a value of <c>share.auto.offset.reset</c>: latest, earliest, or by_duration: with a duration of ISO 8601, not negative.</summary>
    public static bool TryParseStart(string text, out ShareGroupStart start, out TimeSpan age)
    {
        (start, age) = (text == "earliest" ? ShareGroupStart.Earliest : ShareGroupStart.Latest, TimeSpan.Zero);
        if (!text.StartsWith(DurationPrefix, StringComparison.Ordinal))
        {
            return text is "latest" or "earliest";
        }

        try
        {
            age = XmlConvert.ToTimeSpan(text[DurationPrefix.Length..]);
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return false;
        }

        start = ShareGroupStart.ByDuration;
        return age >= TimeSpan.Zero;
    }
}
