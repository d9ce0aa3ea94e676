namespace ActorBroker.Storage.Files;

/// <summary>
/// Renames directories in which files may be open. Windows does not, but renames the files themselves: there they go one by one into a new directory, and a note in the old one says which that is,
/// so that the next start ends what a crash interrupted.
/// </summary>
internal static class DirectoryRename
{
    /// <exception cref="IOException">A file could not go; <see cref="FinishAll"/> tries again.</exception>
    public static void Run(IFileSystem files, string from, string to)
    {
        if (!files.HoldsOpenNames)
        {
            files.MoveDirectory(from, to);
            return;
        }

        AtomicFile.WriteText(files, Path.Combine(from, LogFileNames.MoveNote), Path.GetFileName(to), sync: true);
        Finish(files, from, to);
    }

    /// <summary>Ends the moves that began in a log directory before its process ended.</summary>
    public static void FinishAll(IFileSystem files, string logDirectory)
    {
        if (!files.HoldsOpenNames)
        {
            return;
        }

        foreach (var entry in files.List(logDirectory).Where(static entry => entry.IsDirectory))
        {
            var from = Path.Combine(logDirectory, entry.Name);
            if (AtomicFile.TryReadText(files, Path.Combine(from, LogFileNames.MoveNote)) is { } name)
            {
                Finish(files, from, Path.Combine(logDirectory, name));
            }
        }
    }

    private static void Finish(IFileSystem files, string from, string to)
    {
        files.CreateDirectory(to);
        foreach (var entry in files.List(from).Where(static entry => entry.Name != LogFileNames.MoveNote))
        {
            Action<string, string> move = entry.IsDirectory ? files.MoveDirectory : files.MoveFile;
            move(Path.Combine(from, entry.Name), Path.Combine(to, entry.Name));
        }

        files.DeleteDirectory(from);
    }
}
