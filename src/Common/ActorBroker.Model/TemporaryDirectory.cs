namespace ActorBroker.Model;

/// <summary>A temporary directory that its process locks, so that the next process can remove what a killed one left.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    private readonly string lockName;
    private readonly FileStream lockFile;

    /// <param name="kind">A word that names the directory and its lock file.</param>
    public TemporaryDirectory(string kind)
    {
        var prefix = $"actorbroker-{kind}-";
        lockName = $"{kind}.lock";
        RemoveAbandoned(prefix);
        FullName = Directory.CreateTempSubdirectory(prefix).FullName;
        lockFile = Lock(FullName, FileMode.CreateNew);
    }

    public string FullName { get; }

    /// <summary>Creates a subdirectory, and returns its path.</summary>
    public string Add(string name) => Directory.CreateDirectory(Path.Combine(FullName, name)).FullName;

    public void Dispose()
    {
        lockFile.Dispose();
        try
        {
            Remove(new DirectoryInfo(FullName));
        }
        catch (DirectoryNotFoundException)
        {
            // Another process found it unlocked.
        }
    }

    /// <summary>Removes the subdirectories first, so that a failure leaves the lock file, which the next process looks for.</summary>
    private static void Remove(DirectoryInfo directory)
    {
        foreach (var child in directory.GetDirectories())
        {
            child.Delete(recursive: true);
        }

        directory.Delete(recursive: true);
    }

    private FileStream Lock(string directory, FileMode mode) =>
        new(Path.Combine(directory, lockName), mode, FileAccess.ReadWrite, FileShare.None);

    private void RemoveAbandoned(string prefix)
    {
        foreach (var directory in new DirectoryInfo(Path.GetTempPath()).EnumerateDirectories($"{prefix}*"))
        {
            try
            {
                if (directory.LinkTarget is null)
                {
                    Lock(directory.FullName, FileMode.Open).Dispose();
                    Remove(directory);
                }
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // It belongs to a running process, or to another user.
            }
        }
    }
}
