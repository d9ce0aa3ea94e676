using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Repair;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage;

/// <summary>A range of a segment that holds no usable batch.</summary>
/// <param name="FirstOffset">The first offset that may have been in it.</param>
/// <param name="LastOffset">The last such offset; null at the end of the log, where it is unknown.</param>
internal sealed record DroppedRange(string File, long Position, long Bytes, long FirstOffset, long? LastOffset);

/// <summary>
/// Removes the damaged batches from the segments of a stopped node, and keeps all others at their offsets. Consumers then
/// see a gap, as after compaction. The original of each changed segment is kept with the suffix <see cref="BackupSuffix"/>.
/// </summary>
internal sealed class DirectoryRepair(IFileSystem fileSystem, string path, bool isDryRun)
{
    public const string BackupSuffix = ".damaged";

    private const int CopyBytes = 1 << 20;

    private readonly FileHandleCache handles = new(fileSystem, capacity: 16);

    /// <summary>The last producer epoch of each transactional producer in the partition that is being read.</summary>
    private readonly Dictionary<ProducerId, ProducerEpoch> producers = [];

    /// <summary>Repairs partitions, and returns what was dropped.</summary>
    /// <param name="names">The names of their directories; empty for all but the metadata journal.</param>
    /// <exception cref="LogDirectoryException">The directory is not a log directory, is in use, or has a commit log to replay.</exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public List<DroppedRange> Run(IReadOnlyCollection<string> names, CancellationToken cancellation)
    {
        if (!fileSystem.FileExists(Path.Combine(path, LogFileNames.MetaProperties)))
        {
            throw new LogDirectoryException(path, $"it has no {LogFileNames.MetaProperties}, so it is not a data directory");
        }

        using var gate = fileSystem.TryLock(Path.Combine(path, LogFileNames.Lock))
            ?? throw new LogDirectoryException(path, "it is in use; stop its node first");
        var entries = fileSystem.List(path).OrderBy(static entry => entry.Name, StringComparer.Ordinal).ToList();
        if (entries.Exists(static entry => entry.Name.StartsWith(LogFileNames.CommitLog, StringComparison.Ordinal)))
        {
            throw new LogDirectoryException(path, "its node has crashed; start and stop the node once to replay the commit log");
        }

        var partitions = entries
            .Where(static entry => entry.IsDirectory && LogFileNames.TryParseDirectory(entry.Name, out var partition)
                && partition.Topic != TopicName.ClusterMetadata)
            .Select(static entry => entry.Name)
            .ToList();
        if (names.Except(partitions).FirstOrDefault() is { } unknown)
        {
            throw new LogDirectoryException(path, $"it has no partition {unknown}; name one like its directory, such as orders-0");
        }

        List<DroppedRange> dropped = [];
        foreach (var name in partitions.Where(name => names.Count == 0 || names.Contains(name)))
        {
            producers.Clear();
            RepairPartition(new PartitionDirectory(Path.Combine(path, name)), dropped, cancellation);
        }

        return dropped;
    }

    private void RepairPartition(PartitionDirectory directory, List<DroppedRange> dropped, CancellationToken cancellation)
    {
        var segments = new SortedList<Offset, long>();
        foreach (var entry in fileSystem.List(directory.Path))
        {
            if (LogFileNames.TryParseSegment(entry.Name, LogFileNames.LogSuffix, out var baseOffset))
            {
                segments.Add(baseOffset, entry.Length);
            }
        }

        for (var i = 0; i < segments.Count; i++)
        {
            var segment = new Segment(handles, directory, segments.Keys[i]);
            var (length, end) = (segments.Values[i], i + 1 < segments.Count ? segments.Keys[i + 1] : SegmentRecovery.TrustAll);
            if (!isDryRun && BaseOffsetRepair.Run(segment, length, (last, _) => i + 1 < segments.Count ? end : last.NextOffset))
            {
                DeleteIndexes(segment);
            }

            var markers = new List<byte[]>();
            var ranges = FindDamage(segment, length, end, markers, cancellation);
            if (ranges.Count > 0 && !isDryRun)
            {
                Rewrite(directory, segment, length, ranges.Zip(markers));
            }

            segment.Log.Close();
            dropped.AddRange(ranges);
        }
    }

    /// <param name="markers">Receives the batches that replace each range.</param>
    private List<DroppedRange> FindDamage(Segment segment, long length, Offset end, List<byte[]> markers, CancellationToken cancellation)
    {
        List<DroppedRange> ranges = [];
        BatchHeader? previous = null;
        var next = segment.BaseOffset;
        for (var position = 0L; ;)
        {
            using (var reader = new SequentialBatchReader(segment.Log, position, length))
            {
                while (reader.MoveNext() && BatchChecksum.IsValid(reader.Batch) && IsKept(reader.Header, reader.NextPosition))
                {
                    cancellation.ThrowIfCancellationRequested();
                    (position, previous) = (reader.NextPosition, reader.Header);
                    if (reader.Header.IsTransactional)
                    {
                        producers[reader.Header.ProducerId] = reader.Header.ProducerEpoch;
                    }
                }
            }

            if (position >= length)
            {
                return ranges;
            }

            var resume = BatchFinder.Find(segment.Log, position + 1, length, next, end);
            var following = resume < length ? HeaderScanner.ReadAt(segment.Log, resume) : null;
            var until = following?.BaseOffset ?? end;
            markers.Add(RestoreAbortMarkers(segment, next, until, previous ?? following));
            long? last = until == SegmentRecovery.TrustAll ? null : until.Value - 1;
            ranges.Add(new DroppedRange(segment.Log.Path, position, resume - position, next.Value, last));
            position = resume;
        }

        bool IsKept(in BatchHeader batch, long after)
        {
            var successor = batch.BaseOffset != next && after < length ? HeaderScanner.ReadAt(segment.Log, after) : null;
            var placement = new BatchPlacement(batch, null, successor, next, end);

            // Only a dry run still meets a base offset that can be restored.
            var fix = placement.FindFix(LeaderEpochCache.Empty);
            if (placement.HasWrongOffset && fix is null)
            {
                return false;
            }

            next = (fix?.BaseOffset ?? batch.BaseOffset) + batch.LastOffsetDelta + 1;
            return true;
        }
    }

    /// <summary>
    /// Returns new markers for the aborts that the transaction index lists in a range. A consumer discards a producer's records
    /// until it reads the marker, so without it the producer's later transactions would be hidden too.
    /// </summary>
    /// <param name="neighbor">The batch that supplies their leader epoch and timestamp.</param>
    private byte[] RestoreAbortMarkers(Segment segment, Offset from, Offset until, BatchHeader? neighbor)
    {
        var file = segment.Aborted.File;
        var count = (AtomicFile.TryRead(fileSystem, file.Path)?.Length ?? 0) / AbortedTransactionIndex.EntrySize;
        var lost = new AbortedTransactionIndex(file, count).ReadAll().Where(abort => abort.LastOffset >= from && abort.LastOffset < until);
        byte[] markers =
        [
            .. lost.SelectMany(abort => new TransactionMarker(IsCommit: false, CoordinatorEpoch: 0).ToBatch(
                abort.ProducerId.Value,
                producers.GetValueOrDefault(abort.ProducerId).Value,
                neighbor?.MaxTimestamp ?? 0,
                abort.LastOffset.Value,
                neighbor?.LeaderEpoch.Value ?? RecordBatch.NoLeaderEpoch)),
        ];
        file.Close();
        return markers;
    }

    /// <summary>The segment is replaced by the last rename, so an interrupted repair can be run again.</summary>
    private void Rewrite(PartitionDirectory directory, Segment segment, long length, IEnumerable<(DroppedRange, byte[])> ranges)
    {
        var (original, temporary) = (segment.Log.Path, segment.Log.Path + AtomicFile.TemporarySuffix);
        Copy(segment.Log, length, [], original + BackupSuffix);
        Copy(segment.Log, length, ranges, temporary);
        segment.Log.Close();
        fileSystem.DeleteFile(directory.Combine(ManifestFile.Name));
        DeleteIndexes(segment);
        fileSystem.MoveFile(temporary, original);
        fileSystem.SyncDirectory(directory.Path);
    }

    /// <summary>The next start rebuilds them.</summary>
    private static void DeleteIndexes(Segment segment)
    {
        segment.OffsetIndex.File.Delete();
        segment.TimeIndex.File.Delete();
    }

    private void Copy(LogFile source, long length, IEnumerable<(DroppedRange Range, byte[] Replacement)> omitted, string target)
    {
        using var file = fileSystem.Open(target, FileOpenMode.CreateEmpty);
        var buffer = new byte[CopyBytes];
        long read = 0, written = 0;
        var steps = omitted.Select(static gap => (gap.Range.Position, gap.Range.Bytes, gap.Replacement)).Append((length, 0, []));
        foreach (var (end, skipped, replacement) in steps)
        {
            while (read < end)
            {
                var count = source.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - read)), read);
                file.Write(count > 0 ? buffer.AsSpan(0, count) : throw new EndOfStreamException($"{source.Path} ends at {read}"), written);
                (read, written) = (read + count, written + count);
            }

            file.Write(replacement, written);
            (read, written) = (read + skipped, written + replacement.Length);
        }

        file.Sync();
    }
}
