using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Finds offsets in a partition's log as it was when this was taken: it stays valid whatever becomes of the replica.</summary>
public sealed class PartitionOffsets
{
    private readonly Partition partition;
    private readonly LogView view;
    private readonly LeaderEpoch leaderEpoch;

    internal PartitionOffsets(Partition partition, LogView view, LeaderEpoch leaderEpoch)
    {
        this.partition = partition;
        this.view = view;
        this.leaderEpoch = leaderEpoch;
    }

    /// <summary>Gets the leader epoch in which these offsets were taken.</summary>
    internal LeaderEpoch LeaderEpoch => leaderEpoch;

    internal int MaxRecordBytes { get; init; } = int.MaxValue;

    /// <summary>Whether the high watermark has not yet reached the first offset of the leader's own epoch: until then it may lie behind what was committed.</summary>
    public bool IsBehindItsEpoch =>
        view.LeaderEpochs.Entries is [.., var newest] && newest.Epoch == leaderEpoch && view.HighWatermark < newest.StartOffset;

    /// <summary>Whether a transaction that is not decided keeps records from readers of committed ones.</summary>
    public bool IsHeldBack => view.LastStableOffset < view.HighWatermark;

    public FoundOffset Earliest => At(view.LogStartOffset);

    internal FoundOffset EarliestLocal => At(view.LocalStartOffset);

    /// <summary>Gets the last offset in the remote store (KIP-1005).</summary>
    internal FoundOffset LatestTiered => partition.RemoteLog.Finished.Max is { } last ? At(last.EndOffset - 1) : FoundOffset.None;

    /// <summary>Gets the first offset of a tiered partition that is not in the remote store (KIP-1023).</summary>
    internal FoundOffset EarliestPendingUpload => partition is { RemoteTier: not null, Config.RemoteStorageEnable: true }
        ? At(Offset.Max(partition.RemoteLog.EndOffset, view.LocalStartOffset))
        : FoundOffset.None;

    /// <summary>Gets the remote offsets. Read it after a local search, during which segments can leave the disk.</summary>
    private RemoteRange? RemoteOffsets => (partition.Log?.View ?? view) is var now && now.LogStartOffset < now.LocalStartOffset
        ? new RemoteRange(partition, now.LogStartOffset, now.LocalStartOffset)
        : null;

    public FoundOffset Latest(ReadIsolation isolation) => new(-1, Partition.End(view, isolation), leaderEpoch);

    /// <summary>
    /// Returns the latest offset, or an unknown one if the leadership ends first. A new leader waits until the records of earlier
    /// leaders are committed, and does not skip those that are appended meanwhile.
    /// </summary>
    internal async Task<Offset> LatestAfterTakeoverAsync(ReadIsolation isolation)
    {
        if (!IsBehindItsEpoch)
        {
            return Latest(isolation).Offset;
        }

        return await KnownEnd.WaitAsync(partition, leaderEpoch, Offset.Zero, CancellationToken.None).ConfigureAwait(false) is { } current
            ? Offset.Min(current.Latest(isolation).Offset, view.LeaderEpochs.Entries[^1].StartOffset)
            : Offset.Unknown;
    }

    /// <summary>The first local record whose timestamp is not below <paramref name="timestampMs"/>.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public FoundOffset ForTimestamp(long timestampMs, ReadIsolation isolation) => Found(view.FindOffsetForTimestamp(timestampMs), isolation);

    /// <summary>The local record with the largest timestamp (KIP-734).</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    /// <exception cref="InvalidDataException">The batch has a record above <c>max.decompressed.message.bytes</c>.</exception>
    public FoundOffset OfMaxTimestamp(ReadIsolation isolation) => Found(view.FindMaxTimestamp(MaxRecordBytes), isolation);

    /// <summary>Searches the local log on behalf of a client, which is subject to <c>max.decompressed.message.bytes</c>.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    /// <exception cref="InvalidDataException">The batch has a record above the limit.</exception>
    public FoundOffset SearchWithinLimit(long timestampMs, ReadIsolation isolation) =>
        Found(view.FindOffsetForTimestamp(timestampMs, MaxRecordBytes), isolation);

    /// <summary>First offsets of the segments and the end, ascending: what version 0 of ListOffsets lists.</summary>
    public IReadOnlyList<long> SegmentStarts(ReadIsolation isolation)
    {
        var end = Partition.End(view, isolation).Value;
        var starts = partition.RemoteLog.From(view.LogStartOffset).Select(static segment => segment.BaseOffset)
            .Where(offset => offset < view.FirstSegmentBaseOffset).Concat(view.SegmentBaseOffsets);
        return [.. starts.Select(offset => Offset.Max(offset, view.LogStartOffset).Value).Where(offset => offset < end).Distinct(), end];
    }

    /// <summary>Where the last epoch not above the one asked for ended (KIP-101).</summary>
    public (LeaderEpoch Epoch, Offset EndOffset) EndOfEpoch(LeaderEpoch epoch)
    {
        var end = view.EndOffsetForEpoch(epoch);
        return (end.Epoch, end.EndOffset);
    }

    /// <summary>Returns the offset up to which this log has the records of an epoch's leader; the log end for an unknown epoch.</summary>
    internal Offset SharedEndWith(LeaderEpoch epoch) =>
        view.EndOffsetForEpoch(epoch).EndOffset is var end && end != Offset.Unknown ? end : view.LogEndOffset;

    /// <summary>Returns the first record of either tier whose timestamp is at least the given one.</summary>
    /// <param name="limitsRecords">Whether <c>max.decompressed.message.bytes</c> applies.</param>
    /// <exception cref="RemoteReadException">The remote records are unavailable.</exception>
    internal async ValueTask<FoundOffset> ForTimestampAsync(
        long timestampMs, ReadIsolation isolation, bool limitsRecords = false, CancellationToken cancellation = default)
    {
        var local = limitsRecords ? SearchWithinLimit(timestampMs, isolation) : ForTimestamp(timestampMs, isolation);
        if (RemoteOffsets is not { } range)
        {
            return local;
        }

        var limit = limitsRecords ? MaxRecordBytes : int.MaxValue;
        var remote = await partition.RequireRemoteTier().FindFirstAsync(range, timestampMs, limit, cancellation).ConfigureAwait(false);
        return remote.IsFound ? Found(remote, isolation) : local;
    }

    /// <summary>Returns the first record of either tier with the largest timestamp.</summary>
    /// <exception cref="RemoteReadException">The remote records are unavailable.</exception>
    internal async ValueTask<FoundOffset> OfMaxTimestampAsync(ReadIsolation isolation, CancellationToken cancellation)
    {
        var local = OfMaxTimestamp(isolation);
        if (RemoteOffsets is not { } range)
        {
            return local;
        }

        // The isolation level can hide the local maximum.
        var minMs = local == FoundOffset.None ? view.FindMaxTimestamp(MaxRecordBytes)?.TimestampMs ?? 0 : local.TimestampMs;
        var remote = await partition.RequireRemoteTier().FindMaxAsync(range, minMs, MaxRecordBytes, cancellation).ConfigureAwait(false);
        return remote.IsFound ? Found(remote, isolation) : local;
    }

    private FoundOffset At(Offset offset) => new(-1, offset, view.LeaderEpochs.EpochOf(offset));

    private FoundOffset Found(TimestampedOffset record, ReadIsolation isolation) =>
        Found(new OffsetAtTime(new(record.Offset), record.Timestamp, view.LeaderEpochs.EpochOf(new(record.Offset))), isolation);

    private FoundOffset Found(OffsetAtTime? found, ReadIsolation isolation) =>
        found is { } record && record.Offset < Partition.End(view, isolation)
            ? new FoundOffset(record.TimestampMs, record.Offset, record.LeaderEpoch)
            : FoundOffset.None;
}
