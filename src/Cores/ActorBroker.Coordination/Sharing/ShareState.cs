using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>All that is stored of a share partition.</summary>
public sealed record ShareState
{
    /// <summary>Counts the snapshots; an update belongs to one of them.</summary>
    public int SnapshotEpoch { get; init; }

    /// <summary>Counts how often the group began anew with the partition.</summary>
    public int StateEpoch { get; init; }

    /// <summary>Of the latest leader that has read or written the state.</summary>
    public LeaderEpoch LeaderEpoch { get; init; }

    /// <summary>The first offset that is not done; unknown before a leader has decided where the group begins.</summary>
    public Offset StartOffset { get; init; } = Offset.Unknown;

    /// <summary>Records from the start on that are done; -1 when nobody has told.</summary>
    public int DeliveryCompleteCount { get; init; } = -1;

    public ImmutableArray<StateBatch> Batches { get; init; } = [];

    /// <summary>Milliseconds since 1970.</summary>
    public long CreatedMs { get; init; }

    /// <inheritdoc cref="CreatedMs"/>
    public long WrittenMs { get; init; }

    /// <summary>Gets what a queue stores in addition to its ranges; empty for a share group. The bytewise greatest value wins.</summary>
    internal ReadOnlyMemory<byte> Checkpoint { get; init; }

    /// <summary>Gets the offset after the last record that is finished or was delivered. A queue's reservation does not count.</summary>
    internal Offset DeliveredEnd => Batches.Where(static batch => batch.State != DeliveryState.Available || batch.DeliveryCount > 0)
        .Select(static batch => batch.Last + 1).LastOrDefault(StartOffset);

    /// <summary>The state after a change. What is done stays done, also when an earlier change comes again.</summary>
    internal ShareState With(ShareStateUpdate update)
    {
        var start = Offset.Max(StartOffset, update.StartOffset);
        return this with
        {
            LeaderEpoch = update.LeaderEpoch,
            StartOffset = start,
            DeliveryCompleteCount = update.DeliveryCompleteCount,
            Batches = StateBatches.Merge(Batches, update.Batches, start),
            Checkpoint = update.Checkpoint.Span.SequenceCompareTo(Checkpoint.Span) > 0 ? update.Checkpoint : Checkpoint,
        };
    }

    public bool Equals(ShareState? other) => other is not null && SnapshotEpoch == other.SnapshotEpoch && StateEpoch == other.StateEpoch && LeaderEpoch == other.LeaderEpoch
        && StartOffset == other.StartOffset && DeliveryCompleteCount == other.DeliveryCompleteCount && CreatedMs == other.CreatedMs && WrittenMs == other.WrittenMs && Batches.SequenceEqual(other.Batches)
        && Checkpoint.Span.SequenceEqual(other.Checkpoint.Span);

    public override int GetHashCode() => HashCode.Combine(SnapshotEpoch, StateEpoch, StartOffset, Batches.Length);
}

/// <summary>What has changed since a snapshot, or since the update before.</summary>
/// <param name="SnapshotEpoch">Of the snapshot that it belongs to.</param>
/// <param name="StartOffset">Unknown: as before.</param>
public sealed record ShareStateUpdate(int SnapshotEpoch, LeaderEpoch LeaderEpoch, Offset StartOffset, int DeliveryCompleteCount, IReadOnlyList<StateBatch> Batches)
{
    /// <inheritdoc cref="ShareState.Checkpoint"/>
    internal ReadOnlyMemory<byte> Checkpoint { get; init; }
}

/// <summary>A record of <c>__share_group_state</c>.</summary>
public abstract record ShareStateRecord(SharePartitionKey Key)
{
    /// <param name="State">Null: it is deleted.</param>
    public sealed record Snapshot(SharePartitionKey Key, ShareState? State) : ShareStateRecord(Key);

    public sealed record Update(SharePartitionKey Key, ShareStateUpdate Change) : ShareStateRecord(Key);
}
