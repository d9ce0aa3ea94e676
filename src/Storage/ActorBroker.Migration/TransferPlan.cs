using ActorBroker.Model;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Migration;

/// <summary>A file that goes to the new directory.</summary>
/// <param name="To">Its path within the new directory.</param>
/// <param name="IsLinked">Whether the new directory may have the very same file: nobody writes to it any more.</param>
internal readonly record struct PlannedFile(string From, string To, long Length, bool IsLinked);

/// <summary>What one log directory has to give: the files of its partitions, and what its checkpoints say of them.</summary>
internal sealed class TransferPlan(IFileSystem files, SourceDirectory source, bool copiesAll)
{
    private static readonly string[] Leftovers = [LogFileNames.DeletedFileSuffix, LogFileNames.CleanedFileSuffix, ".tmp"];

    private readonly Dictionary<TopicPartition, Offset> highWatermarks = source.Checkpoint(LogFileNames.HighWatermarkCheckpoint);
    private readonly Dictionary<TopicPartition, Offset> recoveryPoints = source.Checkpoint(LogFileNames.RecoveryPointCheckpoint);

    public List<PlannedFile> Files { get; } = [];

    /// <summary>Offset indexes that are not there, since they have no entries. Apache Kafka would take their absence for a loss.</summary>
    public List<string> EmptyIndexes { get; } = [];

    public IEnumerable<string> Directories => source.Partitions.Select(LogFileNames.Directory);

    public long LinkedBytes => Files.Where(static file => file.IsLinked).Sum(static file => file.Length);

    public long CopiedBytes => Files.Where(static file => !file.IsLinked).Sum(static file => file.Length);

    /// <exception cref="MigrationException">A log is damaged.</exception>
    public static TransferPlan Of(IFileSystem files, SourceDirectory source, bool copiesAll)
    {
        var plan = new TransferPlan(files, source, copiesAll);
        foreach (var partition in source.Partitions)
        {
            plan.Add(partition);
        }

        if (source.IsClosed)
        {
            var length = files.List(source.Path).Where(static entry => entry.Name == LogFileNames.CleanShutdown).Sum(entry => entry.Length);
            plan.Files.Add(new(source.Combine(LogFileNames.CleanShutdown), LogFileNames.CleanShutdown, length, IsLinked: false));
        }

        return plan;
    }

    private void Add(TopicPartition partition)
    {
        var name = LogFileNames.Directory(partition);
        var entries = files.List(source.Combine(name)).Where(static entry => !entry.IsDirectory && !Leftovers.Any(entry.Name.EndsWith)).ToList();
        var segments = entries.Select(static entry => LogFileNames.TryParseSegment(entry.Name, LogFileNames.LogSuffix, out var start) ? start : (Offset?)null).OfType<Offset>().Order().ToArray();
        if (segments.Length > 0 && source.IsClosed)
        {
            CheckEnd(partition, source.Combine(Path.Combine(name, LogFileNames.Segment(segments[^1], LogFileNames.LogSuffix))), segments[^1]);
        }

        CheckManifest(partition, entries);

        // Written in place are the last segment, one that a replica may have to take back, and one with more offsets than its index can tell, which is split.
        var settled = Offset.Min(highWatermarks.GetValueOrDefault(partition), recoveryPoints.GetValueOrDefault(partition));
        var shared = segments.Zip(segments.Skip(1)).Where(segment => !copiesAll && segment.Second <= settled && segment.Second - segment.First <= int.MaxValue)
            .Select(static segment => LogFileNames.Segment(segment.First, LogFileNames.LogSuffix)).ToHashSet();
        EmptyIndexes.AddRange(segments.Select(static start => LogFileNames.Segment(start, LogFileNames.OffsetIndexSuffix)).Where(index => !entries.Exists(entry => entry.Name == index)).Select(index => Path.Combine(name, index)));
        Files.AddRange(entries.Select(entry => new PlannedFile(source.Combine(Path.Combine(name, entry.Name)), Path.Combine(name, entry.Name), entry.Length, shared.Contains(entry.Name))));
    }

    /// <summary>The copy gets no manifest, so a closed segment that is lost now could not be detected later.</summary>
    private void CheckManifest(TopicPartition partition, List<FileEntry> entries)
    {
        var directory = source.Combine(LogFileNames.Directory(partition));
        var isCurrent = files.FileExists(source.Combine(LogFileNames.RecoveryPointCheckpoint + AtomicFile.TemporarySuffix));
        if (!isCurrent || !source.IsClosed || AtomicFile.TryRead(files, Path.Combine(directory, ManifestFile.Name)) is not { } bytes
            || LogManifest.TryDecode(bytes, partition) is not { } manifest)
        {
            return;
        }

        foreach (var (segment, next) in manifest.Segments.Zip(manifest.Segments.Skip(1)))
        {
            var name = LogFileNames.Segment(segment.BaseOffset, LogFileNames.LogSuffix);
            if (next.BaseOffset > manifest.LogStart && entries.Find(entry => entry.Name == name).Length < segment.Size)
            {
                throw new MigrationException($"{Path.Combine(directory, name)} is missing or truncated: start its node, which repairs it");
            }
        }
    }

    private void CheckEnd(TopicPartition partition, string segment, Offset baseOffset)
    {
        var end = LogEnd.Find(files, segment, baseOffset);
        if (recoveryPoints.TryGetValue(partition, out var closedAt) && closedAt != end && closedAt > baseOffset)
        {
            throw new MigrationException(
                $"{segment} ends at offset {end}, but the log was closed at {closedAt}: the directory was modified after its node stopped");
        }
    }
}
