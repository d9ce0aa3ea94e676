using ActorBroker.Model;
using ActorBroker.Storage.Appending;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Storage;

/// <summary>Gives a log's directory other names: the partition's usual one, or one that shows that no broker uses it.</summary>
internal sealed class LogPlacement(DirectoryState state, PartitionDirectory directory, TopicPartition partition, LogSegments segments, LogFlusher flusher)
{
    /// <summary>Takes the directory out of the way at once, and removes it after a while. Readers that hold slices are not disturbed.</summary>
    public void Delete(long delayMs)
    {
        var all = segments.All;
        try
        {
            MoveAside(LogFileNames.DeletedDirectorySuffix);
        }
        catch (DiskFullException)
        {
            // The new name needs space, and this deletion may be the only way to get any.
            state.Guard(() => Remove(gradually: false));
            return;
        }

        state.Deletions.Add(long.CreateSaturating((Int128)state.WallClockMs + delayMs), () => Remove(gradually: !state.NeedsSpace));

        void Remove(bool gradually)
        {
            foreach (var segment in all)
            {
                segment.DeleteFiles(gradually);
            }

            state.FileSystem.DeleteDirectory(directory.Path);
        }
    }

    /// <summary>Keeps the files, which the metadata does not know.</summary>
    public void MarkStray()
    {
        state.Guard(segments.Active.CompleteIndexes);
        MoveAside(LogFileNames.StrayDirectorySuffix);
    }

    /// <summary>Gives the directory of a closed log another partition's name.</summary>
    public void TakeNameOf(TopicPartition other) => new LogPlacement(state, directory, other, segments, flusher).TakeUsualName();

    /// <summary>Gives a moved replica the place of the one that it was copied from.</summary>
    public void TakeUsualName() => state.Guard(() =>
    {
        lock (flusher.Gate)
        {
            MoveTo(LogFileNames.Directory(partition));
            state.FileSystem.SyncDirectory(state.Path);
        }
    });

    private void MoveAside(string suffix) => state.Guard(() =>
    {
        lock (flusher.Gate)
        {
            flusher.Stop();
            MoveTo(LogFileNames.DirectoryAside(partition, suffix));
        }
    });

    private void MoveTo(string name)
    {
        var path = Path.Combine(state.Path, name);
        if (path == directory.Path)
        {
            return;
        }

        DirectoryRename.Run(state.FileSystem, directory.Path, path);
        directory.Path = path;
    }
}
