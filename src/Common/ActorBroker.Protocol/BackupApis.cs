using System.Text.Json.Serialization;

namespace ActorBroker.Protocol;

/// <summary>
/// ActorBroker's private APIs for backups and restores (docs/formats/backup.md). ApiVersions does not list them. A broker serves
/// them if it supports <see cref="Level"/> of <see cref="Feature"/>.
/// </summary>
internal static class BackupApis
{
    public const ApiKey ControlKey = (ApiKey)1102;
    public const string ControlName = "BackupControl";
    public const ApiKey BatchesKey = (ApiKey)1103;
    public const string BatchesName = "RestoreBatches";
    public const string Feature = "mirror.version";
    public const short Level = 2;
}

/// <summary>The operations of the BackupControl API, by their number on the wire.</summary>
internal enum BackupAction : sbyte
{
    /// <summary>Lists the topics that are being restored or were restored.</summary>
    List = 0,

    /// <summary>Creates topics, or takes over existing ones, so that they accept only RestoreBatches.</summary>
    Begin = 1,

    /// <summary>Aborts the topics' open transactions and makes them writable.</summary>
    Finish = 2,

    /// <summary>Makes the topics mirrors of a link, which is created paused if it does not exist.</summary>
    FinishAsMirrors = 3,

    /// <summary>Delays the transaction commits that the receiving broker coordinates, for a few seconds at most.</summary>
    HoldCommits = 4,

    ReleaseCommits = 5,
}

internal sealed class BackupControlRequest : IApiRequest
{
    public ApiKey ApiKey => BackupApis.ControlKey;

    public BackupAction Action { get; set; }

    /// <summary>Gets or sets the <see cref="BackupArguments"/>.</summary>
    public byte[] Json { get; set; } = [];

    public void Read(ref ProtocolReader reader, short version)
    {
        reader.EnterMessage(nameof(BackupControlRequest));
        Action = (BackupAction)reader.ReadInt8();
        Json = reader.ReadBytes(compact: true).ToArray();
    }

    public void Write(ProtocolWriter writer, short version)
    {
        writer.WriteInt8((sbyte)Action);
        writer.WriteBytes(Json, compact: true);
    }
}

/// <summary>Carries a <see cref="BackupReply"/>.</summary>
internal sealed class BackupControlResponse() : JsonApiResponse(BackupApis.ControlKey)
{
    /// <summary>Gets or sets the topics that the request changes, for the audit trail. They are not sent.</summary>
    public IReadOnlyList<string> AuditedTopics { get; set; } = [];
}

/// <summary>Appends saved batches at their own offsets, or raises the log start offset, of a partition that is being restored.</summary>
internal sealed class RestoreBatchesRequest : IApiRequest
{
    public ApiKey ApiKey => BackupApis.BatchesKey;

    public Guid TopicId { get; set; }

    public int Partition { get; set; }

    /// <summary>Gets or sets the end of the previous batches. The request fails if the log ends below it.</summary>
    public long Offset { get; set; }

    /// <summary>Gets or sets the batches. If null, <see cref="Offset"/> is the new log start offset.</summary>
    public ReadOnlyMemory<byte>? Batches { get; set; }

    public void Read(ref ProtocolReader reader, short version)
    {
        reader.EnterMessage(nameof(RestoreBatchesRequest));
        TopicId = reader.ReadUuid();
        Partition = reader.ReadInt32();
        Offset = reader.ReadInt64();
        Batches = reader.ReadNullableBytes(compact: true);
    }

    public void Write(ProtocolWriter writer, short version)
    {
        writer.WriteUuid(TopicId);
        writer.WriteInt32(Partition);
        writer.WriteInt64(Offset);
        writer.WriteRecords(Batches is { } batches ? new MemoryRecords(batches) : null, compact: true);
    }
}

/// <summary>Carries the resulting log end offset or log start offset, as a JSON number.</summary>
internal sealed class RestoreBatchesResponse() : JsonApiResponse(BackupApis.BatchesKey);

/// <summary>The arguments of a <see cref="BackupAction"/>. Property names are part of the wire format.</summary>
/// <param name="HighestProducerId">The highest producer id in the restored batches. The cluster assigns only higher ids.</param>
/// <param name="HoldId">Chosen by the caller that holds commits.</param>
internal sealed record BackupArguments(
    IReadOnlyList<TopicToRestore> Topics, long HighestProducerId = -1, LinkToRestore? Link = null, Guid HoldId = default);

/// <param name="Source">Identifies the saved topic, or names the source topic of a mirror.</param>
/// <param name="SourceId">The id of that topic.</param>
internal sealed record TopicToRestore(
    string Name, string Source, Guid SourceId, int Partitions = 0, short ReplicationFactor = 0,
    IReadOnlyDictionary<string, string?>? Configs = null);

internal sealed record LinkToRestore(string Name, string SourceClusterId, IReadOnlyDictionary<string, string?> Settings);

/// <param name="Obstacle">Why the caller cannot preserve offsets in this cluster; null if it can.</param>
/// <param name="IsHeld">Whether the broker has started no commit since it accepted the hold.</param>
internal sealed record BackupReply(IReadOnlyList<RestoringTopic> Topics, string? Obstacle = null, bool IsHeld = false);

/// <param name="EndOffsets">The ends of the restored batches by partition, once the topic is writable.</param>
internal sealed record RestoringTopic(string Name, Guid Id, string Source, bool IsLoading, bool IsWritable, IReadOnlyList<long> EndOffsets);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BackupArguments))]
[JsonSerializable(typeof(BackupReply))]
[JsonSerializable(typeof(long))]
internal sealed partial class BackupApiJson : JsonSerializerContext;
