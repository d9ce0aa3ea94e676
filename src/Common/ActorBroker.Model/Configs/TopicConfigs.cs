using System.Globalization;
using N = ActorBroker.Model.Configs.TopicConfigNames;

namespace ActorBroker.Model.Configs;

/// <summary>
/// Every setting that a topic can have: Apache Kafka's names, types, defaults, legal values and broker synonyms,
/// and our own <c>flush.mode</c> and <see cref="SchemaValidation"/>.
/// </summary>
public static class TopicConfigs
{
    private const string MaxLong = "9223372036854775807";
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;

    /// <summary>All definitions, by name in alphabetical order.</summary>
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        new(N.CleanupPolicy, ConfigType.List, "delete",
            "The cleanup policy: delete removes old segments by age and size, and compact keeps each key's last record. Both can be set.")
            { Allowed = ["compact", "delete"], Synonyms = [new("log.cleanup.policy")] },
        new(N.CompressionGzipLevel, ConfigType.Int, "-1",
            "The compression level when compression.type is gzip; -1 uses the library's default.")
            { Min = 1, Max = 9, Exception = -1, Synonyms = [new("compression.gzip.level")] },
        new(N.CompressionLz4Level, ConfigType.Int, "9", "The compression level when compression.type is lz4.")
            { Min = 1, Max = 17, Synonyms = [new("compression.lz4.level")] },
        new(N.CompressionType, ConfigType.String, "producer", "The codec of stored batches; producer stores them as sent.")
            { Allowed = ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"], Synonyms = [new("compression.type")] },
        new(N.CompressionZstdLevel, ConfigType.Int, "3", "The compression level when compression.type is zstd.")
            { Min = -131072, Max = 22, Synonyms = [new("compression.zstd.level")] },
        new(SchemaValidation.KeySetting, ConfigType.Boolean, "false",
            "Whether a record is rejected unless its key's schema is registered for the topic. Null keys are accepted."),
        new(SchemaValidation.KeyStrategySetting, ConfigType.String, SchemaValidation.TopicNameStrategy,
            "How schema validation derives the subject of a key.") { Allowed = SchemaValidation.Strategies },
        new(SchemaValidation.ContextSetting, ConfigType.String, "default",
            "The registry context in which schema validation looks for subjects, such as .sales.")
            { Rule = SchemaValidation.ContextProblem },
        new(SchemaValidation.ValueSetting, ConfigType.Boolean, "false",
            "Whether a record is rejected unless its value's schema is registered for the topic. Null values are accepted."),
        new(SchemaValidation.ValueStrategySetting, ConfigType.String, SchemaValidation.TopicNameStrategy,
            "How schema validation derives the subject of a value.") { Allowed = SchemaValidation.Strategies },
        new(N.DeleteRetentionMs, ConfigType.Long, "86400000",
            "The time in milliseconds for which compaction retains tombstones, so that consumers reading from the beginning see them.")
            { Min = 0, Synonyms = [new("log.cleaner.delete.retention.ms")] },
        new(N.DeadLetterQueueGroupEnable, ConfigType.Boolean, "false",
            "Whether share groups may use this topic as a dead-letter topic (KIP-1191)."),
        new(N.FileDeleteDelayMs, ConfigType.Long, "60000",
            "The delay in milliseconds before the files of a removed segment are deleted from disk.")
            { Min = 0, Synonyms = [new("log.segment.delete.delay.ms")] },
        new(N.FlushMessages, ConfigType.Long, MaxLong,
            "The number of records between fsyncs; 1 syncs after each batch. The default leaves flushing to the OS.")
            { Min = 1, Synonyms = [new("log.flush.interval.messages")] },
        new(N.FlushMode, ConfigType.String, "os",
            "When appended data is flushed to disk: os leaves it to the operating system (as Kafka does; flush.ms and flush.messages "
            + "still apply if set), interval fsyncs after flush.ms (1000 unless set) or flush.messages, and group-commit fsyncs appends "
            + "in groups before acknowledging them (a cluster's default). A process crash loses nothing in any mode. A power failure "
            + "loses this replica's records since the last fsync; with group-commit, none of them was acknowledged. "
            + "Kafka has no such setting.")
            { Allowed = ["os", "interval", "group-commit"] },
        new(N.FlushMs, ConfigType.Long, MaxLong,
            "The time in milliseconds after which appended records are fsynced. The default leaves flushing to the OS.")
            { Min = 0, Synonyms = [new("log.flush.interval.ms"), new("log.flush.scheduler.interval.ms")] },
        new(N.FollowerThrottledReplicas, ConfigType.List, "", "Replicas, as partition:broker or *, whose replication is throttled at the follower.")
            { Rule = ThrottledReplicas.Problem },
        new(N.IndexIntervalBytes, ConfigType.Int, "4096", "The number of log bytes between offset index entries.")
            { Min = 0, Synonyms = [new("log.index.interval.bytes")] },
        new(N.LeaderThrottledReplicas, ConfigType.List, "", "Replicas, as partition:broker or *, whose replication is throttled at the leader.")
            { Rule = ThrottledReplicas.Problem },
        new(N.LocalRetentionBytes, ConfigType.Long, "-2",
            "The local retention size in bytes of a tiered topic; -2 uses retention.bytes.")
            { Min = -2, Synonyms = [new("log.local.retention.bytes")] },
        new(N.LocalRetentionMs, ConfigType.Long, "-2",
            "The local retention time in milliseconds of a tiered topic; -2 uses retention.ms.")
            { Min = -2, Synonyms = [new("log.local.retention.ms")] },
        new(N.MaxCompactionLagMs, ConfigType.Long, MaxLong,
            "The maximum time in milliseconds that a record remains ineligible for compaction.")
            { Min = 1, Synonyms = [new("log.cleaner.max.compaction.lag.ms")] },
        new(N.MaxDecompressedMessageBytes, ConfigType.Int, "2147483639",
            "The maximum size in bytes of one record of a compressed batch, after decompression. A whole batch is limited to 64 MiB.")
            { Min = 1, Max = 2147483639, Synonyms = [new(N.MaxDecompressedMessageBytes)] },
        new(N.MaxMessageBytes, ConfigType.Int, "1048588",
            "The maximum size in bytes of a record batch after compression, including 12 bytes of log overhead.")
            { Min = 0, Synonyms = [new("message.max.bytes")] },
        new(N.MessageDownconversionEnable, ConfigType.Boolean, "true",
            "Accepted for compatibility, but has no effect: records are always converted for consumers that need older formats.")
            { Synonyms = [new("log.message.downconversion.enable")] },
        new(N.MessageFormatVersion, ConfigType.String, "3.0-IV1", "Accepted for compatibility, but has no effect: the format is always v2.")
            { Synonyms = [new("log.message.format.version")] },
        new(N.MessageTimestampAfterMaxMs, ConfigType.Long, "3600000",
            "The maximum time in milliseconds that a record's timestamp may be ahead of the broker's clock; with CreateTime only. "
            + "In a cluster that was created before 0.5.0 or imported from Kafka, the default is no limit.")
            { Min = 0, Synonyms = [new("log.message.timestamp.after.max.ms")] },
        new(N.MessageTimestampBeforeMaxMs, ConfigType.Long, MaxLong,
            "The maximum time in milliseconds that a record's timestamp may be behind the broker's clock; with CreateTime only.")
            { Min = 0, Synonyms = [new("log.message.timestamp.before.max.ms")] },
        new(N.MessageTimestampDifferenceMaxMs, ConfigType.Long, MaxLong,
            "The older form of the before and after timestamp limits; applies if they are not set.")
            { Min = 0, Synonyms = [new("log.message.timestamp.difference.max.ms")] },
        new(N.MessageTimestampType, ConfigType.String, "CreateTime",
            "Whether record timestamps are set by the producer (CreateTime) or the broker (LogAppendTime).")
            { Allowed = ["CreateTime", "LogAppendTime"], Synonyms = [new("log.message.timestamp.type")] },
        new(N.MinCleanableDirtyRatio, ConfigType.Double, "0.5",
            "The fraction of the log that must be uncompacted before compaction starts.")
            { Min = 0, Max = 1, Synonyms = [new("log.cleaner.min.cleanable.ratio")] },
        new(N.MinCompactionLagMs, ConfigType.Long, "0", "The minimum time in milliseconds that a record remains uncompacted.")
            { Min = 0, Synonyms = [new("log.cleaner.min.compaction.lag.ms")] },
        new(N.MinInsyncReplicas, ConfigType.Int, "1",
            "The minimum number of in-sync replicas required for a produce request with acks=all.")
            { Min = 1, Synonyms = [new("min.insync.replicas")] },
        new(N.Preallocate, ConfigType.Boolean, "false", "Accepted for compatibility, but has no effect: segment files grow as needed.")
            { Synonyms = [new("log.preallocate")] },
        new(N.RemoteCopyLagBytes, ConfigType.Long, "-1",
            "The bytes of newer records after which a tiered segment is uploaded; -1 is local.retention.bytes. Either lag suffices.")
            { Min = -1, Synonyms = [new("log.remote.copy.lag.bytes")] },
        new(N.RemoteCopyLagMs, ConfigType.Long, "0",
            "The age in milliseconds at which a tiered segment is uploaded; -1 is local.retention.ms. Either lag suffices.")
            { Min = -1, Synonyms = [new("log.remote.copy.lag.ms")] },
        new(N.RemoteLogCopyDisable, ConfigType.Boolean, "false", "Whether uploads stop, while the remote segments stay readable."),
        new(N.RemoteLogDeleteOnDisable, ConfigType.Boolean, "false",
            "Whether tiered storage can be disabled for the topic, which deletes its remote segments."),
        new(N.RemoteStorageEnable, ConfigType.Boolean, "false",
            "Whether closed segments are copied to tiering.store. Compacted and internal topics are never tiered."),
        new(N.RetentionBytes, ConfigType.Long, "-1", "The partition size in bytes above which old segments are deleted; -1 for no limit.")
            { Synonyms = [new("log.retention.bytes")] },
        new(N.RetentionMs, ConfigType.Long, "604800000", "The age in milliseconds at which segments are deleted; -1 for no limit.")
            { Min = -1, Synonyms = [new("log.retention.ms"), new("log.retention.minutes", Minute), new("log.retention.hours", Hour)] },
        new(SubjectSource.Setting, ConfigType.String, "",
            "The registry context and topic name of the topic's subjects, such as :.mirror-east:orders. A cluster link sets it on a "
            + "mirror. It applies only as a topic's own setting.") { Rule = SubjectSource.Problem },
        new(SchemaValidation.LevelSetting, ConfigType.String, "id",
            "What schema validation checks once it is enabled: id checks the registration, and payload also decodes the data.")
            { Allowed = ["id", "payload"] },
        new(N.SegmentBytes, ConfigType.Int, "1073741824", "The size in bytes at which a segment is rolled.")
            { Min = 14, Synonyms = [new("log.segment.bytes")] },
        new(N.SegmentIndexBytes, ConfigType.Int, "10485760", "The maximum size in bytes of a segment's offset index.")
            { Min = 4, Synonyms = [new("log.index.size.max.bytes")] },
        new(N.SegmentJitterMs, ConfigType.Long, "0",
            "The maximum random jitter in milliseconds subtracted from segment.ms, so that segments do not all roll together.")
            { Min = 0, Synonyms = [new("log.roll.jitter.ms"), new("log.roll.jitter.hours", Hour)] },
        new(N.SegmentMs, ConfigType.Long, "604800000", "The age in milliseconds at which a segment is rolled even if it is not full.")
            { Min = 1, Synonyms = [new("log.roll.ms"), new("log.roll.hours", Hour)] },
        new(N.UncleanLeaderElectionEnable, ConfigType.Boolean, "false",
            "Whether an out-of-sync replica can become leader as a last resort. This can lose records.")
            { Synonyms = [new("unclean.leader.election.enable")] },
    ];

    private static readonly Dictionary<string, ConfigDefinition> ByName = All.ToDictionary(definition => definition.Name);

    /// <summary>The definition of a setting; null when there is no such setting.</summary>
    public static ConfigDefinition? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Whether the setting is a list, to which values can be appended.</summary>
    public static bool IsList(string name) => Find(name)?.Type == ConfigType.List;

    /// <summary>Null when a topic may have this setting with this value, else Kafka's sentence on what is wrong.</summary>
    public static string? Problem(string name, string? value) =>
        Find(name) is { } definition ? definition.Problem(value) : $"Unknown topic config name: {name}";

    /// <summary>Null when all settings are legal, each by itself and together, else what is wrong with the first.</summary>
    /// <param name="overrides">The topic's own settings.</param>
    /// <param name="brokerDefaults">Topic settings for which the broker's configuration supplies another default.</param>
    public static string? Problem(IReadOnlyDictionary<string, string> overrides, IReadOnlyDictionary<string, string> brokerDefaults)
    {
        foreach (var (name, value) in overrides)
        {
            if (Problem(name, value) is { } problem)
            {
                return problem;
            }
        }

        var config = TopicConfig.From(overrides, brokerDefaults);
        if (config.MinCompactionLagMs > config.MaxCompactionLagMs)
        {
            return $"conflict topic config setting {N.MinCompactionLagMs} ({config.MinCompactionLagMs}) > {N.MaxCompactionLagMs} ({config.MaxCompactionLagMs})";
        }

        return LocalRetentionProblem(overrides, brokerDefaults, N.LocalRetentionMs, N.RetentionMs)
            ?? LocalRetentionProblem(overrides, brokerDefaults, N.LocalRetentionBytes, N.RetentionBytes);
    }

    /// <summary>A setting's value: the topic's own, else the broker's default for it, else Kafka's.</summary>
    /// <exception cref="KeyNotFoundException">There is no such setting.</exception>
    public static string ValueOf(string name, IReadOnlyDictionary<string, string> overrides, IReadOnlyDictionary<string, string> brokerDefaults) =>
        overrides.TryGetValue(name, out var own) ? own
        : brokerDefaults.TryGetValue(name, out var supplied) ? supplied
        : ByName[name].Default!;

    private static string? LocalRetentionProblem(
        IReadOnlyDictionary<string, string> overrides, IReadOnlyDictionary<string, string> brokerDefaults, string localName, string name)
    {
        var local = long.Parse(ValueOf(localName, overrides, brokerDefaults), CultureInfo.InvariantCulture);
        var total = long.Parse(ValueOf(name, overrides, brokerDefaults), CultureInfo.InvariantCulture);
        if (local == -2 || total == -1)
        {
            return null;
        }

        return local == -1 || local > total
            ? $"Invalid value {local} for configuration {localName}: Value must not be -1 or more than {name} ({total})"
            : null;
    }
}
