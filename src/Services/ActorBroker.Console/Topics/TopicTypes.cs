using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Topics;

/// <summary>A topic in the list of all. What is not known yet is null.</summary>
/// <param name="SizeBytes">Of one replica of each partition.</param>
/// <param name="RetentionMs">Null for ever.</param>
/// <param name="WorstLag">The group that is behind most.</param>
/// <param name="Problems">In words.</param>
public sealed record TopicRow(
    string Name, bool Internal, int Partitions, int ReplicationFactor, long? SizeBytes, double? RecordsInPerSecond, double? BytesInPerSecond, long? RetentionMs, long? RetentionBytes,
    string CleanupPolicy, WorstLag? WorstLag, IReadOnlyList<string> Problems);

public sealed record WorstLag(string Group, long Lag);

/// <param name="Partitions">Null for the cluster's default.</param>
/// <param name="ReplicationFactor">Null for the cluster's default.</param>
public sealed record NewTopicBody(string Name, int? Partitions = null, short? ReplicationFactor = null, IReadOnlyDictionary<string, string?>? Configs = null);

/// <summary>What was made, or would be.</summary>
public sealed record CreatedTopicRow(string Name, string Id, int Partitions, int ReplicationFactor);

public sealed record TopicDetails(string Name, string Id, bool Internal, IReadOnlyList<PartitionRow> Partitions, IReadOnlyList<TopicReader> Groups)
{
    /// <summary>Gets a description of the queue, entity or state that the topic stores; null for a user's topic.</summary>
    public string? Owner { get; init; }

    /// <summary>Gets whether deletions, more partitions and changes to the retention are rejected because of the owner.</summary>
    public bool Protected { get; init; }

    /// <summary>Gets whether an operator has protected the topic against deletion; false if the user may not read its settings.</summary>
    public bool DeletionProtection { get; init; }
}

/// <summary>A partition. Offsets are null while nobody leads it.</summary>
/// <param name="EndOffset">The high watermark.</param>
/// <param name="StableOffset">Up to where readers of committed records get.</param>
/// <param name="SizeBytes">Of the leader's replica, as <paramref name="Directory"/>.</param>
/// <param name="Segments">Of the leader's replica; null when the leader does not answer.</param>
public sealed record PartitionRow(
    int Partition, int? Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> Isr, int LeaderEpoch, long? StartOffset, long? EndOffset, long? StableOffset, long? SizeBytes, string? Directory, int? Segments);

/// <summary>A group that reads the topic, or has.</summary>
public sealed record TopicReader(string Group, string Type, string State, long Lag);

public sealed record ProducerRow(int Partition, long ProducerId, int Epoch, int LastSequence, long? LastTimestampMs, long? TransactionStartOffset);

/// <param name="Count">In all.</param>
public sealed record PartitionCount(int Count);

/// <param name="BeforeOffsets">By partition; -1 for all records up to the end.</param>
public sealed record DeleteRecordsBody(IReadOnlyDictionary<int, long> BeforeOffsets);

/// <param name="StartOffset">The first record that is left.</param>
public sealed record RecordDeletion(int Partition, long StartOffset, string? Error);

/// <summary>Says that it was done.</summary>
public sealed record Done(string Name);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IReadOnlyList<TopicRow>))]
[JsonSerializable(typeof(NewTopicBody))]
[JsonSerializable(typeof(CreatedTopicRow))]
[JsonSerializable(typeof(TopicDetails))]
[JsonSerializable(typeof(IReadOnlyList<ProducerRow>))]
[JsonSerializable(typeof(PartitionCount))]
[JsonSerializable(typeof(DeleteRecordsBody))]
[JsonSerializable(typeof(IReadOnlyList<RecordDeletion>))]
[JsonSerializable(typeof(Done))]
internal sealed partial class TopicJson : JsonSerializerContext;
