using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>The records that <see cref="GroupSteeringAdmin.SkipAsync"/> will pass over.</summary>
public sealed class SkipPlan
{
    internal SkipPlan(string groupId, PendingMove move, bool isInterrupted, long count, IReadOnlyList<ConsumeResult> records)
    {
        GroupId = groupId;
        Move = move;
        IsInterrupted = isInterrupted;
        Count = count;
        Records = records;
    }

    /// <summary>Gets the group's id.</summary>
    public string GroupId { get; }

    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition => Move.Offsets[0].Partition;

    /// <summary>Gets the committed offset. Nothing is skipped if it changes.</summary>
    public long From => Move.Offsets[0].Expected!.Value;

    /// <summary>Gets the offset at which the group continues.</summary>
    public long To => Move.Offsets[0].Offset;

    /// <summary>Gets the number of records, without transaction markers and aborted records.</summary>
    public long Count { get; }

    /// <summary>Gets the first ten records.</summary>
    public IReadOnlyList<ConsumeResult> Records { get; }

    /// <summary>Gets the topic that receives a copy of each record; null for none.</summary>
    public string? CopyTopic => Move.CopyTopic;

    /// <summary>Gets whether this plan finishes an earlier skip that was interrupted.</summary>
    public bool IsInterrupted { get; }

    internal PendingMove Move { get; }
}
