using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>A topic that may have objects in the store. It outlives a deleted topic until the objects are gone.</summary>
internal sealed record RemoteTopic(TopicId Id, string Name, ImmutableSortedDictionary<int, RemoteLog> Partitions)
{
    public bool HasFinishedSegments => Partitions.Values.Any(static log => !log.Finished.IsEmpty);

    public int SegmentCount => Partitions.Values.Sum(static log => log.Segments.Count);

    public RemoteLog LogOf(int partition) => Partitions.GetValueOrDefault(partition, RemoteLog.Empty);
}

/// <summary>The catalog of one partition's remote segments.</summary>
internal sealed record RemoteLog
{
    private static readonly ImmutableSortedSet<RemoteSegment> None = ImmutableSortedSet.Create<RemoteSegment>(
        Comparer<RemoteSegment>.Create(static (left, right) => (left.EndOffset, left.Id).CompareTo((right.EndOffset, right.Id))));

    public static RemoteLog Empty { get; } = new();

    /// <summary>Gets the number that a leader's next command must name, so that a delayed command has no effect.</summary>
    public long Revision { get; init; }

    /// <summary>Gets the log start offset that a leader last recorded. Without finished segments, only a new log uses it.</summary>
    public Offset StartOffset { get; init; }

    /// <summary>Gets the segments in every state.</summary>
    public ImmutableDictionary<Guid, RemoteSegment> Segments { get; private init; } = ImmutableDictionary<Guid, RemoteSegment>.Empty;

    /// <summary>Gets the readable segments by end offset. They may overlap, and unclean elections can leave gaps.</summary>
    public ImmutableSortedSet<RemoteSegment> Finished { get; private init; } = None;

    public ImmutableSortedSet<RemoteSegment> Deleting { get; private init; } = None;

    /// <summary>Gets the upload in progress; null if there is none.</summary>
    public RemoteSegment? Started { get; private init; }

    /// <summary>Gets the size of the finished segments, counting each offset once.</summary>
    public long SizeBytes { get; private init; }

    /// <summary>Gets the offset after the last finished segment; zero if there is none.</summary>
    public Offset EndOffset => Finished.Max?.EndOffset ?? Offset.Zero;

    /// <summary>Returns the finished segments that end after an offset, in order. The first is the one to read the offset from.</summary>
    public IEnumerable<RemoteSegment> From(Offset offset)
    {
        var (low, high) = (0, Finished.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Finished[middle].EndOffset <= offset ? (middle + 1, high) : (low, middle);
        }

        return Enumerable.Range(low, Finished.Count - low).Select(index => Finished[index]);
    }

    /// <summary>Returns whether a replica's records below an offset are stored, so that it may delete them.</summary>
    /// <param name="lastEpoch">The replica's epoch at the preceding offset. Logs that agree there agree on all earlier records.</param>
    public bool Covers(Offset endOffset, LeaderEpoch lastEpoch) =>
        From(endOffset - 1).FirstOrDefault() is { } segment
        && segment.BaseOffset < endOffset && segment.EpochAt(endOffset - 1) == lastEpoch;

    public RemoteLog With(RemoteSegment segment)
    {
        var log = Without(segment.Id) with { Segments = Segments.SetItem(segment.Id, segment) };
        return segment.State switch
        {
            RemoteSegmentState.Started => log with { Started = segment },
            RemoteSegmentState.Deleting => log with { Deleting = log.Deleting.Add(segment) },
            _ => log with { Finished = log.Finished.Add(segment), SizeBytes = log.SizeBytes + CountedBytes(segment) },
        };
    }

    public RemoteLog Without(Guid id) => !Segments.TryGetValue(id, out var segment) ? this : this with
    {
        Segments = Segments.Remove(id),
        Finished = Finished.Remove(segment),
        Deleting = Deleting.Remove(segment),
        Started = Started?.Id == id ? null : Started,
        SizeBytes = SizeBytes - CountedBytes(segment),
    };

    /// <summary>
    /// Returns a segment's share of <see cref="SizeBytes"/>. The valid part of a truncated segment is unknown and counts as nothing,
    /// so that retention never deletes too much.
    /// </summary>
    public static long CountedBytes(RemoteSegment segment) =>
        segment is { State: RemoteSegmentState.Finished, IsTruncated: false } ? segment.SizeBytes - segment.OverlapBytes : 0;
}
