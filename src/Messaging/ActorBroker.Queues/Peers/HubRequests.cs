namespace ActorBroker.Queues.Peers;

/// <summary>
/// Opens a channel to a partition's leader for one reader. The leader responds with <see cref="PartitionClaimed"/>, and
/// ends the channel when the reader is rejected or replaced.
/// </summary>
/// <param name="Group">The consumer group in lower case.</param>
/// <param name="Epoch">The reader's owner level; null for a reader that shares the partition.</param>
internal sealed record ClaimPartition(Guid TopicId, int Partition, string Group, long? Epoch) : PeerMessage
{
    /// <summary>Gets the partition's leader epoch, as the reader's node knows it.</summary>
    public int LeaderEpoch { get; init; }

    /// <summary>Gets what an earlier channel was granted; null for a new reader.</summary>
    public ClaimRank? Rank { get; init; }
}

internal sealed record PartitionClaimed(ClaimRank Rank) : PeerMessage;

/// <summary>Orders the claims of a partition by their age, across its leaders.</summary>
internal readonly record struct ClaimRank(int LeaderEpoch, long Number)
{
    public bool IsLaterThan(ClaimRank other) => (LeaderEpoch, Number).CompareTo((other.LeaderEpoch, other.Number)) > 0;
}
