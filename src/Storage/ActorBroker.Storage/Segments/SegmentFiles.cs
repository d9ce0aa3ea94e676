using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>The files of a partition directory at start, sorted, after leftovers were removed.</summary>
internal sealed class SegmentFiles
{
    private readonly Dictionary<string, FileEntry> entries = [];

    /// <summary>Base offsets, ascending.</summary>
    public List<Offset> Segments { get; } = [];

    /// <summary>Offsets of the producer snapshots, ascending.</summary>
    public List<Offset> Snapshots { get; } = [];

    public static SegmentFiles List(FileHandleCache handles, PartitionDirectory partition)
    {
        var fileSystem = handles.FileSystem;
        var directory = partition.Path;
        var files = new SegmentFiles();
        var found = fileSystem.List(directory);
        foreach (var entry in SwapRecovery.Run(handles, partition, found) ? fileSystem.List(directory) : found)
        {
            if (entry.IsDirectory)
            {
                continue;
            }

            if (IsLeftover(entry.Name) && entry.Name != ManifestFile.Name)
            {
                fileSystem.DeleteFile(Path.Combine(directory, entry.Name));
                continue;
            }
            files.entries[entry.Name] = entry;
            if (LogFileNames.TryParseSegment(entry.Name, LogFileNames.LogSuffix, out var baseOffset))
            {
                files.Segments.Add(baseOffset);
            }
            else if (LogFileNames.TryParseSegment(entry.Name, LogFileNames.ProducerSnapshotSuffix, out var offset))
            {
                files.Snapshots.Add(offset);
            }
        }
        files.Segments.Sort();
        files.Snapshots.Sort();
        return files;
    }

    /// <summary>Notes a segment that was made after the files were listed.</summary>
    public void Add(Offset baseOffset, IEnumerable<FileEntry> made)
    {
        foreach (var entry in made)
        {
            entries[entry.Name] = entry;
        }

        if (!Segments.Contains(baseOffset))
        {
            Segments.Add(baseOffset);
            Segments.Sort();
        }
    }

    public bool Contains(string name) => entries.ContainsKey(name);

    /// <summary>Deletes the segments and snapshots below an offset.</summary>
    public void DeleteBelow(Offset start, FileHandleCache handles, PartitionDirectory directory)
    {
        foreach (var offset in Segments.Union(Snapshots).Where(offset => offset < start))
        {
            new Segment(handles, directory, offset).DeleteFiles();
            handles.FileSystem.DeleteFile(directory.Combine(LogFileNames.Segment(offset, LogFileNames.ProducerSnapshotSuffix)));
        }

        Segments.RemoveAll(offset => offset < start);
        Snapshots.RemoveAll(offset => offset < start);
    }

    public FileEntry? Find(Offset baseOffset, string suffix) =>
        entries.TryGetValue(LogFileNames.Segment(baseOffset, suffix), out var entry) ? entry : null;

    public long LengthOf(Offset baseOffset, string suffix) => Find(baseOffset, suffix)?.Length ?? 0;

    private static bool IsLeftover(string name) =>
        name.EndsWith(LogFileNames.DeletedFileSuffix, StringComparison.Ordinal)
        || name.EndsWith(AtomicFile.TemporarySuffix, StringComparison.Ordinal);
}
