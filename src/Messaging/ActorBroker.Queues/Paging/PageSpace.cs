namespace ActorBroker.Queues.Paging;

/// <summary>The pages of one entity. Only that entity uses them, but other threads evict them between its operations.</summary>
internal sealed class PageSpace
{
    private readonly Lock gate = new();
    private readonly Dictionary<long, Page> resident = [];
    private readonly Action<Page> evict;

    public PageSpace(PageCache cache)
    {
        Cache = cache;
        evict = Evict;
    }

    /// <summary>Occurs when the entity stops, and its maps must free their pages.</summary>
    public event Action? Closing;

    public PageCache Cache { get; }

    /// <summary>Gets whether a page could not be read, so that a change may be incomplete.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Starts an operation. The pages that it gets stay in memory until its end.</summary>
    public Operation Enter() => new(gate, Cache);

    /// <exception cref="IOException">The page cannot be read.</exception>
    public Page Get(long id)
    {
        var page = resident.TryGetValue(id, out var found) ? found : Load(id);
        page.WasUsed = true;
        return page;
    }

    public Page Create(int width)
    {
        var page = Cache.Rent(Cache.AllocateId(), evict);
        page.Reset(width);
        resident.Add(page.Id, page);
        return page;
    }

    public void Free(long id)
    {
        if (resident.Remove(id, out var page))
        {
            Cache.Return(page);
        }

        Cache.FreeId(id);
    }

    public void Close() => Closing?.Invoke();

    private Page Load(long id)
    {
        var page = Cache.Rent(id, evict);
        try
        {
            Cache.Read(page);
        }
        catch (IOException)
        {
            HasFailed = true;
            Cache.Return(page);
            throw;
        }

        resident.Add(id, page);
        return page;
    }

    private void Evict(Page page)
    {
        lock (gate)
        {
            // The page may have got another owner since it was chosen.
            if (!ReferenceEquals(page.Evict, evict))
            {
                return;
            }

            if (page.IsDirty)
            {
                Cache.Write(page);
            }

            resident.Remove(page.Id);
            Cache.Return(page);
            if (resident.Capacity > 64 + (8 * resident.Count))
            {
                resident.TrimExcess();
            }
        }
    }

    internal ref struct Operation(Lock gate, PageCache cache)
    {
        private Lock.Scope scope = gate.EnterScope();

        public void Dispose()
        {
            scope.Dispose();
            cache.Trim();
        }
    }
}
