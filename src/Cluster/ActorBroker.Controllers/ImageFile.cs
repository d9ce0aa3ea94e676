using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>
/// The image of a node without a journal, kept in a snapshot file (<c>cluster-image/</c> in the first log directory), so that the node starts with what it knew and
/// fetches only what is new. Losing it costs a fetch of everything.
/// </summary>
public sealed class ImageFile
{
    private readonly IFileSystem files;
    private readonly string directory;
    private readonly TimeProvider time;
    private readonly TimeSpan interval;
    private long storedVersion;
    private MonotonicTime? storedAt;

    private ImageFile(IFileSystem files, string directory, TimeProvider time, TimeSpan interval)
    {
        this.files = files;
        this.directory = directory;
        this.time = time;
        this.interval = interval;
    }

    /// <summary>Opens the file of a node.</summary>
    /// <param name="interval">How often a changed image is stored.</param>
    /// <param name="image">What it holds; empty when there is none, or it cannot be read.</param>
    public static ImageFile Open(LogManager logs, TimeProvider time, TimeSpan interval, out ClusterImage image)
    {
        var state = logs.Directories[0].State;
        var file = new ImageFile(state.FileSystem, Path.Combine(state.Path, MetadataSnapshot.ImageDirectory), time, interval);
        image = file.files.DirectoryExists(file.directory) ? file.Load() : ClusterImage.Empty;
        file.storedVersion = image.Version;
        return file;
    }

    /// <summary>Returns whether <see cref="MaybeStore"/> would write the image.</summary>
    internal bool IsDue(ClusterImage image) =>
        image.Version != storedVersion && (storedAt is not { } last || MonotonicTime.Of(time) - last >= interval.TotalMilliseconds);

    /// <summary>Stores the image when it is another one and the last time is long enough ago.</summary>
    internal void MaybeStore(ClusterImage image, ILogger log)
    {
        if (IsDue(image))
        {
            StoreLast(image, log);
        }
    }

    /// <summary>Stores the image of a node that stops when it is another one, so that the next start knows what this node gave up before.</summary>
    internal void StoreLast(ClusterImage image, ILogger log)
    {
        if (image.Version == storedVersion)
        {
            return;
        }

        storedAt = MonotonicTime.Of(time);
        try
        {
            var position = new JournalPosition(new Offset(image.Version), ControllerEpoch.None);
            files.CreateDirectory(directory);
            MetadataSnapshot.Store(files, directory, position, MetadataSnapshot.Encode(image, position, voters: null, time.GetUtcNow().ToUnixTimeMilliseconds()));
            storedVersion = image.Version;
            foreach (var older in MetadataSnapshot.Find(files, directory).Where(other => other != position))
            {
                MetadataSnapshot.Delete(files, directory, older);
            }
        }
        catch (IOException e)
        {
            ControllerTrace.ImageNotStored(log, directory, e.Message);
        }
    }

    private ClusterImage Load()
    {
        foreach (var position in MetadataSnapshot.Find(files, directory))
        {
            try
            {
                return MetadataSnapshot.Decode(MetadataSnapshot.Load(files, directory, position), position).Image;
            }
            catch (Exception e) when (e is InvalidDataException or IOException)
            {
                // The controller sends everything instead.
                MetadataSnapshot.Delete(files, directory, position);
            }
        }

        return ClusterImage.Empty;
    }
}
