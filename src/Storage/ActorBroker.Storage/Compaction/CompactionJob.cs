using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Compaction;

/// <summary>One compaction of a log: begun by the log's writer, run on any thread over closed segments that do not change, completed by the writer again
/// (<see cref="PartitionLog.CompleteCompaction"/>). Batches keep their offsets; of each key the last record stays.</summary>
public sealed class CompactionJob
{
    private readonly PartitionLog log;
    private readonly CompactionLimits limits;
    private readonly ActiveProducers producers;
    private readonly long nowMs;
    private readonly Segment[] sources;
    private readonly LogView view;

    /// <summary>Tombstones of magic 0 and 1, which have no delete horizon, go with segments that were last written before this: delete.retention.ms before
    /// the newest segment that was compacted already. Milliseconds since 1970.</summary>
    private readonly long oldTombstonesUntilMs;

    internal CompactionJob(PartitionLog log, CompactionEstimate estimate, CompactionLimits limits, ActiveProducers producers, long nowMs)
    {
        this.log = log;
        this.limits = limits;
        this.producers = producers;
        this.nowMs = nowMs;
        view = log.View;
        Estimate = estimate;
        MaxRecordBytes = log.Config.MaxDecompressedMessageBytes;
        sources = [.. view.Content.Segments.TakeWhile(segment => segment.BaseOffset < estimate.EndOffset)];
        var clean = sources.Where((_, i) => view.Content.EndOf(i) <= estimate.FirstDirtyOffset).LastOrDefault();
        oldTombstonesUntilMs = clean is null ? long.MinValue : clean.LastWriteMs - log.Config.DeleteRetentionMs;
    }

    public CompactionEstimate Estimate { get; }

    public PartitionLog Log => log;

    /// <summary>Compacted segments with the ones that they are made from, once <see cref="Run"/> has ended.</summary>
    internal List<(Segment[] From, Segment To)> Replacements { get; } = [];

    internal int MaxRecordBytes { get; }

    /// <summary>Gets an offset in the segment whose damage made the job fail; null if it met none.</summary>
    internal Offset? DamagedOffset { get; set; }

    internal CompactionResult Result { get; private set; }

    /// <inheritdoc cref="CompactionFilter.TombstonesRemovedBelow"/>
    internal Offset TombstonesRemovedBelow { get; private set; }

    /// <summary>Reads the dirty part for the last offset of each key, then writes what is kept of all segments into new files beside them. The log is not
    /// changed. Throws <see cref="UncleanableLogException"/> for a batch that cannot be read, <see cref="IOException"/>,
    /// <see cref="OperationCanceledException"/>; the files are gone then.</summary>
    public void Run(CancellationToken cancellation)
    {
        try
        {
            // Compaction leaves gaps between segments. Recovery takes a gap for a lost tail, except where the recovery point says that nothing can be
            // lost: it has to be on disk before the first gap is.
            log.Flush();
            if (log.Flusher.StoredRecoveryPoint < Offset.Max(view.ActiveSegmentBaseOffset, Estimate.EndOffset))
            {
                log.Directory.CheckpointRecoveryPoints?.Invoke();
            }

            if (limits.Finished is { } finished)
            {
                Result = new QueueCompaction(this, view, finished, producers, limits, nowMs).Run(cancellation);
                return;
            }

            CheckHeaders();
            using var map = new OffsetMap(limits.OffsetMapBytes, Estimate.EndOffset - Estimate.FirstDirtyOffset);
            var end = BuildMap(map, cancellation);
            Rewrite(map, end, cancellation);
        }
        catch
        {
            Discard();
            throw;
        }
    }

    /// <summary>Removes what was written: the log changed meanwhile, or the job failed.</summary>
    internal void Discard()
    {
        foreach (var (_, to) in Replacements)
        {
            to.DeleteFiles();
        }

        Replacements.Clear();
    }

    /// <summary>A wrong base offset would make an old value look newer than the latest, and checksums do not reveal it.</summary>
    private void CheckHeaders()
    {
        for (var i = 0; i < sources.Length; i++)
        {
            if (new ReadCheck(view.Content, i).FindEnd(0, sources[i].Size) is var end && end < sources[i].Size)
            {
                DamagedOffset = sources[i].BaseOffset;
                throw new UncleanableLogException(log.Partition, $"{sources[i].Log.Name} is corrupt at position {end}");
            }
        }
    }

    /// <summary>Notes the last offset of each key of the dirty part that is not aborted. Returns the offset up to which the map tells all.</summary>
    private Offset BuildMap(OffsetMap map, CancellationToken cancellation)
    {
        var trail = Trail(Estimate.FirstDirtyOffset, Estimate.EndOffset);
        for (var i = 0; i < sources.Length; i++)
        {
            if (view.Content.EndOf(i) <= Estimate.FirstDirtyOffset)
            {
                continue;
            }

            using var reader = new SequentialBatchReader(sources[i].Log, 0, sources[i].Size);
            while (reader.MoveNext())
            {
                if (reader.Header.LastOffset < Estimate.FirstDirtyOffset)
                {
                    continue;
                }

                limits.Bandwidth.Take(reader.Header.Size, cancellation);
                if (reader.Header.BaseOffset >= Estimate.EndOffset)
                {
                    return Estimate.EndOffset;
                }

                Offset? unnoted = null;
                if (!TryView(reader, out var batch))
                {
                    unnoted = Note(map, reader);
                }
                else if (batch.IsControl)
                {
                    _ = trail.OnControlBatch(batch);
                }
                else if (!trail.OnBatch(batch))
                {
                    unnoted = map.Room < batch.RecordCount ? reader.Header.BaseOffset : Note(map, reader);
                }

                if (unnoted is { } end)
                {
                    return EndBefore(end);
                }
            }
            ThrowIfBroken(reader, sources[i]);
        }
        return Estimate.EndOffset;
    }

    private Offset EndBefore(Offset offset) => offset > Estimate.FirstDirtyOffset
        ? offset
        : throw new UncleanableLogException(log.Partition, $"the offset map is too small for the records at offset {offset}");

    /// <summary>Notes the keys of an entry of any magic. Returns the offset of the first record for which there was no room, or null.</summary>
    private Offset? Note(OffsetMap map, SequentialBatchReader reader)
    {
        if (!BatchEntry.TryRead(reader.Batch, out var entry, out _))
        {
            throw new UncleanableLogException(log.Partition, $"the batch at offset {reader.Header.BaseOffset} is corrupt");
        }

        ThrowIf(BatchRecords.TryOpen(entry, limits.MaxDecompressedBytes, out var records), reader);
        using (records)
        {
            while (records.MoveNext())
            {
                if (records.Current.Key.HasValue && !map.TryPut(records.Current.Key.Bytes, records.Current.Offset))
                {
                    return new Offset(records.Current.Offset);
                }
            }
            ThrowIf(records.Problem, reader);
        }
        return null;
    }

    private void Rewrite(OffsetMap map, Offset end, CancellationToken cancellation)
    {
        // Whole segments are rewritten, so the aborted transactions beyond the map must be known too.
        var trail = Trail(view.FirstSegmentBaseOffset, Estimate.EndOffset);
        var filter = new CompactionFilter(map, end, trail, producers, log.Config, limits, nowMs) { HighWatermark = view.HighWatermark };
        long before = 0, after = 0;
        var segments = 0;
        foreach (var group in Groups(end))
        {
            var target = log.NewCompactedSegment(group[0].BaseOffset);
            Replacements.Add((group, target));
            using var writer = new CompactedSegmentWriter(target, log.Config.IndexIntervalBytes);
            foreach (var source in group)
            {
                Copy(source, filter, writer, cancellation);
                target.LastWriteMs = source.LastWriteMs;
                before += source.Size;
                segments++;
            }
            writer.Complete(filter.TakeStillAborted());
            after += target.Size;
        }
        TombstonesRemovedBelow = filter.TombstonesRemovedBelow;
        Result = new CompactionResult(end, segments, Replacements.Count, before, after, filter.RecordsKept, filter.RecordsDropped);
    }

    private void Copy(Segment source, CompactionFilter filter, CompactedSegmentWriter writer, CancellationToken cancellation)
    {
        var keepsOldTombstones = source.LastWriteMs > oldTombstonesUntilMs;
        using var reader = new SequentialBatchReader(source.Log, 0, source.Size);
        while (reader.MoveNext())
        {
            ThrowIfOversized(reader);
            var written = writer.Position;
            if (TryView(reader, out var batch))
            {
                ThrowIf(filter.Write(batch, writer.Output), reader);
            }
            else if (BatchEntry.TryRead(reader.Batch, out var entry, out _))
            {
                ThrowIf(filter.WriteOld(entry, keepsOldTombstones, writer.Output), reader);
            }

            writer.Advance();
            limits.Bandwidth.Take(reader.Header.Size + writer.Position - written, cancellation);
        }
        ThrowIfBroken(reader, source);
    }

    /// <summary>Neighbouring segments that together fit one: what compaction leaves of them need not be many small files.</summary>
    private IEnumerable<Segment[]> Groups(Offset end)
    {
        var group = new List<Segment>();
        long size = 0;
        for (var i = 0; i < sources.Length && sources[i].BaseOffset < end; i++)
        {
            var segment = sources[i];
            var fits = group.Count == 0
                || (size + segment.Size <= log.Config.SegmentBytes && view.Content.EndOf(i) - 1 - group[0].BaseOffset < int.MaxValue);
            if (!fits)
            {
                yield return [.. group];
                group.Clear();
                size = 0;
            }
            group.Add(segment);
            size += segment.Size;
        }
        if (group.Count > 0)
        {
            yield return [.. group];
        }
    }

    private TransactionTrail Trail(Offset from, Offset end)
    {
        var trail = new TransactionTrail();
        trail.Add(view.AbortedTransactions(from, end));
        return trail;
    }

    internal bool TryView(SequentialBatchReader reader, out RecordBatchView batch)
    {
        batch = default;
        if (reader.Header.Magic != RecordBatch.CurrentMagic)
        {
            return false;
        }

        // Bytes that rotted must not be written again under a fresh checksum.
        if (!BatchChecksum.IsValid(reader.Batch) || !RecordBatchView.TryRead(reader.Batch, out batch, out _))
        {
            DamagedOffset = reader.Header.BaseOffset;
            throw new UncleanableLogException(log.Partition, $"the batch at offset {reader.Header.BaseOffset} is corrupt");
        }

        return true;
    }

    internal void ThrowIf(RecordsProblem problem, SequentialBatchReader reader)
    {
        if (problem != RecordsProblem.None)
        {
            throw new UncleanableLogException(log.Partition, $"the batch at offset {reader.Header.BaseOffset}: {problem}");
        }
    }

    private void ThrowIfOversized(SequentialBatchReader reader)
    {
        if (BatchEntry.TryRead(reader.Batch, out var entry, out _)
            && BatchSearch.HasOversizedRecord(entry, MaxRecordBytes, limits.MaxDecompressedBytes))
        {
            throw new UncleanableLogException(
                log.Partition,
                $"a record in the batch at offset {reader.Header.BaseOffset} exceeds max.decompressed.message.bytes ({MaxRecordBytes}); "
                + "raise that setting to resume compaction");
        }
    }

    internal void ThrowIfBroken(SequentialBatchReader reader, Segment segment)
    {
        if (reader.Problem is not null)
        {
            throw new UncleanableLogException(log.Partition, $"{segment.Log.Name} at position {reader.NextPosition}: {reader.Problem}");
        }
    }
}
