using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Model.Security;

namespace ActorBroker.Backup;

/// <summary>The contents of a backup. Property names are part of the format in docs/formats/backup.md.</summary>
/// <param name="Run">The number of completed runs, including the run that wrote this manifest.</param>
internal sealed record BackupManifest(string ClusterId, int Run, DateTimeOffset StartedAt, IReadOnlyList<SavedTopic> Topics)
{
    public IReadOnlyList<ExportedCredential>? Users { get; init; }

    public IReadOnlyList<AclBinding>? Acls { get; init; }

    /// <summary>
    /// Gets the cluster's other objects. This and the next three properties are null if an earlier release wrote the run.
    /// </summary>
    public SavedCluster? Cluster { get; init; }

    /// <summary>Gets a sentence for each part of the cluster that the backup lacks. One about a topic starts with "Topic NAME".</summary>
    public IReadOnlyList<string>? Omissions { get; init; }

    /// <summary>Gets the time at which the run read the offsets at which it ends.</summary>
    public DateTimeOffset? CutAt { get; init; }

    /// <summary>Gets whether each transaction is in the backup completely or not at all; null if that is unknown.</summary>
    public bool? IsConsistent { get; init; }

    /// <summary>Gets the store that holds the files with a <see cref="SavedFile.Segment"/>; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TieredStore { get; init; }

    /// <summary>Gets the id of the key that the manifest is encrypted with; null for none.</summary>
    [JsonIgnore]
    public string? KeyId { get; init; }

    public SavedTopic? Newest(string name) => Topics.Where(topic => topic.Name == name).MaxBy(static topic => topic.Generation);

    public IEnumerable<SavedFile> AllFiles() => Topics.SelectMany(static topic => topic.AllFiles());
}

/// <summary>One history of a topic. Recreating the topic or truncating a log starts the next generation.</summary>
/// <param name="Configs">The topic's overrides.</param>
/// <param name="Inherited">The broker defaults that decide which records the topic accepts and retains.</param>
internal sealed record SavedTopic(
    string Name, int Generation, Guid TopicId, int ReplicationFactor, Dictionary<string, string> Configs,
    Dictionary<string, string> Inherited, SavedPartition[] Partitions)
{
    /// <summary>Gets the stored form of the topic's owner; null if it had none, or an earlier release wrote the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Owner { get; init; }

    /// <summary>Gets the user against whose limits the topic counted; null if it had none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Creator { get; init; }

    public string? Setting(string name) => Configs.GetValueOrDefault(name) ?? Inherited.GetValueOrDefault(name);

    public bool IsCompacted() => Setting("cleanup.policy")?.Contains("compact", StringComparison.Ordinal) == true;

    public IEnumerable<SavedFile> AllFiles() => Partitions.SelectMany(static partition => partition.Files);
}

/// <summary>The files of a partition in offset order, with its log start offset and group offsets at the last run.</summary>
internal sealed record SavedPartition(
    long StartOffset, DateTimeOffset CopiedAt, IReadOnlyList<SavedFile> Files, IReadOnlyList<SavedGroupOffset> Groups)
{
    public long NextOffset() => Math.Max(StartOffset, Files is [.., var last] ? last.To : 0);
}

/// <summary>An immutable file with the batches from offset <paramref name="From"/> up to, but excluding, <paramref name="To"/>.</summary>
internal sealed record SavedFile(Guid Id, long From, long To, int LastLeaderEpoch, long Bytes, string Sha256)
{
    /// <summary>Gets the key of the tiered segment that has the batches; null if they were copied. The size is then an estimate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Segment { get; init; }

    /// <summary>Gets the file's own key in Base64; null if it is not encrypted. The size and checksum are those of its batches.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Key { get; init; }
}

/// <summary>A committed offset, or the start offset of a share group.</summary>
internal sealed record SavedGroupOffset(string Group, bool IsShare, long Offset, string? Metadata)
{
    /// <summary>Gets the state of a share group's records beyond its start offset; null if it was not read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SavedDeliveries>? Deliveries { get; init; }

    /// <summary>Gets whether a share group has finished records beyond its start offset, whose state could not be read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasUnsavedDeliveries { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, NewLine = "\n", UseStringEnumConverter = true,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BackupManifest))]
internal sealed partial class BackupJson : JsonSerializerContext;
