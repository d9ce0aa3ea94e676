using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// A directory that exists as long as the commit files do. It is named like a deleted partition, so every older version
/// removes it when it opens the log directory. Commit files without their guard are therefore stale.
/// </summary>
internal static class CommitGuard
{
    public const string Name = ".actorbroker_guard-0.00000000000000000000000000000000" + LogFileNames.DeletedDirectorySuffix;

    /// <summary>The first generation of guarded commit files. Versions without the guard count from 0.</summary>
    public const long FirstGeneration = 1L << 48;

    public static bool Exists(DirectoryState state) => state.FileSystem.DirectoryExists(PathIn(state));

    /// <summary>Creates the guard. The caller syncs the log directory before it writes the first block.</summary>
    public static void Create(DirectoryState state)
    {
        state.FileSystem.CreateDirectory(PathIn(state));

        // Some archivers omit empty directories.
        state.FileSystem.Open(Path.Combine(PathIn(state), "keep"), FileOpenMode.OpenOrCreate).Dispose();
    }

    public static void Delete(DirectoryState state) => state.FileSystem.DeleteDirectory(PathIn(state));

    private static string PathIn(DirectoryState state) => Path.Combine(state.Path, Name);
}
