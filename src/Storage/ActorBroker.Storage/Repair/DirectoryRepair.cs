using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Repair;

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

    /// <summary>Repairs all partitions but the metadata journal, and returns what was dropped.</summary>
    /// <exception cref="LogDirectoryException">The directory is not a log directory, is in use, or has a commit log to replay.</exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public List<DroppedRange> Run(CancellationToken cancellation)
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

        List<DroppedRange> dropped = [];
        foreach (var entry in entries)
        {
            if (entry.IsDirectory && LogFileNames.TryParseDirectory(entry.Name, out var partition)
                && partition.Topic != TopicName.ClusterMetadata)
            {
                RepairPartition(new PartitionDirectory(Path.Combine(path, entry.Name)), dropped, cancellation);
            }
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

            var ranges = FindDamage(segment, length, end, cancellation);
            if (ranges.Count > 0 && !isDryRun)
            {
                Rewrite(directory, segment, length, ranges);
            }

            segment.Log.Close();
            dropped.AddRange(ranges);
        }
    }

    private static List<DroppedRange> FindDamage(Segment segment, long length, Offset end, CancellationToken cancellation)
    {
        List<DroppedRange> ranges = [];
        var next = segment.BaseOffset;
        for (var position = 0L; ;)
        {
            using (var reader = new SequentialBatchReader(segment.Log, position, length))
            {
                while (reader.MoveNext() && BatchChecksum.IsValid(reader.Batch) && IsKept(reader.Header, reader.NextPosition))
                {
                    cancellation.ThrowIfCancellationRequested();
                    position = reader.NextPosition;
                }
            }

            if (position >= length)
            {
                return ranges;
            }

            var resume = BatchFinder.Find(segment.Log, position + 1, length, next, end);
            var until = resume < length ? HeaderScanner.ReadAt(segment.Log, resume)!.Value.BaseOffset : end;
            long? last = until == SegmentRecovery.TrustAll ? null : until.Value - 1;
            ranges.Add(new DroppedRange(segment.Log.Path, position, resume - position, next.Value, last));
            position = resume;
        }

        bool IsKept(in BatchHeader batch, long after)
        {
            var following = batch.BaseOffset != next && after < length ? HeaderScanner.ReadAt(segment.Log, after) : null;
            var placement = new BatchPlacement(batch, null, following, next, end);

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

    /// <summary>The segment is replaced by the last rename, so an interrupted repair can be run again.</summary>
    private void Rewrite(PartitionDirectory directory, Segment segment, long length, List<DroppedRange> ranges)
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

    private void Copy(LogFile source, long length, List<DroppedRange> omitted, string target)
    {
        using var file = fileSystem.Open(target, FileOpenMode.CreateEmpty);
        var buffer = new byte[CopyBytes];
        long read = 0, written = 0;
        foreach (var (end, skipped) in omitted.Select(static range => (range.Position, range.Bytes)).Append((length, 0)))
        {
            while (read < end)
            {
                var count = source.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - read)), read);
                file.Write(count > 0 ? buffer.AsSpan(0, count) : throw new EndOfStreamException($"{source.Path} ends at {read}"), written);
                (read, written) = (read + count, written + count);
            }

            read += skipped;
        }

        file.Sync();
    }
}
