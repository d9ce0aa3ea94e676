using System.Globalization;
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

    /// <summary>Returns the length that a commit file had at a sync, or 0 if the guard has no note of it.</summary>
    public static long SyncedLength(DirectoryState state, int index) =>
        NotesOf(state, index).Select(static name => long.TryParse(name.AsSpan(2), CultureInfo.InvariantCulture, out var bytes) ? bytes : 0)
            .DefaultIfEmpty().Max();

    /// <summary>Notes a commit file's length after a sync, so that a start notices if the file is missing or truncated.</summary>
    public static void NoteLength(DirectoryState state, int index, long length)
    {
        try
        {
            ForgetLength(state, index);
            var name = string.Create(CultureInfo.InvariantCulture, $"{index}.{length}");
            state.FileSystem.Open(Path.Combine(PathIn(state), name), FileOpenMode.OpenOrCreate).Dispose();
        }
        catch (Exception e) when (e is DiskFullException or DirectoryNotFoundException)
        {
            // The note is only evidence. Replay works without it.
        }
    }

    /// <summary>Removes the note. Call it before the file is deleted or truncated.</summary>
    public static void ForgetLength(DirectoryState state, int index) =>
        NotesOf(state, index).ForEach(name => state.FileSystem.DeleteFile(Path.Combine(PathIn(state), name)));

    private static List<string> NotesOf(DirectoryState state, int index) => Exists(state)
        ? [.. state.FileSystem.List(PathIn(state)).Select(static entry => entry.Name)
            .Where(name => name is [var digit, '.', ..] && digit == '0' + index)]
        : [];

    public static void Delete(DirectoryState state) => state.FileSystem.DeleteDirectory(PathIn(state));

    private static string PathIn(DirectoryState state) => Path.Combine(state.Path, Name);
}
