using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>What the cluster image specifies for a mirror partition that this node leads.</summary>
/// <param name="Epoch">The local leader epoch.</param>
/// <param name="IsWanted">Whether the states of the link and the topic call for fetching.</param>
internal sealed record FetchAssignment(
    Guid LinkId, string LinkName, string SourceName, TopicId SourceId, LeaderEpoch Epoch, MirrorPartition State, bool IsWanted)
{
    /// <summary>Gets whether the source stores a queue, which deletes only the messages that it has finished.</summary>
    public bool IsQueue { get; init; }

    /// <summary>Gets whether the link carries the queue service, so that its queues continue here after a switch.</summary>
    public bool CarriesQueues { get; init; }

    public bool HoldsFinished => IsQueue && CarriesQueues;

    public bool IsStopped => State.StopReason != MirrorStopReason.None;

    /// <summary>Gets the offset up to which missing records are not a gap. A truncation can empty a log that already had them.</summary>
    public long SkipTo => IsPurged || IsQueue ? long.MaxValue : Math.Max(State.SkipTo, State.TruncateTo);

    public bool IsActive => IsWanted && !IsStopped;

    /// <summary>Gets whether a SQL query deletes the records within seconds of processing them, after which nothing needs them.</summary>
    private bool IsPurged =>
        SourceName.StartsWith("_confluent-ksql-", StringComparison.Ordinal)
        && SourceName.EndsWith("-repartition", StringComparison.Ordinal);
}
