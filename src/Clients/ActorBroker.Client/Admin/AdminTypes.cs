using System.Collections.ObjectModel;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>The result for one item of a batch operation.</summary>
public readonly record struct OperationResult<T>(T Item, ErrorCode Error, string? Message)
{
    /// <summary>Gets whether the operation succeeded for this item.</summary>
    public bool Succeeded => Error == ErrorCode.None;

    /// <summary>Throws if the operation failed for this item.</summary>
    /// <exception cref="KafkaException">The operation failed for this item.</exception>
    public void ThrowIfFailed() => KafkaException.ThrowIf(Error, Message);
}

/// <summary>A topic to create.</summary>
/// <param name="Partitions">The partition count; -1 for the broker's default.</param>
/// <param name="ReplicationFactor">The replication factor; -1 for the broker's default.</param>
public sealed record NewTopic(string Name, int Partitions = -1, short ReplicationFactor = -1)
{
    /// <summary>
    /// Gets the broker ids of each partition's replicas. If set, <see cref="Partitions"/> and
    /// <see cref="ReplicationFactor"/> must be -1.
    /// </summary>
    public IReadOnlyDictionary<int, IReadOnlyList<int>>? ReplicaAssignments { get; init; }

    /// <summary>Gets the topic settings that override the broker's defaults.</summary>
    public IReadOnlyDictionary<string, string?> Configs { get; init; } = new Dictionary<string, string?>();
}

/// <summary>A request to add partitions to a topic.</summary>
/// <param name="Total">The new total partition count.</param>
public sealed record NewPartitions(string Topic, int Total)
{
    /// <summary>Gets the replicas of each new partition, in order; null lets the controller choose.</summary>
    public IReadOnlyList<IReadOnlyList<int>>? ReplicaAssignments { get; init; }
}

/// <summary>A newly created topic. The counts are -1 if the broker does not report them.</summary>
public sealed record CreatedTopic(string Name, Guid TopicId, int Partitions, int ReplicationFactor);

/// <summary>The type of a configurable resource. The values match the Kafka protocol.</summary>
public enum ConfigResourceType : sbyte
{
    /// <summary>A value that this client does not recognize.</summary>
    Unknown = 0,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>One broker, or the defaults for all brokers.</summary>
    Broker = 4,

    /// <summary>The log levels of a broker.</summary>
    BrokerLogger = 8,

    /// <summary>A client metrics subscription (KIP-714).</summary>
    ClientMetrics = 16,

    /// <summary>A group.</summary>
    Group = 32,
}

/// <summary>A configurable resource. A broker's name is its node id, or empty for the cluster-wide defaults.</summary>
public sealed record ConfigResource(ConfigResourceType Type, string Name)
{
    /// <summary>Returns the resource for a topic.</summary>
    public static ConfigResource Topic(string name) => new(ConfigResourceType.Topic, name);

    /// <summary>Returns the resource for a broker, or for the cluster-wide defaults if the id is null.</summary>
    public static ConfigResource Broker(int? nodeId) => new(ConfigResourceType.Broker, nodeId?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "");
}

/// <summary>The source of a setting's value. The values match the Kafka protocol.</summary>
public enum ConfigSource : sbyte
{
    /// <summary>A value that this client does not recognize.</summary>
    Unknown = 0,

    /// <summary>Set for the topic.</summary>
    TopicConfig = 1,

    /// <summary>Set dynamically for one broker.</summary>
    DynamicBrokerConfig = 2,

    /// <summary>Set dynamically for all brokers.</summary>
    DynamicDefaultBrokerConfig = 3,

    /// <summary>Set in the broker's startup configuration.</summary>
    StaticBrokerConfig = 4,

    /// <summary>The built-in default.</summary>
    DefaultConfig = 5,

    /// <summary>Set for a logger.</summary>
    DynamicBrokerLoggerConfig = 6,

    /// <summary>Set for the client metrics subscription.</summary>
    ClientMetricsConfig = 7,

    /// <summary>Set for the group.</summary>
    GroupConfig = 8,
}

/// <summary>Maps <see cref="ConfigSource"/> values to Kafka's names.</summary>
public static class ConfigSourceNames
{
    /// <summary>Returns the name used by Kafka's tools and documentation.</summary>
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

/// <summary>The data type of a setting. The values match the Kafka protocol.</summary>
public enum ConfigValueType : sbyte
{
    /// <summary>The broker did not report a type.</summary>
    Unknown = 0,

    /// <summary><c>true</c> or <c>false</c>.</summary>
    Boolean = 1,

    /// <summary>A string.</summary>
    String = 2,

    /// <summary>A 32-bit integer.</summary>
    Int = 3,

    /// <summary>A 16-bit integer.</summary>
    Short = 4,

    /// <summary>A 64-bit integer.</summary>
    Long = 5,

    /// <summary>A floating-point number.</summary>
    Double = 6,

    /// <summary>A comma-separated list of strings.</summary>
    List = 7,

    /// <summary>A Java class name.</summary>
    Class = 8,

    /// <summary>A secret string whose value is hidden.</summary>
    Password = 9,
}

/// <summary>A setting with its value and source.</summary>
public sealed record ConfigEntry(
    string Name, string? Value, ConfigSource Source, bool IsReadOnly, bool IsSensitive, IReadOnlyList<ConfigSynonym> Synonyms, string? Documentation)
{
    /// <summary>Gets whether the value is the built-in default.</summary>
    public bool IsDefault => Source == ConfigSource.DefaultConfig;

    /// <summary>Gets the data type of the value.</summary>
    public ConfigValueType Type { get; init; }
}

/// <summary>A possible source of a setting's value. Synonyms are listed in order of precedence.</summary>
public sealed record ConfigSynonym(string Name, string? Value, ConfigSource Source);

/// <summary>The settings of a resource, or the error that prevented describing it.</summary>
public sealed record ConfigDescription(ConfigResource Resource, ErrorCode Error, string? Message, IReadOnlyList<ConfigEntry> Entries);

/// <summary>The operation to apply to a setting. The values match the Kafka protocol.</summary>
public enum ConfigOperation : sbyte
{
    /// <summary>Sets the value.</summary>
    Set = 0,

    /// <summary>Resets the setting to its default.</summary>
    Delete = 1,

    /// <summary>Adds items to a list.</summary>
    Append = 2,

    /// <summary>Removes items from a list.</summary>
    Subtract = 3,

    /// <summary>
    /// A precondition. Unless the resource overrides the setting with this value (null for no override), all changes to
    /// the resource are rejected with <see cref="ErrorCode.InvalidUpdateVersion"/>. This is an ActorBroker extension;
    /// other brokers reject it.
    /// </summary>
    Expect = 100,
}

/// <summary>A change to one setting.</summary>
public readonly record struct ConfigChange(string Name, ConfigOperation Operation, string? Value = null);

/// <summary>A summary of a group. The state and type are empty if the broker is too old to report them.</summary>
public sealed record GroupListing(string GroupId, string ProtocolType, string State, string Type);

/// <summary>A group and its members, or the error that prevented describing it.</summary>
public sealed record GroupDescription(
    string GroupId, ErrorCode Error, string State, string ProtocolType, string Assignor, BrokerAddress Coordinator, IReadOnlyList<GroupMember> Members)
{
    /// <summary>The state of a group that does not exist.</summary>
    public const string Dead = "Dead";

    /// <summary>Gets the group type: <c>classic</c>, <c>consumer</c>, <c>share</c> or <c>streams</c>.</summary>
    public string Type { get; init; } = "classic";

    /// <summary>Gets the group epoch, which increases when members or topics change; -1 for a classic group.</summary>
    public int Epoch { get; init; } = -1;

    /// <summary>Gets the group epoch of the target assignment; -1 for a classic group.</summary>
    public int AssignmentEpoch { get; init; } = -1;

    /// <summary>Gets the topics of a streams group by subtopology; empty if the coordinator reports no topology.</summary>
    public IReadOnlyList<SubtopologyTopics> Subtopologies { get; init; } = [];
}

/// <summary>The topics that a subtopology of a streams group reads.</summary>
/// <param name="Id">The subtopology id, which is the first part of its task ids.</param>
/// <param name="SourceTopics">The external input topics.</param>
/// <param name="RepartitionTopics">The internal input topics.</param>
/// <param name="ChangelogTopics">The topics from which its stores are restored.</param>
public sealed record SubtopologyTopics(
    string Id, IReadOnlyList<string> SourceTopics, IReadOnlyList<string> RepartitionTopics, IReadOnlyList<string> ChangelogTopics);

/// <summary>A group member. The assignment is empty if the group does not consume topics.</summary>
public sealed record GroupMember(string MemberId, string? InstanceId, string ClientId, string ClientHost, IReadOnlyList<TopicPartition> Assignment)
{
    /// <summary>Gets the member epoch; -1 in a classic group.</summary>
    public int Epoch { get; init; } = -1;

    /// <summary>Gets the member's target assignment; null if the coordinator does not report it.</summary>
    public IReadOnlyList<TopicPartition>? Target { get; init; }

    /// <summary>
    /// Gets the topics that the member subscribes to by name. In a streams group, these are the application's topics.
    /// </summary>
    public IReadOnlyList<string> Subscribed { get; init; } = [];

    /// <summary>
    /// Gets the active tasks of a streams group member, such as <c>0_1</c> for partition 1 of subtopology 0.
    /// </summary>
    public IReadOnlyList<string> Tasks { get; init; } = [];

    /// <summary>Gets the standby tasks, for which the member only replicates state.</summary>
    public IReadOnlyList<string> StandbyTasks { get; init; } = [];

    /// <summary>Gets the warm-up tasks, which the member takes over once it has restored their state.</summary>
    public IReadOnlyList<string> WarmupTasks { get; init; } = [];

    /// <summary>Gets the sum of the changelog offsets that the member last reported, by task.</summary>
    public IReadOnlyDictionary<string, long> TaskOffsets { get; init; } = ReadOnlyDictionary<string, long>.Empty;

    /// <summary>Gets the sum of the changelog end offsets that the member last reported, by task.</summary>
    public IReadOnlyDictionary<string, long> TaskEndOffsets { get; init; } = ReadOnlyDictionary<string, long>.Empty;
}

/// <summary>The progress of a share group in a partition.</summary>
/// <param name="StartOffset">The offset of the first unfinished record; -1 if the group has not started.</param>
/// <param name="Lag">The number of unfinished records; -1 if unknown.</param>
public sealed record ShareGroupOffset(TopicPartition Partition, long StartOffset, long Lag, ErrorCode Error);

/// <summary>A group's committed offset for a partition. The offset is -1 if nothing was committed.</summary>
public sealed record CommittedOffset(TopicPartition Partition, long Offset, int LeaderEpoch, string? Metadata, ErrorCode Error)
{
    /// <summary>
    /// Gets the number of unfinished records. Brokers report it only for share groups; otherwise it is null.
    /// </summary>
    public long? Lag { get; init; }
}

/// <summary>Specifies which offset of a partition to look up.</summary>
public sealed record OffsetSpec(long Timestamp)
{
    /// <summary>Gets the spec for the end offset, which the next record will have.</summary>
    public static OffsetSpec Latest => new(-1);

    /// <summary>Gets the spec for the earliest available record.</summary>
    public static OffsetSpec Earliest => new(-2);

    /// <summary>Gets the spec for the record with the largest timestamp (KIP-734).</summary>
    public static OffsetSpec MaxTimestamp => new(-3);

    /// <summary>Returns the spec for the first record at or after a timestamp, in Unix milliseconds.</summary>
    public static OffsetSpec ForTimestamp(long timestamp) => new(timestamp);
}

/// <summary>The result of an offset lookup. The offset and timestamp are -1 if no record matches.</summary>
public sealed record OffsetListing(TopicPartition Partition, long Offset, long Timestamp, int LeaderEpoch, ErrorCode Error);

/// <summary>The id, controller and brokers of a cluster. The controller id is -1 if there is no controller.</summary>
public sealed record ClusterDescription(string? ClusterId, int ControllerId, IReadOnlyList<BrokerAddress> Brokers);

/// <summary>A log directory. The volume sizes are -1 if the broker does not report them.</summary>
public sealed record LogDirDescription(int BrokerId, string Path, ErrorCode Error, long TotalBytes, long UsableBytes, IReadOnlyList<ReplicaLogSize> Replicas)
{
    /// <summary>Gets whether the directory is cordoned, so that it receives no new replicas (KIP-1066).</summary>
    public bool IsCordoned { get; init; }
}

/// <summary>The size and offset lag of a replica. A future replica is being moved to this directory.</summary>
public sealed record ReplicaLogSize(TopicPartition Partition, long SizeBytes, long OffsetLag, bool IsFuture);

/// <summary>The version range of an API that a broker supports.</summary>
public sealed record ApiVersionListing(ApiKey Key, short MinVersion, short MaxVersion);
