namespace ActorBroker.Storage.Files;

/// <summary>The operating system's boot id at the last start in a log directory.</summary>
internal static class BootIdFile
{
    /// <summary>Returns whether the machine may have restarted since, and so lost its page cache.</summary>
    public static bool HasChanged(DirectoryState state) =>
        state.FileSystem.BootId is not { } now
        || AtomicFile.TryReadText(state.FileSystem, Path.Combine(state.Path, LogFileNames.BootId)) != now;
}
