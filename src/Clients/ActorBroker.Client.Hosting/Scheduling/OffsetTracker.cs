namespace ActorBroker.Client.Hosting;

/// <summary>A consumed offset that cannot be committed yet.</summary>
internal sealed class TrackedOffset(long offset, int leaderEpoch, long timestampMs, int maxBits)
{
    public long Offset => offset;

    public int LeaderEpoch => leaderEpoch;

    public long TimestampMs => timestampMs;

    /// <inheritdoc cref="FinishedOffsets.MaxBitsOf"/>
    public int MaxBits => maxBits;

    public bool IsFinished { get; set; }
}

/// <summary>
/// Computes what may be committed for a partition whose records finish in any order: the lowest unfinished offset,
/// with the finished offsets above it as metadata. The tracker has no I/O or lock.
/// </summary>
internal sealed class OffsetTracker
{
    /// <summary>Keeps the encoded offsets, with their header, below <see cref="FinishedOffsets.MaxLength"/>.</summary>
    private const int MaxWindowBits = 23_000;

    private const int NoEpoch = -1;

    /// <summary>What earlier owners finished and this owner has not read yet.</summary>
    private readonly Queue<(long Start, long End)> inherited = [];

    private readonly int inheritedEpoch = NoEpoch;
    private readonly long inheritedTimestampMs;

    /// <summary>The offsets from the lowest unfinished one to the last consumed one.</summary>
    private Queue<TrackedOffset> window = [];

    private (long Offset, int LeaderEpoch) afterFinished = (-1, NoEpoch);
    private long position = -1;
    private long lastOffset = -1;
    private int windowBits;

    public OffsetTracker(OffsetAndMetadata? committed = null)
    {
        if (committed is { } commit)
        {
            (position, afterFinished) = (commit.Offset, (commit.Offset, commit.LeaderEpoch));
            if (FinishedOffsets.Decode(commit) is { } finished)
            {
                (inherited, inheritedEpoch) = (new(finished.Ranges), finished.LeaderEpoch);
                inheritedTimestampMs = finished.TimestampMs;
            }
        }
    }

    /// <summary>Gets the number of records from the lowest unfinished offset on, finished or not.</summary>
    public int Count => window.Count;

    /// <summary>Gets whether more records might make the metadata too large.</summary>
    public bool IsFull => windowBits >= MaxWindowBits;

    /// <summary>Tracks a consumed record. It is already finished if an earlier owner handled it.</summary>
    public TrackedOffset Add(long offset, int leaderEpoch, long timestampMs = 0)
    {
        MoveTo(offset);
        var isInherited = inherited.TryPeek(out var range) && range.Start <= offset;
        if (leaderEpoch > inheritedEpoch || (isInherited && timestampMs > inheritedTimestampMs))
        {
            // The earlier owner never saw this record, so the records that it finished from here on were replaced.
            // Epochs alone do not show that, because they start again in a mirror or a recreated topic.
            inherited.Clear();
            isInherited = false;
        }

        var distance = window.Count == 0 ? 2 : offset - lastOffset;
        var tracked = new TrackedOffset(offset, leaderEpoch, timestampMs, FinishedOffsets.MaxBitsOf(distance));
        window.Enqueue(tracked);
        (windowBits, lastOffset) = (windowBits + tracked.MaxBits, offset);
        MoveTo(offset + 1);
        if (isInherited)
        {
            Finish(tracked);
        }

        return tracked;
    }

    /// <summary>
    /// Sets the consumer's position. It jumps over transaction markers and deleted records, and goes back after a
    /// truncation, an offset reset or the recreation of the topic.
    /// </summary>
    public void MoveTo(long offset)
    {
        if (offset < position)
        {
            window = new(window.Where(tracked => tracked.Offset < offset));
            windowBits = window.Sum(static tracked => tracked.MaxBits);
            lastOffset = window.Count == 0 ? -1 : window.Last().Offset;
            afterFinished = (-1, NoEpoch);
            inherited.Clear();
        }

        position = offset;
        while (inherited.TryPeek(out var range) && range.End <= offset)
        {
            inherited.Dequeue();
        }
    }

    public void Finish(TrackedOffset tracked)
    {
        tracked.IsFinished = true;
        while (window.TryPeek(out var lowest) && lowest.IsFinished)
        {
            window.Dequeue();
            windowBits -= lowest.MaxBits;
            afterFinished = (lowest.Offset + 1, lowest.LeaderEpoch);
        }
    }

    /// <summary>Returns what to commit, or null while the position is unknown.</summary>
    public OffsetAndMetadata? Checkpoint(int maxMetadataLength = FinishedOffsets.MaxLength)
    {
        if (position < 0)
        {
            return null;
        }

        var offset = window.TryPeek(out var lowest) ? lowest.Offset : position;
        var (ranges, previous, epoch) = (new List<(long Start, long End)>(), offset, inherited.Count > 0 ? inheritedEpoch : NoEpoch);
        var timestampMs = inherited.Count > 0 ? inheritedTimestampMs : long.MinValue;
        foreach (var tracked in window)
        {
            if (tracked.IsFinished)
            {
                // The offsets between two records have no record, so they may join the range.
                Append(previous + 1, tracked.Offset + 1);
                (epoch, timestampMs) = (Math.Max(epoch, tracked.LeaderEpoch), Math.Max(timestampMs, tracked.TimestampMs));
            }

            previous = tracked.Offset;
        }

        foreach (var (start, end) in inherited)
        {
            Append(Math.Max(start, position), end);
        }

        // After a gap, the offset may be beyond the end of the last record's epoch, which would look like a truncation.
        var metadata = ranges.Count == 0 ? null : new FinishedOffsets(epoch, timestampMs, ranges).Encode(offset, maxMetadataLength);
        return new OffsetAndMetadata(offset, afterFinished.Offset == offset ? afterFinished.LeaderEpoch : NoEpoch, metadata);

        void Append(long start, long end)
        {
            if (ranges.Count > 0 && ranges[^1].End == start)
            {
                ranges[^1] = (ranges[^1].Start, end);
            }
            else
            {
                ranges.Add((start, end));
            }
        }
    }
}
