using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Epochs;

/// <summary>The leader epochs of a log, in memory and in its leader-epoch-checkpoint. Used by the log's writer.</summary>
internal sealed class EpochHistory(DirectoryState state, PartitionDirectory directory)
{
    /// <summary>Whether the newest epoch is in memory only.</summary>
    private bool isUnwritten;

    private string File => directory.Combine(LogFileNames.LeaderEpochCheckpoint);

    private bool IsOfMetadataJournal =>
        Path.GetFileName(directory.Path) == LogFileNames.Directory(new TopicPartition(TopicName.ClusterMetadata, 0));

    public LeaderEpochCache Cache { get; private set; } = LeaderEpochCache.Empty;

    /// <summary>Reads the checkpoint. False when the file is lost, empty or unreadable: then the batches have to be asked.</summary>
    public bool TryLoad()
    {
        try
        {
            if (LeaderEpochCheckpointFile.TryRead(state.FileSystem, File) is { Count: > 0 } entries)
            {
                Cache = LeaderEpochCache.From(entries);
                return true;
            }
        }
        catch (CorruptFileException)
        {
        }
        return false;
    }

    /// <summary>Notes a batch of an epoch, see <see cref="LeaderEpochCache.With"/>. The epoch is on disk when this returns: before the batches that carry
    /// it.</summary>
    public void Add(LeaderEpoch epoch, Offset startOffset)
    {
        Replace(Cache.With(epoch, startOffset));
        WriteBegun();
    }

    /// <summary>Notes an epoch that has no batch yet, in memory: a start would cut it from the file again. <see cref="WriteBegun"/> has to come before its first batch.</summary>
    public void Begin(LeaderEpoch epoch, Offset startOffset)
    {
        var epochs = Cache.With(epoch, startOffset);
        isUnwritten |= !ReferenceEquals(epochs, Cache);
        Cache = epochs;
    }

    /// <summary>Writes what <see cref="Begin"/> has noted, if that was not done yet.</summary>
    public void WriteBegun()
    {
        if (isUnwritten)
        {
            Write(Cache);
        }
    }

    /// <summary>The log is cut to what these epochs wrote. On a full disk only memory is changed: a restart cuts them again.</summary>
    public void CutTo(LeaderEpochCache epochs)
    {
        try
        {
            Replace(epochs);
        }
        catch (DiskFullException)
        {
            Cache = epochs;
        }
    }

    /// <summary>Without the epochs that start at or past the offset.</summary>
    public void TruncateFromEnd(Offset endOffset) => CutTo(Cache.TruncateFromEnd(endOffset));

    /// <summary>Without the epochs that ended at or below the offset.</summary>
    public void TruncateFromStart(Offset startOffset) => CutTo(Cache.TruncateFromStart(startOffset));

    private void Replace(LeaderEpochCache epochs)
    {
        if (!ReferenceEquals(epochs, Cache))
        {
            Write(epochs);
        }
    }

    private void Write(LeaderEpochCache epochs)
    {
        try
        {
            state.Guard(() => LeaderEpochCheckpointFile.Write(state.FileSystem, File, epochs.Entries));
        }
        catch (DiskFullException) when (IsOfMetadataJournal && state.FileSystem.FileExists(File))
        {
            // A node cannot start without a new controller epoch. Recovery rebuilds an empty checkpoint from the batches.
            state.Guard(() => state.FileSystem.Open(File, FileOpenMode.CreateEmpty).Dispose());
        }

        directory.IsUnsynced = true;
        (Cache, isUnwritten) = (epochs, false);
    }
}
