using ActorBroker.Model;

namespace ActorBroker.Client.Hosting;

/// <summary>The state of one assignment of a partition in a consumer group. The dispatcher's lock guards it.</summary>
internal sealed class OwnedPartition(PartitionBacklog backlog, OffsetAndMetadata? committed)
{
    public TopicPartition Partition => backlog.Partition;

    public PartitionBacklog Backlog => backlog;

    public OffsetTracker Offsets { get; } = new(committed);

    public OffsetAndMetadata? Committed { get; set; } =
        committed is { Metadata: "" } commit ? commit with { Metadata = null } : committed;

    /// <summary>Gets or sets the consumer's latest known position, which identifies the log of the tracked offsets.</summary>
    public LogPosition? Position { get; set; }

    public long UnfinishedBytes { get; set; }

    /// <summary>Gets or sets the position at the last health check, if records were available there but not fetched.</summary>
    public long? StarvedAt { get; set; }

    /// <summary>Returns whether the partition should be paused. It resumes only at three quarters of the limits.</summary>
    public bool IsFull(long maxRecords, long maxBytes) => Offsets.Count > 0 && (Offsets.IsFull || (backlog.IsFull
        ? Offsets.Count > maxRecords / 4 * 3 || UnfinishedBytes > maxBytes / 4 * 3
        : Offsets.Count >= maxRecords || UnfinishedBytes >= maxBytes));
}
