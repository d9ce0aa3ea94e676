using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>Syncs segments whose entries in the commit log are to go.</summary>
internal static class SegmentSync
{
    /// <summary>From so many files on, one sync of the whole file system is cheaper than one of each.</summary>
    private const int ManyFiles = 128;

    public static void All(DirectoryState state, IReadOnlyCollection<LogFile> files)
    {
        if (files.Count >= ManyFiles && state.FileSystem.TrySyncAll(state.Path))
        {
            return;
        }

        foreach (var file in files)
        {
            try
            {
                file.Sync();
            }
            catch (DirectoryNotFoundException)
            {
                // The log was deleted or set aside meanwhile, and synced for that.
            }
        }
    }
}
