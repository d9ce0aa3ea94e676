using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>The outcome for one item of an operation on several.</summary>
public readonly record struct OperationResult<T>(T Item, ErrorCode Error, string? Message)
{
    /// <summary>Whether there was no error.</summary>
    public bool Succeeded => Error == ErrorCode.None;

    /// <exception cref="KafkaException">The item failed.</exception>
    public void ThrowIfFailed() => KafkaException.ThrowIf(Error, Message);
}

/// <summary>A topic to create.</summary>
/// <param name="Partitions">-1 for the broker's default.</param>
/// <param name="ReplicationFactor">-1 for the broker's default.</param>
public sealed record NewTopic(string Name, int Partitions = -1, short ReplicationFactor = -1)
{
    /// <summary>Replicas by partition; when given, <see cref="Partitions"/> and <see cref="ReplicationFactor"/> must be -1.</summary>
    public IReadOnlyDictionary<int, IReadOnlyList<int>>? ReplicaAssignments { get; init; }

    /// <summary>Settings of the topic; the others are as the broker has them.</summary>
    public IReadOnlyDictionary<string, string?> Configs { get; init; } = new Dictionary<string, string?>();
}

/// <summary>A topic that is to have more partitions.</summary>
/// <param name="Total">How many it shall have in all.</param>
public sealed record NewPartitions(string Topic, int Total)
{
    /// <summary>The replicas of each added partition, in order; null lets the controller choose.</summary>
    public IReadOnlyList<IReadOnlyList<int>>? ReplicaAssignments { get; init; }
}

/// <summary>What the broker says about a topic that it created; counts are -1 when it does not say.</summary>
public sealed record CreatedTopic(string Name, Guid TopicId, int Partitions, int ReplicationFactor);

/// <summary>What has settings, with Kafka's numbers.</summary>
public enum ConfigResourceType : sbyte
{
    /// <summary>Newer than this client.</summary>
    Unknown = 0,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A broker, or all.</summary>
    Broker = 4,

    /// <summary>The levels of a broker's loggers.</summary>
    BrokerLogger = 8,

    /// <summary>A subscription to metrics of clients (KIP-714).</summary>
    ClientMetrics = 16,

    /// <summary>A group.</summary>
    Group = 32,
}

/// <summary>Whose settings; for brokers the name is the node id as text, empty for the cluster-wide default.</summary>
public sealed record ConfigResource(ConfigResourceType Type, string Name)
{
    /// <summary>The settings of a topic.</summary>
    public static ConfigResource Topic(string name) => new(ConfigResourceType.Topic, name);

    /// <summary>The settings of a broker; null for those of all brokers.</summary>
    public static ConfigResource Broker(int? nodeId) => new(ConfigResourceType.Broker, nodeId?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "");
}

/// <summary>Where the value of a setting comes from, with Kafka's numbers.</summary>
public enum ConfigSource : sbyte
{
    /// <summary>Newer than this client.</summary>
    Unknown = 0,

    /// <summary>Set for the topic.</summary>
    TopicConfig = 1,

    /// <summary>Set for the broker while it ran.</summary>
    DynamicBrokerConfig = 2,

    /// <summary>Set for all brokers while they ran.</summary>
    DynamicDefaultBrokerConfig = 3,

    /// <summary>In the broker's own settings.</summary>
    StaticBrokerConfig = 4,

    /// <summary>Set by nobody.</summary>
    DefaultConfig = 5,

    /// <summary>Set for a logger.</summary>
    DynamicBrokerLoggerConfig = 6,

    /// <summary>Set for the subscription.</summary>
    ClientMetricsConfig = 7,

    /// <summary>Set for the group.</summary>
    GroupConfig = 8,
}

/// <summary>The names of sources as Kafka writes them.</summary>
public static class ConfigSourceNames
{
    /// <summary>As Kafka's tools and documents call it.</summary>
    public static string KafkaName(this ConfigSource source) => source switch
    {
        ConfigSource.TopicConfig => "DYNAMIC_TOPIC_CONFIG",
        ConfigSource.DynamicBrokerConfig => "DYNAMIC_BROKER_CONFIG",
        ConfigSource.DynamicDefaultBrokerConfig => "DYNAMIC_DEFAULT_BROKER_CONFIG",
        ConfigSource.StaticBrokerConfig => "STATIC_BROKER_CONFIG",
        ConfigSource.DynamicBrokerLoggerConfig => "DYNAMIC_BROKER_LOGGER_CONFIG",
        ConfigSource.ClientMetricsConfig => "DYNAMIC_CLIENT_METRICS_CONFIG",
        ConfigSource.GroupConfig => "DYNAMIC_GROUP_CONFIG",
        ConfigSource.DefaultConfig => "DEFAULT_CONFIG",
        _ => "UNKNOWN",
    };
}

/// <summary>What the value of a setting looks like, with Kafka's numbers.</summary>
public enum ConfigValueType : sbyte
{
    /// <summary>The broker does not say it.</summary>
    Unknown = 0,

    /// <summary><c>true</c> or <c>false</c>.</summary>
    Boolean = 1,

    /// <summary>A text.</summary>
    String = 2,

    /// <summary>A number of 32 bits.</summary>
    Int = 3,

    /// <summary>A number of 16 bits.</summary>
    Short = 4,

    /// <summary>A number of 64 bits.</summary>
    Long = 5,

    /// <summary>A number with a fraction.</summary>
    Double = 6,

    /// <summary>Texts with commas between them.</summary>
    List = 7,

    /// <summary>The name of a class of Java's.</summary>
    Class = 8,

    /// <summary>A text that is not shown.</summary>
    Password = 9,
}

/// <summary>One setting with where its value comes from.</summary>
public sealed record ConfigEntry(
    string Name, string? Value, ConfigSource Source, bool IsReadOnly, bool IsSensitive, IReadOnlyList<ConfigSynonym> Synonyms, string? Documentation)
{
    /// <summary>Whether nobody has set it.</summary>
    public bool IsDefault => Source == ConfigSource.DefaultConfig;

    /// <summary>What its value is.</summary>
    public ConfigValueType Type { get; init; }
}

/// <summary>Another place that could supply the value, in order of precedence.</summary>
public sealed record ConfigSynonym(string Name, string? Value, ConfigSource Source);

/// <summary>The settings of one resource, or why they cannot be told.</summary>
public sealed record ConfigDescription(ConfigResource Resource, ErrorCode Error, string? Message, IReadOnlyList<ConfigEntry> Entries);

/// <summary>How a setting is changed, with Kafka's numbers.</summary>
public enum ConfigOperation : sbyte
{
    /// <summary>Gives it a value.</summary>
    Set = 0,

    /// <summary>Gives it its default again.</summary>
    Delete = 1,

    /// <summary>Adds to a list.</summary>
    Append = 2,

    /// <summary>Takes from a list.</summary>
    Subtract = 3,

    /// <summary>
    /// Changes nothing: unless the resource has this value of its own for the setting (null for none), all its changes are refused with <see cref="ErrorCode.InvalidUpdateVersion"/>. Only ActorBroker knows it; others refuse it.
    /// </summary>
    Expect = 100,
}

/// <summary>A change of one setting.</summary>
public readonly record struct ConfigChange(string Name, ConfigOperation Operation, string? Value = null);

/// <summary>A group as its list shows it; state and type are empty when the broker is too old to say.</summary>
public sealed record GroupListing(string GroupId, string ProtocolType, string State, string Type);

/// <summary>A group with its members, or why it cannot be told.</summary>
public sealed record GroupDescription(
    string GroupId, ErrorCode Error, string State, string ProtocolType, string Assignor, BrokerAddress Coordinator, IReadOnlyList<GroupMember> Members)
{
    /// <summary>The state of a group that does not exist.</summary>
    public const string Dead = "Dead";

    /// <summary><c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>.</summary>
    public string Type { get; init; } = "classic";

    /// <summary>Counts the changes of members and topics; -1 for a classic group.</summary>
    public int Epoch { get; init; } = -1;

    /// <summary>The epoch for which the coordinator has assigned; -1 for a classic group.</summary>
    public int AssignmentEpoch { get; init; } = -1;
}

/// <summary>A member; the assignment is empty when the group does not read topics.</summary>
public sealed record GroupMember(string MemberId, string? InstanceId, string ClientId, string ClientHost, IReadOnlyList<TopicPartition> Assignment)
{
    /// <summary>The epoch that the member has reached; -1 in a classic group.</summary>
    public int Epoch { get; init; } = -1;

    /// <summary>What the member will have when all have done their part; null where the coordinator does not say it.</summary>
    public IReadOnlyList<TopicPartition>? Target { get; init; }

    /// <summary>The topics that it wants to read, as far as it names them; of a streams group those of the application.</summary>
    public IReadOnlyList<string> Subscribed { get; init; } = [];

    /// <summary>The tasks of a member of a streams group, as <c>0_1</c> for partition 1 of subtopology 0.</summary>
    public IReadOnlyList<string> Tasks { get; init; } = [];

    /// <summary>Tasks of which it only keeps the state.</summary>
    public IReadOnlyList<string> StandbyTasks { get; init; } = [];
}

/// <summary>How far a share group is in a partition.</summary>
/// <param name="StartOffset">Everything below is done with; -1 where it has not begun.</param>
/// <param name="Lag">Records that are not done with; -1 when the broker does not know.</param>
public sealed record ShareGroupOffset(TopicPartition Partition, long StartOffset, long Lag, ErrorCode Error);

/// <summary>A committed offset; -1 when there is none.</summary>
public sealed record CommittedOffset(TopicPartition Partition, long Offset, int LeaderEpoch, string? Metadata, ErrorCode Error)
{
    /// <summary>Records that are not done with, where the broker says it: it does of share groups.</summary>
    public long? Lag { get; init; }
}

/// <summary>Which offset of a partition is asked for.</summary>
public sealed record OffsetSpec(long Timestamp)
{
    /// <summary>The end: the offset that the next record will have.</summary>
    public static OffsetSpec Latest => new(-1);

    /// <summary>The first record that is there.</summary>
    public static OffsetSpec Earliest => new(-2);

    /// <summary>The record with the largest timestamp (KIP-734).</summary>
    public static OffsetSpec MaxTimestamp => new(-3);

    /// <summary>The first record at or after a time, milliseconds since 1970.</summary>
    public static OffsetSpec ForTimestamp(long timestamp) => new(timestamp);
}

/// <summary>An offset that was asked for; offset and timestamp are -1 when there is no such record.</summary>
public sealed record OffsetListing(TopicPartition Partition, long Offset, long Timestamp, int LeaderEpoch, ErrorCode Error);

/// <summary>The nodes of a cluster. The controller's id is -1 while there is none.</summary>
public sealed record ClusterDescription(string? ClusterId, int ControllerId, IReadOnlyList<BrokerAddress> Brokers);

/// <summary>A log directory; sizes of the volume are -1 when the broker does not say.</summary>
public sealed record LogDirDescription(int BrokerId, string Path, ErrorCode Error, long TotalBytes, long UsableBytes, IReadOnlyList<ReplicaLogSize> Replicas)
{
    /// <summary>It gets no new replicas (KIP-1066).</summary>
    public bool IsCordoned { get; init; }
}

/// <summary>What a replica takes, and how many records it is behind. A future one is on its way to this directory.</summary>
public sealed record ReplicaLogSize(TopicPartition Partition, long SizeBytes, long OffsetLag, bool IsFuture);

/// <summary>The versions of one API that a broker offers.</summary>
public sealed record ApiVersionListing(ApiKey Key, short MinVersion, short MaxVersion);
