using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node;

/// <summary>
/// Predicts whether the cluster has the built-in defaults, because the actor system needs their timings before the node can read the
/// metadata. The metadata decides, and a wrong prediction only restarts the node's actors.
/// </summary>
internal sealed class ClusterProfileHint
{
    private bool? confirmed;

    /// <summary>A node without data most likely belongs to a new cluster.</summary>
    public bool Predict(LogManager logs) => confirmed ?? (logs.Directories.Any(HasMarker) || ClusterIdDiscovery.IsEmpty(logs));

    /// <summary>Remembers what the metadata has decided, also for the next process.</summary>
    public void Confirm(LogManager logs, bool hasProfile)
    {
        confirmed = hasProfile;
        foreach (var directory in logs.Directories.Where(directory => HasMarker(directory) != hasProfile))
        {
            try
            {
                if (hasProfile)
                {
                    AtomicFile.WriteText(directory.State.FileSystem, PathIn(directory), "", sync: false);
                }
                else
                {
                    directory.State.FileSystem.DeleteFile(PathIn(directory));
                }
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The next start predicts wrongly, and corrects itself. The storage layer reports a failed disk.
            }
        }
    }

    private static bool HasMarker(LogDirectory directory)
    {
        try
        {
            return directory.State.FileSystem.FileExists(PathIn(directory));
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static string PathIn(LogDirectory directory) => Path.Combine(directory.Path, LogFileNames.ClusterDefaults);
}
