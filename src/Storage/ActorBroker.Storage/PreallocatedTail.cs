using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage;

/// <summary>
/// Allocates disk space beyond the end of a log's active segment. Unlike a reserve file, this space is never free, so
/// no other program can take it, and it survives a restart. Only the log's writer uses this class.
/// </summary>
internal sealed class PreallocatedTail(PartitionLog log)
{
    private Segment? segment;
    private long allocatedEnd;

    /// <summary>Gets whether the file system supports preallocation, as far as is known.</summary>
    public bool IsSupported { get; private set; } = true;

    /// <summary>Gets the number of bytes that are known to be allocated beyond the end.</summary>
    public long Bytes => log.View.Content is var content && content.Segments[^1] == segment ? allocatedEnd - content.ActiveSize : 0;

    /// <summary>Forgets the allocation after a failed append, whose rollback truncates the file.</summary>
    public void Reset() => segment = null;

    /// <summary>Allocates space for the next bytes. Returns false only if the disk is full.</summary>
    public bool TryEnsure(long bytes)
    {
        if (!IsSupported || Bytes >= bytes)
        {
            return true;
        }

        var content = log.View.Content;
        var active = content.Segments[^1];
        var start = content.ActiveSize + Math.Max(0, Bytes);
        var file = active.Log.Acquire();
        try
        {
            IsSupported = file.TryAllocate(start, content.ActiveSize + bytes - start);
            (segment, allocatedEnd) = (active, content.ActiveSize + bytes);
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
        finally
        {
            active.Log.Release();
        }
    }
}
