using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Saves committed records that a leader has replaced with others, before the follower truncates them.</summary>
internal static class ReplacedRecords
{
    private const int ReadBytes = 1 << 20;

    /// <summary>Copies the committed batches from an offset on into segments of a new stray directory, and returns its path.</summary>
    /// <exception cref="IOException">The copy failed and was removed. The log must not be truncated.</exception>
    public static string Save(PartitionLog log, Offset from)
    {
        var (view, files) = (log.View, log.Directory.FileSystem);
        var directory = Path.Combine(log.Directory.Path, LogFileNames.DirectoryAside(log.Partition, LogFileNames.StrayDirectorySuffix));
        files.CreateDirectory(directory);
        try
        {
            Offset[] bounds =
                [from, .. view.SegmentBaseOffsets.Where(start => start > from && start < view.HighWatermark), view.HighWatermark];
            foreach (var (start, end) in bounds.Zip(bounds.Skip(1)))
            {
                using var file =
                    files.Open(Path.Combine(directory, LogFileNames.Segment(start, LogFileNames.LogSuffix)), FileOpenMode.CreateEmpty);
                Copy(view, start, end, file);
                file.Sync();
            }

            files.SyncDirectory(directory);
            files.SyncDirectory(log.Directory.Path);
            return directory;
        }
        catch (IOException)
        {
            files.DeleteDirectory(directory);
            throw;
        }
    }

    /// <summary>Copies whole batches up to <paramref name="end"/>, or up to damage.</summary>
    private static void Copy(LogView view, Offset next, Offset end, IFile file)
    {
        while (next < end)
        {
            var read = view.Read(next, ReadBytes, end, atLeastOneBatch: true);
            var bytes = read.Slice.ToArray();
            read.Slice.Release();
            var length = 0;
            while (BatchHeader.TryRead(bytes.AsSpan(length), out var header) && header.Size <= bytes.Length - length
                && header.NextOffset > next)
            {
                (next, length) = (header.NextOffset, length + header.Size);
            }

            if (length == 0)
            {
                return;
            }

            file.Write(bytes.AsSpan(0, length), file.Length);
        }
    }
}
