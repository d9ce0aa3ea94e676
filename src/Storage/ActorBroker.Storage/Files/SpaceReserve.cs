namespace ActorBroker.Storage.Files;

/// <summary>
/// Disk space that a log directory owns in the form of a file. It is released in small steps, because another program
/// may take whatever is freed, and restored when there is space again. Thread-safe.
/// </summary>
internal sealed class SpaceReserve(IFileSystem files, string directory, long targetBytes) : IDisposable
{
    public const string FileName = ".actorbroker_reserve";

    private const long MaxBytes = 8 << 20;
    private const int BlockBytes = 4096;

    private readonly Lock gate = new();
    private readonly string path = Path.Combine(directory, FileName);
    private long heldBytes;
    private bool isOpen;

    public string Directory => directory;

    public long TargetBytes => targetBytes;

    public long HeldBytes => Volatile.Read(ref heldBytes);

    /// <summary>Gets or sets whether the commit log is being replayed, which may use the reserve for any segment.</summary>
    public bool IsReplaying { get; set; }

    /// <summary>Returns the size of the reserve for a value of <c>storage.min-free-bytes</c>.</summary>
    public static long SizeFor(long minFreeBytes) => Math.Min(MaxBytes, minFreeBytes / 2) / BlockBytes * BlockBytes;

    /// <summary>Takes over the file of an earlier process. The caller must hold the directory's lock.</summary>
    public void Open()
    {
        lock (gate)
        {
            isOpen = true;
            if (files.FileExists(path))
            {
                using var file = files.Open(path, FileOpenMode.Reading);
                heldBytes = file.Length;
            }
        }
    }

    /// <summary>Frees up to the given number of bytes.</summary>
    /// <param name="keepBytes">The part of the reserve that this caller must leave.</param>
    /// <returns>False if nothing could be freed.</returns>
    public bool TryRelease(long bytes, long keepBytes)
    {
        lock (gate)
        {
            return isOpen && heldBytes > keepBytes && TryResize(Math.Max(keepBytes, (heldBytes - bytes) / BlockBytes * BlockBytes));
        }
    }

    /// <summary>Restores the reserve, using at most half of the free space.</summary>
    public void Restore()
    {
        lock (gate)
        {
            if (!isOpen)
            {
                return;
            }

            // An operator who looks for space may have deleted the file.
            heldBytes = files.FileExists(path) ? heldBytes : 0;
            if (heldBytes != targetBytes && files.AvailableBytes(directory) / 2 is var spare && spare >= targetBytes / 16)
            {
                TryResize(Math.Min(targetBytes, heldBytes + (spare / BlockBytes * BlockBytes)));
            }
        }
    }

    /// <summary>Stops using the file, which stays for the next start.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isOpen = false;
        }
    }

    private bool TryResize(long length)
    {
        try
        {
            using var file = files.Open(path, FileOpenMode.OpenOrCreate);
            try
            {
                Grow(file, length);
                file.SetLength(length);
                return true;
            }
            finally
            {
                Volatile.Write(ref heldBytes, file.Length);
            }
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    private static void Grow(IFile file, long length)
    {
        var position = file.Length;
        if (position >= length || file.TryAllocate(position, length - position))
        {
            return;
        }

        // A compressing file system would not allocate anything for zeros.
        var filler = new byte[16 * BlockBytes];
        for (; position < length; position += filler.Length)
        {
            Random.Shared.NextBytes(filler);
            file.Write(filler.AsSpan(0, (int)Math.Min(filler.Length, length - position)), position);
        }
    }
}
