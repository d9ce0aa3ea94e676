using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Epochs;

/// <summary>Stores a <see cref="RemotePrefix"/>. Only a log with this file can start below its first segment.</summary>
internal sealed class RemotePrefixFile(DirectoryState state, PartitionDirectory directory)
{
    public const string Name = ".actorbroker_remote";

    public bool Exists { get; set; }

    /// <summary>Returns null if the log has no such file. Thread-safe.</summary>
    public RemotePrefix? Read()
    {
        if (!Exists || AtomicFile.TryRead(state.FileSystem, directory.Combine(Name)) is not { } bytes)
        {
            return null;
        }

        // Ignoring a damaged file would raise the log start offset and so delete the remote segments. Kafka's checkpoints
        // and snapshots hold the same state.
        return RemotePrefix.TryDecode(bytes) ?? new RemotePrefix(Offset.Zero, Offset.Zero, LeaderEpochCache.Empty, []);
    }

    public void Write(RemotePrefix prefix)
    {
        AtomicFile.Write(state.FileSystem, directory.Combine(Name), prefix.Encode(), sync: true);
        Exists = true;
    }

    public void Delete()
    {
        if (Exists)
        {
            // Without this file, recovery would accept removed segments that reappear after a power failure.
            state.FileSystem.SyncDirectory(directory.Path);
            state.FileSystem.DeleteFile(directory.Combine(Name));
            state.FileSystem.SyncDirectory(directory.Path);
            Exists = false;
        }
    }
}
