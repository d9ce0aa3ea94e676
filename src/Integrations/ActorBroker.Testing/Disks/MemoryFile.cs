namespace ActorBroker.Testing.Disks;

/// <summary>The bytes of one file, in pages that never move: who reads below the length needs no lock, whoever writes behind it.</summary>
internal sealed class MemoryFile(MemoryDisk disk)
{
    public const int PageBytes = 4 * 1024;

    private readonly Lock gate = new();
    private byte[]?[] pages = [];
    private long length;
    private long allocated;
    private bool isUnlinked;

    /// <summary>Bytes.</summary>
    public long Length => Volatile.Read(ref length);

    /// <summary>Milliseconds since 1970.</summary>
    public long LastWriteMs { get; private set; } = disk.NowMs;

    public int Read(Span<byte> buffer, long position)
    {
        var count = (int)Math.Clamp(Length - position, 0, buffer.Length);
        var known = Volatile.Read(ref pages);
        for (var done = 0; done < count;)
        {
            var (page, at) = Math.DivRem(position + done, PageBytes);
            var part = buffer.Slice(done, Math.Min(count - done, PageBytes - (int)at));
            if (page < known.Length && Volatile.Read(ref known[page]) is { } bytes)
            {
                bytes.AsSpan((int)at, part.Length).CopyTo(part);
            }
            else
            {
                part.Clear(); // a hole
            }

            done += part.Length;
        }

        return count;
    }

    /// <returns>How many bytes there was room for.</returns>
    public int Write(ReadOnlySpan<byte> bytes, long position)
    {
        lock (gate)
        {
            MakeRoom(position + bytes.Length);
            var done = 0;
            while (done < bytes.Length)
            {
                var (page, at) = Math.DivRem(position + done, PageBytes);
                if (pages[page] is null && !TryAllocate(page))
                {
                    break;
                }

                var part = bytes.Slice(done, Math.Min(bytes.Length - done, PageBytes - (int)at));
                part.CopyTo(pages[page].AsSpan((int)at));
                done += part.Length;
            }

            LastWriteMs = disk.NowMs;
            Volatile.Write(ref length, Math.Max(length, position + done));
            return done;
        }
    }

    /// <summary>Cuts the file, or lets it end with zeros that take no memory.</summary>
    public void SetLength(long value)
    {
        lock (gate)
        {
            MakeRoom(value);
            var first = (value + PageBytes - 1) / PageBytes;
            var freed = 0L;
            for (var page = first; page < pages.Length; page++)
            {
                freed += pages[page] is null ? 0 : PageBytes;
                pages[page] = null;
            }

            if (value < length && value % PageBytes is var rest and > 0)
            {
                pages[value / PageBytes]?.AsSpan((int)rest).Clear();
            }

            Free(freed);
            LastWriteMs = disk.NowMs;
            Volatile.Write(ref length, value);
        }
    }

    /// <param name="isCounted">Whether the copy takes room of the disk.</param>
    public MemoryFile Copy(bool isCounted)
    {
        lock (gate)
        {
            var copy = new MemoryFile(disk) { pages = Array.ConvertAll(pages, static page => (byte[]?)page?.Clone()), length = length, allocated = allocated, isUnlinked = !isCounted, LastWriteMs = LastWriteMs };
            if (isCounted)
            {
                disk.GiveBack(-allocated);
            }

            return copy;
        }
    }

    /// <summary>Has no name any more: its bytes stay readable for who has it open, and no longer count.</summary>
    public void Unlink()
    {
        lock (gate)
        {
            if (!isUnlinked)
            {
                disk.GiveBack(allocated);
                isUnlinked = true;
            }
        }
    }

    /// <summary>The table of pages doubles, and is replaced: readers go on with the one that they have, which holds the same pages.</summary>
    private void MakeRoom(long end)
    {
        var needed = (end + PageBytes - 1) / PageBytes;
        if (needed > pages.Length)
        {
            var larger = new byte[]?[Math.Max(needed, pages.Length * 2L)];
            pages.CopyTo(larger, 0);
            Volatile.Write(ref pages, larger);
        }
    }

    private bool TryAllocate(long page)
    {
        if (!isUnlinked && !disk.TryTake(PageBytes))
        {
            return false;
        }

        allocated += PageBytes;
        Volatile.Write(ref pages[page], new byte[PageBytes]);
        return true;
    }

    private void Free(long bytes)
    {
        allocated -= bytes;
        if (!isUnlinked)
        {
            disk.GiveBack(bytes);
        }
    }
}
