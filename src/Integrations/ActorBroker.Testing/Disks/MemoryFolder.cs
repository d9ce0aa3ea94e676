namespace ActorBroker.Testing.Disks;

/// <summary>The names in one directory. Only under the disk's lock.</summary>
internal sealed class MemoryFolder
{
    public Dictionary<string, MemoryFolder> Folders { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, MemoryFile> Files { get; } = new(StringComparer.Ordinal);

    /// <param name="isCounted">Whether the files of the copy count as those of the disk.</param>
    public MemoryFolder Copy(bool isCounted)
    {
        var copy = new MemoryFolder();
        foreach (var (name, file) in Files)
        {
            copy.Files.Add(name, file.Copy(isCounted));
        }

        foreach (var (name, folder) in Folders)
        {
            copy.Folders.Add(name, folder.Copy(isCounted));
        }

        return copy;
    }

    /// <summary>Gives back the room of all files below.</summary>
    public void Unlink()
    {
        foreach (var file in Files.Values)
        {
            file.Unlink();
        }

        foreach (var folder in Folders.Values)
        {
            folder.Unlink();
        }
    }
}
