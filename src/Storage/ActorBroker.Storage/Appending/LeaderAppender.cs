using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Appending;

/// <summary>Appends what producers sent to the leader: judges each request by its producer, and gives the batches their offsets and the leader epoch.</summary>
internal sealed class LeaderAppender(LogBounds offsets, SegmentRolling rolling, EpochHistory epochs, ProducerState producers, StagedBatches staged)
{
    /// <summary>Those requests that are accepted are written with one gathered write, or with one for each segment.</summary>
    /// <param name="results">As many as there are requests.</param>
    public void Append(ReadOnlySpan<AppendRequest> requests, Span<AppendResult> results, LeaderEpoch epoch, LogConfig config, long nowMs)
    {
        // Batches that an earlier call left behind would be written from buffers that their senders have reused.
        Invariant.Check(staged.Size == 0 && staged.EndOffset == offsets.End);
        var written = 0;
        results.Clear();
        try
        {
            for (var i = 0; i < requests.Length; i++)
            {
                var batches = requests[i].Batches;
                var status = Judge(requests[i], config, out var duplicate, out var maxTimestamp);
                if (status != AppendStatus.Appended)
                {
                    results[i] = status == AppendStatus.Duplicate
                        ? new AppendResult(status, duplicate.FirstOffset, duplicate.LastOffset, duplicate.Timestamp)
                        : AppendResult.Refused(status);
                    continue;
                }
                if (rolling.IsDue(batches.Length, staged.Size, staged.EndOffset, maxTimestamp, config, nowMs))
                {
                    staged.Write(config, nowMs);
                    written = i;
                    rolling.RollTo(offsets.End);
                }
                results[i] = Stage(batches, epoch, maxTimestamp);
            }
            staged.Write(config, nowMs);
        }
        catch (IOException e)
        {
            RefuseUnwritten(results[written..], staged.TakeBack(e));
        }
    }

    /// <summary>A refusal stands, and so does an earlier append of the same batch, unless that was itself part of this call.</summary>
    private void RefuseUnwritten(Span<AppendResult> results, AppendStatus status)
    {
        foreach (ref var result in results)
        {
            if (result.LastOffset >= offsets.End || result == default)
            {
                result = AppendResult.Refused(status);
            }
        }
    }

    private AppendStatus Judge(in AppendRequest request, LogConfig config, out ProducerBatch duplicate, out long maxTimestamp)
    {
        ReadOnlySpan<byte> bytes = request.Batches.Span;
        duplicate = default;
        maxTimestamp = RecordBatch.NoTimestamp;
        if (bytes.Length > config.SegmentBytes)
        {
            return AppendStatus.TooLargeForSegment;
        }

        if (bytes.IsEmpty)
        {
            return AppendStatus.InvalidBatches;
        }

        while (bytes.Length > 0)
        {
            if (!BatchHeader.TryRead(bytes, out var header) || header.Size > bytes.Length)
            {
                return AppendStatus.InvalidBatches;
            }

            maxTimestamp = Math.Max(maxTimestamp, header.MaxTimestamp);
            if (header.HasProducerId)
            {
                var status = header.IsControl ? JudgeMarker(bytes[..header.Size], header, request.TransactionVersion)
                    : request.IsOfCoordinator ? producers.Table.CheckCoordinated(header)
                    : producers.Table.Check(header, out duplicate);
                if (status == AppendStatus.Appended && header.IsTransactional && !header.IsControl)
                {
                    status = JudgeTransaction(header);
                }

                if (status != AppendStatus.Appended)
                {
                    return status;
                }
            }
            bytes = bytes[header.Size..];
        }
        return AppendStatus.Appended;
    }

    private AppendStatus JudgeMarker(ReadOnlySpan<byte> batch, in BatchHeader header, short transactionVersion) =>
        EndMarker.TryRead(batch, out var marker) ? producers.Table.CheckMarker(header, marker, transactionVersion) : AppendStatus.Appended;

    /// <summary>Only an open transaction, or one that its coordinator knows to come, will have an end.</summary>
    private AppendStatus JudgeTransaction(in BatchHeader header) => producers.Table.HasTransaction(header.ProducerId, header.ProducerEpoch)
        ? AppendStatus.Appended
        : producers.Admissions.Check(header, producers.Table.Find(header.ProducerId) is { Batches.Length: > 0 });

    private AppendResult Stage(Memory<byte> batches, LeaderEpoch epoch, long maxTimestamp)
    {
        var first = staged.EndOffset;
        if (epoch > epochs.Cache.LatestEpoch)
        {
            epochs.Begin(epoch, first);
        }

        epochs.WriteBegun();
        var next = first;
        var rest = batches.Span;
        while (rest.Length > 0)
        {
            BatchPatch.SetBaseOffset(rest, next.Value);
            if (rest[RecordBatch.MagicAt] == RecordBatch.CurrentMagic)
            {
                BatchPatch.SetLeaderEpoch(rest, epoch.Value);
            }

            _ = BatchHeader.TryRead(rest, out var header);
            staged.Add(rest[..header.Size], header);
            next = header.NextOffset;
            rest = rest[header.Size..];
        }
        staged.AddPiece(batches);
        return new AppendResult(AppendStatus.Appended, first, next - 1, maxTimestamp);
    }
}
