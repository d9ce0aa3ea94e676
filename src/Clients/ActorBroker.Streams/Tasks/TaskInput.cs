using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>The buffered records of one input partition of a task.</summary>
internal sealed class TaskInput(TopicPartition partition, NodeDefinition node, ISourceInput source)
{
    private int next;

    public TopicPartition Partition => partition;

    public NodeDefinition Node => node;

    public ISourceInput Source => source;

    /// <summary>Gets the processors whose calls must complete before each record of this input.</summary>
    public IAsyncProcessor[] Barriers { get; init; } = [];

    /// <summary>Gets the buffer, to which the task's owner appends. It is cleared when its last record is removed.</summary>
    public List<ConsumeResult> Records { get; } = [];

    /// <summary>Gets or sets the offset after the buffered records and any transaction markers that follow them.</summary>
    public long Position { get; set; }

    /// <summary>Gets the id of the topic to which <see cref="Position"/> belongs; empty if it is unknown.</summary>
    public Guid TopicId { get; private set; }

    /// <summary>Gets the leader epoch of <see cref="Position"/>, or -1.</summary>
    public int LeaderEpoch { get; private set; } = LogPosition.NoEpoch;

    /// <summary>Gets or sets whether the partition is known to have no records at <see cref="Position"/>.</summary>
    public bool IsCaughtUp { get; set; }

    /// <summary>Gets or sets the highest timestamp processed, or -1.</summary>
    public long TimeMs { get; set; } = -1;

    /// <summary>Gets or sets the extracted timestamp of <see cref="Head"/>; negative until it is decoded.</summary>
    public long HeadTimeMs { get; set; } = -1;

    /// <summary>Gets or sets the wall-clock time at which the task started to wait for producers.</summary>
    public long? WaitingSinceMs { get; set; }

    /// <summary>Gets or sets the offset from which the next key's partition is checked; the maximum for never.</summary>
    public long NextKeyCheckOffset { get; set; } = long.MaxValue;

    public int CheckedKeys { get; set; }

    public LogPosition Committed { get; set; }

    public bool IsEmpty => Records.Count == 0;

    public ConsumeResult Head => Records[next];

    /// <summary>Gets the offset of the next unprocessed record.</summary>
    public long NextOffset => IsEmpty ? Position : Head.Offset;

    /// <summary>Gets the position of the next unprocessed record.</summary>
    public LogPosition Next => new(TopicId, LeaderEpoch, NextOffset);

    /// <summary>Adopts the consumer's position, unless that is being reset.</summary>
    public void Follow(LogPosition position)
    {
        if (position.Offset >= 0)
        {
            (TopicId, LeaderEpoch, Position) = position;
        }
    }

    public void RemoveHead()
    {
        (HeadTimeMs, WaitingSinceMs) = (-1, null);
        if (++next == Records.Count)
        {
            Records.Clear();
            next = 0;
        }
    }
}
