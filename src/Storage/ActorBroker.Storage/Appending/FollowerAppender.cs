using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Appending;

/// <summary>Appends what the leader sent to a follower: the batches keep their offsets and epochs. Gaps are as compaction leaves them.</summary>
internal sealed class FollowerAppender(
    LogSegments segments, LogBounds offsets, SegmentRolling rolling, EpochHistory epochs, StagedBatches staged, LogFlusher flusher)
{
    /// <summary>The batches of the piece that is looked at.</summary>
    private readonly List<BatchHeader> batches = [];

    /// <summary>Appends pieces that follow each other. Those before one that is refused are in the log.</summary>
    public AppendResult Append(IReadOnlyList<ReadOnlyMemory<byte>> pieces, LogConfig config, long nowMs)
    {
        try
        {
            var (first, latest) = (Offset.Unknown, RecordBatch.NoTimestamp);
            foreach (var piece in pieces)
            {
                if (!TryRead(piece.Span, out var maxTimestamp))
                {
                    staged.Write(config, nowMs);
                    return AppendResult.Refused(AppendStatus.InvalidBatches);
                }

                NoteGaps();
                MakeRoom(piece.Length, maxTimestamp, config, nowMs);
                Stage(piece);
                first = first == Offset.Unknown ? batches[0].BaseOffset : first;
                latest = Math.Max(latest, maxTimestamp);
            }
            staged.Write(config, nowMs);
            return new AppendResult(AppendStatus.Appended, first, offsets.End - 1, latest);
        }
        catch (IOException e)
        {
            return AppendResult.Refused(staged.TakeBack(e));
        }
    }

    /// <summary>Begins a segment where there must be one. It begins where the leader's next batch does, which after compaction may be past the log
    /// end.</summary>
    private void MakeRoom(int size, long maxTimestamp, LogConfig config, long nowMs)
    {
        var first = batches[0].BaseOffset;
        if (first < segments.Active.BaseOffset)
        {
            // The log stays where it starts, but its files begin with the batch that holds that offset.
            rolling.RollTo(first);
            flusher.MoveBackTo(first);
        }
        else if ((size > config.SegmentBytes && segments.Active.Size + staged.Size > 0)
            || rolling.IsDue(size, staged.Size, staged.EndOffset, maxTimestamp, config, nowMs)
            || !segments.Active.CanHold(batches[^1].LastOffset))
        {
            staged.Write(config, nowMs);
            rolling.RollTo(first);
        }
    }

    /// <summary>Any record that compaction removed at the source may have been a tombstone or a marker.</summary>
    private void NoteGaps()
    {
        var (next, gapEnd) = (staged.EndOffset, Offset.Zero);
        foreach (var header in batches)
        {
            if (header.Magic == RecordBatch.CurrentMagic && header.RecordCount <= header.LastOffsetDelta)
            {
                gapEnd = header.NextOffset;
            }
            else if (header.BaseOffset > next)
            {
                gapEnd = header.BaseOffset;
            }

            next = header.NextOffset;
        }

        if (gapEnd > Offset.Zero)
        {
            segments.Tombstones.RaiseTo(gapEnd);
        }
    }

    private void Stage(ReadOnlyMemory<byte> piece)
    {
        var bytes = piece.Span;
        foreach (var header in batches)
        {
            epochs.Add(header.LeaderEpoch, Offset.Max(header.BaseOffset, offsets.Start));
            staged.Add(bytes[..header.Size], header);
            bytes = bytes[header.Size..];
        }
        staged.AddPiece(piece);
    }

    /// <summary>False when the bytes are not whole batches that can follow what is there.</summary>
    private bool TryRead(ReadOnlySpan<byte> bytes, out long maxTimestamp)
    {
        maxTimestamp = RecordBatch.NoTimestamp;
        var next = staged.EndOffset;
        batches.Clear();
        while (bytes.Length > 0)
        {
            if (!BatchHeader.TryRead(bytes, out var header)
                || header.Size > bytes.Length
                || (header.BaseOffset < next && !(batches.Count == 0 && HoldsStart(header))))
            {
                return false;
            }

            next = header.NextOffset;
            maxTimestamp = Math.Max(maxTimestamp, header.MaxTimestamp);
            batches.Add(header);
            bytes = bytes[header.Size..];
        }
        return batches.Count > 0;
    }

    /// <summary>Whether a batch is the first of an empty log, and holds the offset at which that starts.</summary>
    private bool HoldsStart(in BatchHeader header) =>
        offsets.Start == staged.EndOffset
        && segments.All.Length == 1
        && segments.Active.Size == 0
        && header.BaseOffset < offsets.Start
        && header.NextOffset > offsets.Start;
}
