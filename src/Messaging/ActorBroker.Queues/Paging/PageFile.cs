using System.Diagnostics.CodeAnalysis;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Queues.Paging;

/// <summary>Holds the pages that do not fit into memory. Implementations are thread-safe, and throw <see cref="IOException"/>.</summary>
internal interface IPageFile
{
    void Write(long position, ReadOnlySpan<byte> page);

    void Read(long position, Span<byte> page);

    /// <summary>Reports that no page from a position on is in use. It does not throw.</summary>
    void Shrink(long end);
}

/// <summary>A scratch file, which exists only while it has pages. It is never synced, because no later process reads it.</summary>
/// <param name="minFreeBytes">The free space at which writes fail, so that the logs can still store progress.</param>
[SuppressMessage("Design", "CA1001", Justification = "The file is closed when its last page is freed.")]
internal sealed class PageFile(string path, long minFreeBytes) : IPageFile
{
    private const int StepBytes = 4 << 20;

    private readonly Lock gate = new();
    private SafeFileHandle? handle;
    private long length;

    public void Write(long position, ReadOnlySpan<byte> page)
    {
        lock (gate)
        {
            if (position + page.Length > length)
            {
                Grow(position + StepBytes);
            }
        }

        RandomAccess.Write(handle!, page, position);
    }

    public void Read(long position, Span<byte> page)
    {
        if (RandomAccess.Read(handle!, page, position) < page.Length)
        {
            throw new IOException($"{path} has been truncated");
        }
    }

    public void Shrink(long end)
    {
        lock (gate)
        {
            try
            {
                if (end == 0)
                {
                    handle?.Dispose();
                    handle = null;
                    length = 0;
                }
                else if (length > end + (2 * StepBytes))
                {
                    length = end;
                    RandomAccess.SetLength(handle!, end);
                }
            }
            catch (IOException)
            {
                // The space is reused.
            }
        }
    }

    private void Grow(long end)
    {
        try
        {
            var directory = Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName;
            if (new DriveInfo(directory).AvailableFreeSpace - (end - length) < minFreeBytes)
            {
                throw new IOException($"the disk of {directory} is nearly full");
            }

            handle ??= File.OpenHandle(
                path, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, FileOptions.DeleteOnClose);
            length = end;
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(error.Message, error);
        }
    }
}
