namespace ActorBroker.Client;

/// <summary>What an operation changed, or would change in a dry run.</summary>
/// <param name="Topics">The affected topics by local name. For create and alter, the topics that the link selects.</param>
/// <param name="Partitions">The partitions of a switch, or the stopped partitions that resume restarts.</param>
/// <param name="Pending">What an incomplete switch is waiting for. Repeat the call until it is empty.</param>
internal sealed record ClusterLinkResult(
    IReadOnlyList<string> Topics, IReadOnlyList<MirrorPartitionOutcome> Partitions, IReadOnlyList<string> Pending,
    IReadOnlyList<string> Warnings)
{
    /// <summary>Gets the open transactions that a failover aborts; null for other operations.</summary>
    public IReadOnlyList<MirrorTransaction>? AbortedTransactions { get; init; }

    /// <summary>
    /// Gets the time up to which a failover's report covers every partition. Later records may be missing without being counted.
    /// Null if it is unknown, and for other operations.
    /// </summary>
    public DateTimeOffset? LastContact { get; init; }
}

/// <summary>The effect of a switch on one partition. A value is null when it is unknown.</summary>
/// <param name="SwitchOffset">The offset up to which both clusters have the same records.</param>
/// <param name="SourceEndOffset">The end offset of the old source, as last seen.</param>
/// <param name="LostRecords">
/// The offsets that only the old source has: the remaining lag for promote, what is missing for failover, and what reverse discards.
/// </param>
/// <param name="OpenTransactions">The transactions that were open when the call started. Failover aborts them.</param>
internal sealed record MirrorPartitionOutcome(
    string Topic, int Partition, long? SwitchOffset, long? SourceEndOffset, long? LostRecords, int OpenTransactions);
