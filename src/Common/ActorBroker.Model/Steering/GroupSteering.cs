using System.Text.Json.Serialization;

namespace ActorBroker.Model;

/// <summary>What an operator has paused of a group, and the move of its offsets that has not finished yet.</summary>
public sealed record GroupSteering
{
    /// <summary>Gets the partitions that stay paused until they are resumed.</summary>
    public required PartitionSelection Paused { get; init; }

    /// <summary>Gets the live reset or skip that is running or was interrupted; null if there is none.</summary>
    public PendingMove? Move { get; init; }

    /// <summary>Gets the time of the latest change; null for share groups and queues.</summary>
    public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>Gets why the present members cannot be steered safely; null if they can.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Gets the partitions whose offsets were moved, until the members have them again; null if there are none.</summary>
    [JsonInclude]
    internal PartitionSelection? Fenced { get; init => field = value is { IsEmpty: false } ? value : null; }

    /// <summary>Returns the partitions that no member may have: the paused ones, and those whose offsets are about to move.</summary>
    internal PartitionSelection FindWithheld() => Move is { IsApplied: false } ? Paused.Union(Move.ToSelection()) : Paused;
}

/// <summary>A move of a running group's offsets. Its partitions are paused until it has been applied.</summary>
public sealed record PendingMove
{
    /// <summary>Gets the id, which makes a repeated request harmless.</summary>
    public required Guid Id { get; init; }

    /// <summary>Gets what was requested, such as "skip orders:0". The same request continues the move.</summary>
    public required string Request { get; init; }

    /// <summary>Gets the partitions with their new offsets.</summary>
    public required IReadOnlyList<PendingOffset> Offsets { get; init; }

    /// <summary>Gets whether the offsets are committed, so that only the members have yet to get their partitions back.</summary>
    public bool IsApplied { get; init; }

    /// <summary>Gets the topic to which a skip copies its records; null for none.</summary>
    public string? CopyTopic { get; init; }

    /// <summary>Gets the end offset that the partition for the copies had at the start.</summary>
    public long CopyStart { get; init; }

    /// <summary>Gets whether this is a skip, which applies only if the committed offset has not changed.</summary>
    [JsonIgnore]
    public bool IsSkip => Offsets is [{ Expected: not null }];

    /// <summary>Gets the id of the topic whose records a skip passes over.</summary>
    [JsonInclude]
    internal Guid? TopicId { get; init; }

    internal PartitionSelection ToSelection() => PartitionSelection.Of(Offsets.Select(static offset => offset.Partition));
}

/// <summary>The new offset of a partition.</summary>
/// <param name="Expected">The committed offset that a skip starts from; null in a reset.</param>
public sealed record PendingOffset(TopicPartition Partition, long Offset, long? Expected = null);
