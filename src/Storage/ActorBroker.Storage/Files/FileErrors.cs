namespace ActorBroker.Storage.Files;

/// <summary>Separates a lack of space or of file descriptors from the failure of a disk.</summary>
internal static class FileErrors
{
    private const int SystemOutOfDescriptors = 23; // ENFILE
    private const int ProcessOutOfDescriptors = 24; // EMFILE
    private static readonly TimeSpan DescriptorBackoff = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Runs a repeatable file operation. Without a free descriptor it waits for one, as for a slow disk: the descriptor
    /// budget keeps such a shortage brief, and an exception would leave a flush or a truncation half done.
    /// </summary>
    /// <exception cref="DiskFullException">The file system or the quota has no space.</exception>
    public static T Run<T>(string path, Func<string, T> operation)
    {
        while (true)
        {
            try
            {
                return operation(path);
            }
            catch (IOException e) when (e.HResult is SystemOutOfDescriptors or ProcessOutOfDescriptors)
            {
                Thread.Sleep(DescriptorBackoff);
            }
            catch (IOException e) when (RealFileSystem.IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
            catch (UnauthorizedAccessException e)
            {
                throw new IOException(e.Message, e);
            }
        }
    }
}
