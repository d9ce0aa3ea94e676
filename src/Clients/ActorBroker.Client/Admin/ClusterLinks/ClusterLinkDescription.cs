namespace ActorBroker.Client;

/// <summary>A cluster link and the status of its topics.</summary>
/// <param name="Source">The bootstrap servers of the source cluster.</param>
/// <param name="Settings">The link's settings. The value of a secret is null.</param>
/// <param name="Warnings">What needs the operator's attention, such as an unreachable source or a topic name conflict.</param>
internal sealed record ClusterLinkDescription(
    string Name, string Source, string SourceClusterId, bool Paused, IReadOnlyDictionary<string, string?> Settings,
    IReadOnlyList<MirrorTopicDescription> Topics, IReadOnlyList<string> Warnings)
{
    /// <summary>Gets the lowest producer id that the link's cluster assigns.</summary>
    public long ProducerIdFloor { get; init; }
}

/// <summary>A topic that a link mirrors, or mirrored until a switch.</summary>
/// <param name="State">One of <see cref="MirrorStateNames"/>.</param>
internal sealed record MirrorTopicDescription(
    string Name, string SourceName, Guid SourceTopicId, string State, IReadOnlyList<MirrorPartitionDescription> Partitions);

/// <summary>The status of a mirror partition. A value is null when it is unknown or does not apply.</summary>
/// <param name="Leader">The local leader; -1 if there is none.</param>
internal sealed record MirrorPartitionDescription(int Partition, int Leader)
{
    /// <summary>Gets the local high watermark.</summary>
    public long? EndOffset { get; init; }

    /// <summary>Gets the source's high watermark when it last responded.</summary>
    public long? SourceEndOffset { get; init; }

    public long? LagRecords { get; init; }

    public double? LagSeconds { get; init; }

    /// <summary>Gets the first offset that did not come from the source.</summary>
    public long? SwitchOffset { get; init; }

    /// <summary>Gets why the partition stopped until an operator resumes it, for example <c>source-truncated</c>.</summary>
    public string? StopReason { get; init; }

    /// <summary>Gets the details of <see cref="StopReason"/>, or else the error that is being retried.</summary>
    public string? Error { get; init; }

    /// <summary>Gets the first offset at which the mirror may have missed a tombstone or a transaction marker.</summary>
    public long? MissedFromOffset { get; init; }

    /// <summary>Gets the command that resolves <see cref="StopReason"/> or <see cref="MissedFromOffset"/>.</summary>
    public string? Remedy { get; init; }
}

/// <summary>The states of a mirror topic as operators see them.</summary>
internal static class MirrorStateNames
{
    public const string Mirroring = "mirroring";
    public const string Paused = "paused";
    public const string Promoting = "promoting";
    public const string Sealing = "sealing";
    public const string Writable = "writable";
    public const string ReadOnly = "read-only";
}
