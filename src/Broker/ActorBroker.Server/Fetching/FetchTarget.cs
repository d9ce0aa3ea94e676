using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Fetching;

/// <summary>One partition that a fetch asks for, and, inside a session, what the client was told of it last.</summary>
internal sealed class FetchTarget
{
    /// <summary>Null while the topic id that the client named is not known.</summary>
    public required string? Topic { get; set; }

    public required TopicId TopicId { get; init; }

    public required int Partition { get; init; }

    public long FetchOffset { get; set; }

    public int MaxBytes { get; set; }

    public LeaderEpoch CurrentLeaderEpoch { get; set; }

    public LeaderEpoch LastFetchedEpoch { get; set; }

    /// <summary>What the client knows; -1 for nothing yet.</summary>
    public long ToldHighWatermark { get; set; } = -1;

    public long ToldLastStableOffset { get; set; } = -1;

    public long ToldLogStartOffset { get; set; } = -1;

    /// <summary>Gets or sets the replica that the last read found; null if it found none.</summary>
    public Partition? Source { get; set; }

    /// <summary>Gets or sets the <see cref="ReadableBytes.Total"/> of <see cref="Source"/> before the last read.</summary>
    public long Seen { get; set; }

    /// <summary>Gets or sets whether the last read succeeded, and found no records that the client has yet to fetch.</summary>
    public bool IsCaughtUp { get; set; }

    /// <summary>Gets or sets the size of the batch that did not fit into the last read; otherwise 0.</summary>
    public int OversizedBatchBytes { get; set; }

    /// <summary>Gets or sets whether the client of a session knows all that the last read found.</summary>
    public bool IsReported { get; set; }

    /// <summary>Gets or sets the position in the session's read order; positive only within a session.</summary>
    public long Order { get; set; }

    /// <summary>Gets or sets the session's subscription to <see cref="Source"/>; null unless the partition is idle.</summary>
    public FetchWait? Subscription { get; set; }

    public FetchTargetKey Key => new(TopicId == TopicId.Zero ? Topic : null, TopicId, Partition);

    public void TakeOver(FetchTarget asked)
    {
        FetchOffset = asked.FetchOffset;
        MaxBytes = asked.MaxBytes;
        CurrentLeaderEpoch = asked.CurrentLeaderEpoch;
        LastFetchedEpoch = asked.LastFetchedEpoch;
    }

    /// <summary>Returns a copy that belongs to no session.</summary>
    public FetchTarget Copy()
    {
        var copy = (FetchTarget)MemberwiseClone();
        (copy.Subscription, copy.IsReported) = (null, false);
        return copy;
    }

    /// <summary>Returns whether a read with this limit is known to add nothing to the response.</summary>
    public bool StillExceeds(int limit) => IsReported && OversizedBatchBytes > Math.Max(0, limit) && Source!.Readable.Total == Seen;

    /// <summary>Returns whether an incremental response has to include the result of a read.</summary>
    public bool MustReport(FetchResponse.PartitionData data) =>
        data.Records is { Size: > 0 }
        || data.ErrorCode != ErrorCode.None
        || data.DivergingEpoch.EndOffset >= 0
        || data.PreferredReadReplica >= 0
        || ToldHighWatermark != data.HighWatermark
        || ToldLastStableOffset != data.LastStableOffset
        || ToldLogStartOffset != data.LogStartOffset;

    public void Remember(FetchResponse.PartitionData data)
    {
        // After an error, the next response includes the partition whatever its state is.
        ToldHighWatermark = data.ErrorCode == ErrorCode.None ? data.HighWatermark : -1;
        ToldLastStableOffset = data.LastStableOffset;
        ToldLogStartOffset = data.LogStartOffset;
    }
}

/// <summary>Names a partition as the client does: by topic name up to Fetch version 12, by topic id from 13.</summary>
internal readonly record struct FetchTargetKey(string? Topic, TopicId TopicId, int Partition);
