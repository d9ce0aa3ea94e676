using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker.Queues.Paging;

/// <summary>A sorted map of any size in bounded memory: a B+ tree whose pages are cached. An empty map has no page.</summary>
/// <remarks>Its operations throw an <see cref="IOException"/> if a page cannot be read.</remarks>
internal sealed class PagedMap<TValue>
    where TValue : unmanaged
{
    private const int BranchWidth = Page.KeyWords + 1;

    private readonly PageSpace space;
    private long root;

    /// <summary>The number of levels above the leaves.</summary>
    private int height;

    public PagedMap(PageSpace space)
    {
        this.space = space;
        space.Closing += Clear;
    }

    public long Count { get; private set; }

    public (PageKey Key, TValue Value)? First => Ceiling(PageKey.Min);

    private static int LeafWidth => Page.KeyWords + ((Unsafe.SizeOf<TValue>() + sizeof(long) - 1) / sizeof(long));

    public TValue? Find(PageKey key) => Floor(key) is { } found && found.Key == key ? found.Value : null;

    /// <summary>Returns the first item at or above a key.</summary>
    public (PageKey Key, TValue Value)? Ceiling(PageKey key) => Seek(key, +1);

    /// <summary>Returns the last item at or below a key.</summary>
    public (PageKey Key, TValue Value)? Floor(PageKey key) => Seek(key, -1);

    /// <summary>Returns the items from a key on that share its first number. The map may change during the enumeration.</summary>
    public IEnumerable<TValue> From(PageKey key)
    {
        while (Ceiling(key) is { } item && item.Key.High == key.High)
        {
            yield return item.Value;
            key = item.Key with { Low = item.Key.Low + 1 };
        }
    }

    public void Set(PageKey key, TValue value)
    {
        Span<long> item = stackalloc long[LeafWidth];
        item[0] = key.High;
        item[1] = key.Low;
        MemoryMarshal.Write(MemoryMarshal.AsBytes(item[Page.KeyWords..]), in value);
        using var operation = space.Enter();
        if (Count == 0)
        {
            root = space.Create(LeafWidth).Id;
            height = 0;
        }

        if (Set(space.Get(root), height, key, item) is { } right)
        {
            var top = space.Create(BranchWidth);
            top.Insert(0, [0, 0, root, right.KeyAt(0).High, right.KeyAt(0).Low, right.Id]);
            root = top.Id;
            height++;
        }
    }

    public void Remove(PageKey key)
    {
        if (Count == 0)
        {
            return;
        }

        using var operation = space.Enter();
        Remove(space.Get(root), height, key);
        for (; height > 0 && space.Get(root) is { Count: 1 } top; height--)
        {
            root = top.ChildAt(0);
            space.Free(top.Id);
        }

        if (Count == 0)
        {
            space.Free(root);
        }
    }

    public void Clear()
    {
        if (Count > 0)
        {
            using var operation = space.Enter();
            Count = 0;
            Free(root, height);
        }
    }

    private (PageKey Key, TValue Value)? Seek(PageKey key, int step)
    {
        if (Count == 0)
        {
            return null;
        }

        using var operation = space.Enter();
        return Seek(space.Get(root), height, key, step, out var index) is { } leaf
            ? (leaf.KeyAt(index), MemoryMarshal.Read<TValue>(MemoryMarshal.AsBytes(leaf.Items(index, 1)[Page.KeyWords..])))
            : null;
    }

    /// <summary>No page is empty, so the item is below the key's child or below its neighbor.</summary>
    private Page? Seek(Page page, int level, PageKey key, int step, out int index)
    {
        index = page.Floor(key, isLeaf: level == 0);
        if (level == 0)
        {
            index += step > 0 && (index < 0 || page.KeyAt(index) != key) ? 1 : 0;
            return index >= 0 && index < page.Count ? page : null;
        }

        for (var child = index; child >= 0 && child < page.Count; child += step)
        {
            if (Seek(space.Get(page.ChildAt(child)), level - 1, key, step, out index) is { } leaf)
            {
                return leaf;
            }
        }

        return null;
    }

    /// <returns>The page's new right neighbor, if it was split.</returns>
    private Page? Set(Page page, int level, PageKey key, ReadOnlySpan<long> item)
    {
        var index = page.Floor(key, isLeaf: level == 0);
        if (level > 0)
        {
            return Set(space.Get(page.ChildAt(index)), level - 1, key, item) is { } right
                ? Insert(page, index + 1, [right.KeyAt(0).High, right.KeyAt(0).Low, right.Id])
                : null;
        }

        if (index >= 0 && page.KeyAt(index) == key)
        {
            item.CopyTo(page.Items(index, 1));
            page.IsDirty = true;
            return null;
        }

        Count++;
        return Insert(page, index + 1, item);
    }

    private Page? Insert(Page page, int index, ReadOnlySpan<long> item)
    {
        if (page.Count < page.Capacity)
        {
            page.Insert(index, item);
            return null;
        }

        // A split at the new item leaves full pages behind ascending keys.
        var kept = Math.Clamp(index, page.Count / 2, page.Count - 1);
        var right = space.Create(page.Width);
        right.Insert(0, page.Items(kept, page.Count - kept));
        page.Truncate(kept);
        if (index <= kept)
        {
            page.Insert(index, item);
        }
        else
        {
            right.Insert(index - kept, item);
        }

        return right;
    }

    private void Remove(Page page, int level, PageKey key)
    {
        var index = page.Floor(key, isLeaf: level == 0);
        if (level == 0)
        {
            if (index >= 0 && page.KeyAt(index) == key)
            {
                page.RemoveAt(index);
                Count--;
            }

            return;
        }

        var child = space.Get(page.ChildAt(index));
        Remove(child, level - 1, key);
        var isSparse = level == 1 && index > 0 && child.Count <= child.Capacity / 4;
        if (isSparse && space.Get(page.ChildAt(index - 1)) is var left && left.Count + child.Count < left.Capacity)
        {
            left.Insert(left.Count, child.Items(0, child.Count));
            child.Truncate(0);
        }

        if (child.Count == 0)
        {
            space.Free(child.Id);
            page.RemoveAt(index);
        }
    }

    private void Free(long id, int level)
    {
        try
        {
            var branch = level > 0 ? space.Get(id) : null;
            for (var index = 0; index < branch?.Count; index++)
            {
                Free(branch.ChildAt(index), level - 1);
            }
        }
        catch (IOException)
        {
            // The children of an unreadable page keep their place in the file until the node restarts.
        }

        space.Free(id);
    }
}
