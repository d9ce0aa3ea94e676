using System.Text;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>A file that contains its own identity, so that a controller notices when its directory was restored from a copy.</summary>
internal sealed class OriginMarker(IFileSystem files, string directory)
{
    private readonly string path = Path.Combine(directory, ".actorbroker_origin");

    public bool IsCopy => AtomicFile.TryReadText(files, path) is [not '\0', ..] stored && files.IdentityOf(path) is { } identity
        && stored != identity;

    /// <summary>Declares the directory current. The file is new, so that writing an earlier run's content into it is noticed.</summary>
    public void Renew()
    {
        try
        {
            Delete();
            using var file = files.Open(path, FileOpenMode.CreateEmpty);
            if (files.IdentityOf(path) is { } identity)
            {
                file.Write(Encoding.UTF8.GetBytes(identity), 0);
            }
        }
        catch (DiskFullException)
        {
            // The next start writes the marker.
        }
    }

    public void Delete() => files.DeleteFile(path);
}
