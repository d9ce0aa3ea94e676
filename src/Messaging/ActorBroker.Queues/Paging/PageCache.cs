using System.Numerics;

namespace ActorBroker.Queues.Paging;

/// <summary>Shares a fixed amount of memory, and one file, among the indexes of a node's entities. This class is thread-safe.</summary>
/// <remarks>Any thread may evict any page. A <see cref="PageSpace"/> takes this lock inside its own, but never the reverse.</remarks>
internal sealed class PageCache(IPageFile file, long maxBytes, int pageBytes = 4096)
{
    /// <summary>The number of trims that are skipped after a failed write.</summary>
    private const int TrimsBeforeRetry = 4096;

    private const int IdsInWord = 64;

    private readonly Lock gate = new();
    private readonly List<Page> frames = [];
    private readonly Stack<Page> spares = [];

    /// <summary>A bit for each page of the file. The lowest free page is used first, so that the file can shrink.</summary>
    private readonly List<ulong> usedIds = [];

    private int firstFreeWord;
    private int hand;
    private int skippedTrims;
    private long memoryBytes;
    private long totalBytes;
    private long messageBytes;
    private volatile string? failure;

    public long MemoryBytes => Volatile.Read(ref memoryBytes);

    public long TotalBytes => Volatile.Read(ref totalBytes);

    /// <summary>Retries a failed write, and returns why the indexes must not grow; null if they may.</summary>
    public string? FindBlocker()
    {
        skippedTrims = 0;
        Trim();
        return MemoryBytes > maxBytes ? failure : null;
    }

    /// <summary>Reserves memory for a message that saves a read of the log.</summary>
    public bool TryReserveMessage(int bytes)
    {
        if (Interlocked.Add(ref messageBytes, bytes) <= maxBytes)
        {
            return true;
        }

        ReleaseMessages(bytes);
        return false;
    }

    public void ReleaseMessages(long bytes) => Interlocked.Add(ref messageBytes, -bytes);

    public long AllocateId()
    {
        lock (gate)
        {
            while (firstFreeWord < usedIds.Count && usedIds[firstFreeWord] == ulong.MaxValue)
            {
                firstFreeWord++;
            }

            if (firstFreeWord == usedIds.Count)
            {
                usedIds.Add(0);
            }

            var bit = BitOperations.TrailingZeroCount(~usedIds[firstFreeWord]);
            usedIds[firstFreeWord] |= 1UL << bit;
            totalBytes += pageBytes;
            return ((long)firstFreeWord * IdsInWord) + bit;
        }
    }

    public void FreeId(long id)
    {
        lock (gate)
        {
            var word = (int)(id / IdsInWord);
            usedIds[word] &= ~(1UL << (int)(id % IdsInWord));
            totalBytes -= pageBytes;
            while (usedIds is [.., 0])
            {
                usedIds.RemoveAt(usedIds.Count - 1);
            }

            firstFreeWord = Math.Min(Math.Min(firstFreeWord, word), usedIds.Count);
            file.Shrink((long)usedIds.Count * IdsInWord * pageBytes);
        }
    }

    /// <summary>Returns memory for a page, even beyond the limit. Call <see cref="Trim"/> afterwards.</summary>
    public Page Rent(long id, Action<Page> evict)
    {
        lock (gate)
        {
            if (!spares.TryPop(out var page))
            {
                page = new(pageBytes);
                frames.Add(page);
            }

            page.Id = id;
            page.Evict = evict;
            page.IsDirty = false;
            page.WasUsed = true;
            memoryBytes += pageBytes;
            return page;
        }
    }

    public void Return(Page page)
    {
        lock (gate)
        {
            page.Evict = null;
            spares.Push(page);
            memoryBytes -= pageBytes;
        }
    }

    public void Read(Page page)
    {
        file.Read(page.Id * pageBytes, page.Bytes);
        if (!page.IsIntact)
        {
            throw new IOException($"page {page.Id} of the entities' index file is damaged");
        }
    }

    public void Write(Page page)
    {
        page.Seal();
        file.Write(page.Id * pageBytes, page.Bytes);
    }

    /// <summary>Evicts the pages beyond the limit. They stay in memory if the file fails. The caller must hold no lock.</summary>
    public void Trim()
    {
        if (MemoryBytes <= maxBytes || (failure is not null && Interlocked.Decrement(ref skippedTrims) > 0))
        {
            return;
        }

        try
        {
            while (FindVictim() is { } page)
            {
                page.Evict?.Invoke(page);
            }

            failure = null;
        }
        catch (IOException error)
        {
            skippedTrims = TrimsBeforeRetry;
            failure = $"azure.index-memory is used up, and the index file cannot be written: {error.Message}";
        }
    }

    /// <summary>The clock algorithm: a page that was used since the last round gets another one.</summary>
    private Page? FindVictim()
    {
        lock (gate)
        {
            while (memoryBytes > maxBytes)
            {
                hand = (hand + 1) % frames.Count;
                if (frames[hand] is { Evict: not null, WasUsed: false } page)
                {
                    return page;
                }

                frames[hand].WasUsed = false;
            }

            return null;
        }
    }
}
