using System.Text.Json.Serialization;

namespace ActorBroker.Mirroring.Switching;

/// <summary>A partition of a link as its leader sees it. Brokers exchange it as JSON.</summary>
/// <param name="EndOffset">The high watermark.</param>
internal sealed record MirrorLeaderStatus(string Topic, int Partition, int LeaderEpoch, long EndOffset)
{
    public long UncommittedRecords { get; init; }

    public int OpenTransactions { get; init; }

    /// <summary>Gets whether the end of the log is known to match the source.</summary>
    public bool IsVerified { get; init; }

    public long? SourceEndOffset { get; init; }

    public long? LagMs { get; init; }

    public string? Error { get; init; }

    /// <summary>Gets the Unix time of the last fetch that the source responded to; 0 if there was none.</summary>
    public long LastContactMs { get; init; }

    /// <summary>Gets the open transactions or, after a switch, those that it aborted.</summary>
    public IReadOnlyList<Client.MirrorTransaction>? Transactions { get; init; }
}

/// <summary>What one broker knows about a link.</summary>
internal sealed record MirrorNodeStatus(IReadOnlyList<MirrorLeaderStatus> Partitions, IReadOnlyList<string> Warnings);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(MirrorNodeStatus))]
internal sealed partial class MirrorStatusJson : JsonSerializerContext;
