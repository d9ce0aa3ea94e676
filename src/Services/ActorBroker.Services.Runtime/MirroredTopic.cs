using System.Collections.ObjectModel;

namespace ActorBroker.Services.Runtime;

/// <summary>A topic that a cluster link or a restore writes, or has written.</summary>
/// <param name="SourceId">The topic's id in the cluster that it comes from.</param>
internal sealed record MirroredTopic(string Name, Guid Id, Guid LinkId, string SourceName, Guid SourceId)
{
    /// <summary>Gets the link's name; empty once the link is deleted.</summary>
    public string Link { get; init; } = "";

    /// <summary>Gets the registry context for the topic's schemas, if it mirrors another cluster's schemas topic.</summary>
    public string? SchemaContext { get; init; }

    public bool IsRestore { get; init; }

    public bool IsReadOnly { get; init; }

    public bool IsFailover { get; init; }

    /// <summary>Gets the leader epoch of the last switch; -1 if there was none.</summary>
    public int SealEpoch { get; init; } = -1;

    /// <summary>Gets the end of the mirrored records at the last switch, by partition.</summary>
    public IReadOnlyDictionary<int, long> SwitchOffsets { get; init; } = ReadOnlyDictionary<int, long>.Empty;

    /// <summary>Gets the leader epoch and the offset of the last truncation, for each partition that has had one.</summary>
    public IReadOnlyDictionary<int, (int Epoch, long Offset)> Truncations { get; init; } = ReadOnlyDictionary<int, (int, long)>.Empty;

    /// <summary>Gets whether the last switch aborted a transaction.</summary>
    public bool HasAbortedTransactions { get; init; }
}
