using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>
/// Stores a <see cref="LogManifest"/>. It is deleted before the log loses anything that it lists, and written again
/// afterwards. Older releases delete it as a temporary file when they open the log. Used by the log's writer.
/// </summary>
internal sealed class ManifestFile(DirectoryState state, PartitionDirectory directory)
{
    public const string Name = ".actorbroker_manifest" + AtomicFile.TemporarySuffix;

    public bool Exists { get; set; }

    /// <summary>Gets or sets whether the log has a manifest. The metadata journal and an unfinished move have none.</summary>
    public bool IsKept { get; set; }

    /// <summary>Gets the log end offset in the file; unknown if there is no valid file.</summary>
    private Offset LogEnd { get; set; } = Offset.Unknown;

    private Offset LogStart { get; set; }

    /// <summary>Gets the number of segments in the file as this process wrote it; zero if it has not, or has dropped the file.</summary>
    public int WrittenSegments { get; private set; }

    /// <summary>Returns whether the file has the log's present start and end.</summary>
    public bool Covers(LogBounds offsets) => LogEnd == offsets.End && LogStart == offsets.Start;

    public LogManifest? Read(TopicPartition partition)
    {
        var manifest = Exists && AtomicFile.TryRead(state.FileSystem, directory.Combine(Name)) is { } bytes
            ? LogManifest.TryDecode(bytes, partition)
            : null;
        (LogStart, LogEnd) = (manifest?.LogStart ?? Offset.Unknown, manifest?.LogEnd ?? Offset.Unknown);
        return manifest;
    }

    /// <summary>Overwrites the file without a sync. A torn file fails its checksum, and an older one still holds.</summary>
    public void Write(LogManifest manifest, TopicPartition partition)
    {
        try
        {
            Exists = true;
            var bytes = manifest.Encode(partition);
            using var file = state.FileSystem.Open(directory.Combine(Name), FileOpenMode.OpenOrCreate);
            file.Write(bytes, 0);
            if (file.Length > bytes.Length)
            {
                file.SetLength(bytes.Length);
            }

            (LogStart, LogEnd) = (manifest.LogStart, manifest.LogEnd);
            WrittenSegments = manifest.Segments.Length;
        }
        catch (IOException)
        {
            // The log works without a manifest, and its own next write reports a failing disk.
        }
    }

    /// <param name="sync">Whether the change that follows is not a rename or deletion, and could reach the disk first.</param>
    public void Drop(bool sync = false)
    {
        if (!Exists)
        {
            return;
        }

        state.FileSystem.DeleteFile(directory.Combine(Name));
        (Exists, LogEnd, WrittenSegments) = (false, Offset.Unknown, 0);
        if (sync)
        {
            state.FileSystem.SyncDirectory(directory.Path);
        }
    }
}
