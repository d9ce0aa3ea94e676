namespace ActorBroker.Cli.Demo;

/// <summary>The temporary directory of a demo. The demo holds a lock in it, so the next demo can remove what a killed one left.</summary>
internal sealed class DemoDirectory : IDisposable
{
    private const string Prefix = "actorbroker-demo-";
    private const string LockName = "demo.lock";

    private readonly FileStream lockFile;

    public DemoDirectory()
    {
        RemoveAbandoned();
        FullName = Directory.CreateTempSubdirectory(Prefix).FullName;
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
            Directory.Delete(FullName, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // Another demo found it unlocked.
        }
    }

    private static FileStream Lock(string directory, FileMode mode) =>
        new(Path.Combine(directory, LockName), mode, FileAccess.ReadWrite, FileShare.None);

    private static void RemoveAbandoned()
    {
        foreach (var directory in new DirectoryInfo(Path.GetTempPath()).EnumerateDirectories($"{Prefix}*"))
        {
            try
            {
                if (directory.LinkTarget is null)
                {
                    Lock(directory.FullName, FileMode.Open).Dispose();
                    directory.Delete(recursive: true);
                }
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // It belongs to a running demo, or to another user.
            }
        }
    }
}
