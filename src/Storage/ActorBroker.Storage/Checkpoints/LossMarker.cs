using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>
/// An empty file that indicates that any log of the directory may have lost acknowledged records. It preserves that fact
/// from the deletion of a damaged commit log until the durability ledger has stored it.
/// </summary>
internal static class LossMarker
{
    private const string Name = ".actorbroker_lost";

    public static bool Exists(DirectoryState state) => state.FileSystem.FileExists(Path.Combine(state.Path, Name));

    public static void Write(DirectoryState state)
    {
        state.FileSystem.Open(Path.Combine(state.Path, Name), FileOpenMode.OpenOrCreate).Dispose();
        state.FileSystem.SyncDirectory(state.Path);
    }

    public static void Delete(DirectoryState state)
    {
        if (Exists(state))
        {
            state.FileSystem.DeleteFile(Path.Combine(state.Path, Name));
        }
    }
}
