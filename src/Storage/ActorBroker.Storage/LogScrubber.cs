using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Repair;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage;

/// <summary>What scrubbing a log found.</summary>
public readonly record struct ScrubResult(long BytesChecked, IReadOnlyList<CorruptRange> Corrupt);

/// <summary>Checks the checksums of batches at rest, which nothing else reads for a long time. Damage is reported, and never served from then on.
/// Runs on any one thread, at a bounded rate.</summary>
public sealed class LogScrubber(BandwidthLimit bandwidth)
{
    /// <summary>Checks everything that the log's view shows. Throws <see cref="IOException"/> when a file cannot be read, and
    /// <see cref="OperationCanceledException"/>.</summary>
    public ScrubResult Scrub(PartitionLog log, CancellationToken cancellation)
    {
        var content = log.View.Content;
        var found = new List<CorruptRange>();
        long bytes = 0;
        for (var i = 0; i < content.Segments.Length; i++)
        {
            try
            {
                bytes += Scrub(log, content, i, found, cancellation);
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                // Deleted or compacted meanwhile.
            }
        }
        return new ScrubResult(bytes, found);
    }

    /// <summary>Checks the segment that holds the offset, as <see cref="Scrub(PartitionLog, CancellationToken)"/> does: a read has met damage there.</summary>
    public ScrubResult ScrubAt(PartitionLog log, Offset offset, CancellationToken cancellation)
    {
        var content = log.View.Content;
        var found = new List<CorruptRange>();
        return new ScrubResult(Scrub(log, content, content.SegmentOf(offset), found, cancellation), found);
    }

    private long Scrub(PartitionLog log, LogContent content, int index, List<CorruptRange> found, CancellationToken cancellation)
    {
        var segment = content.Segments[index];
        var size = content.SizeOf(index);
        long position = 0;
        var next = segment.BaseOffset;
        var known = found.Count;
        BatchHeader? previous = null;
        while (position < size)
        {
            using var reader = new SequentialBatchReader(segment.Log, position, size);
            var isLost = false;
            while (!isLost && reader.MoveNext())
            {
                bandwidth.Take(reader.Header.Size, cancellation);
                position = reader.NextPosition;
                if (BatchChecksum.IsValid(reader.Batch))
                {
                    CheckPlacement(reader.Header, reader.Position);

                    continue;
                }
                // The damage may be in the size: where the index knows a batch to begin in this one, the index is believed.
                position = Math.Min(position, NextIndexed(content.OffsetIndexOf(index), reader.Position, size));
                var first = reader.Header.BaseOffset;
                Report(reader.Position, position - reader.Position, first >= next && first < content.EndOf(index) ? first : next,
                    SegmentRecovery.ChecksumMismatch);
                previous = null;
                isLost = position < reader.NextPosition;
            }
            if (reader.Problem is null)
            {
                continue;
            }

            // Without a header only the index tells where another batch starts.
            var resume = NextIndexed(content.OffsetIndexOf(index), position, size);
            while (resume < size && HeaderScanner.ReadAt(segment.Log, resume) is null)
            {
                resume = NextIndexed(content.OffsetIndexOf(index), resume, size);
            }

            Report(position, resume - position, next, reader.Problem);
            previous = null;
            position = resume;
        }
        segment.IsIndexSuspect = false;
        segment.HasDamagedIndex |= found.Count == known && !HasIntactIndexes(log, content, index);
        return size;

        // The checksum covers neither the base offset nor the leader epoch.
        void CheckPlacement(in BatchHeader header, long at)
        {
            var isAsWritten = content.IsAsWritten(index, (int)at, header);
            var isRegular = header.BaseOffset == next && !BatchPlacement.Contradicts(header, content.Epochs);
            var following = !isRegular && at + header.Size < size ? HeaderScanner.ReadAt(segment.Log, at + header.Size) : null;
            var placement = new BatchPlacement(header, previous, following, next, content.EndOf(index));
            if (isAsWritten && !placement.IsWrong(content.Epochs))
            {
                (previous, next) = (header, header.NextOffset);
                return;
            }

            // After a gap that compaction left, either of two overlapping batches may be the wrong one.
            var fix = placement.FindFix(content.Epochs);
            var isAmbiguous = isAsWritten && fix is null && header.BaseOffset > next && following?.BaseOffset < header.NextOffset;
            var length = Math.Min(size - at, (long)header.Size + (isAmbiguous ? following!.Value.Size : 0));
            var problem = !isAsWritten ? "the batch is not the one that was written here"
                : placement.HasWrongOffset ? $"the base offset {header.BaseOffset} does not fit between the neighboring batches"
                : $"the leader epoch {header.LeaderEpoch} is not the one that the log records";
            Report(at, length, next, problem, fix);
            (previous, next) = (null, fix is { } right ? right.BaseOffset + header.LastOffsetDelta + 1 : next);
        }

        void Report(long at, long length, Offset offset, string problem, HeaderFix? fix = null)
        {
            // Cut or replaced meanwhile: what was read here is not what is there now.
            if (!log.View.Content.Segments.Contains(segment))
            {
                return;
            }

            var range = new CorruptRange(log.Partition, segment.Log.Path, at, length, offset, problem) { Fix = fix };
            log.Damage.Add(segment.Log, range);
            found.Add(range);
        }
    }

    private static bool HasIntactIndexes(PartitionLog log, LogContent content, int index)
    {
        try
        {
            return IndexVerifier.IsIntact(content, index, log.Config.IndexIntervalBytes);
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    private static long NextIndexed(IndexView index, long position, long size)
    {
        var floor = index.FloorByPosition((int)position);
        return index.TryGetOffsetEntry(floor + 1, out _, out var next) && next > position && next < size ? next : size;
    }
}
