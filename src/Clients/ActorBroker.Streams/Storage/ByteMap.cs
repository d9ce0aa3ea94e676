using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>
/// A hash map of bytes in shared pages, so that the garbage collector sees no object for each entry. An entry has a slot
/// number that is stable until it is removed. Spans are valid until the next write. Reads may run concurrently.
/// </summary>
internal sealed class ByteMap
{
    public const int EntryOverheadBytes = 40;
    private const int MinPageBytes = 1024;
    private const int MaxPageBytes = 256 * 1024;

    private readonly List<byte[]> pages = [];
    private readonly Stack<byte[]> sparePages = [];
    private readonly Stack<int> freeSlots = [];
    private Slot[] slots = new Slot[4];

    /// <summary>Each chain's first slot plus one, so that zero is an empty chain.</summary>
    private int[] buckets = new int[4];
    private byte[] page = [];
    private int pageUsed;
    private long liveBytes;
    private long garbageBytes;
    private SlotOrder? order;

    /// <summary>Gets the exclusive upper bound of the slots in use. Without removals, slots are in insertion order.</summary>
    public int SlotCount { get; private set; }

    public long Bytes => liveBytes + ((long)(SlotCount - freeSlots.Count) * EntryOverheadBytes);

    /// <summary>Gets the order of the entries that have a value. A map that is never scanned does not pay for it.</summary>
    public SlotOrder Order => Volatile.Read(ref order) ?? LazyInitializer.EnsureInitialized(ref order, () => new SlotOrder(this));

    /// <summary>Returns a key's slot, or -1.</summary>
    public int Find(ReadOnlySpan<byte> key) => SlotCount == 0 ? -1 : Find(key, HashOf(key));

    public bool HasValue(int slot) => slots[slot].ValueLength >= 0;

    public ReadOnlySpan<byte> KeyAt(int slot)
    {
        ref var entry = ref slots[slot];
        return new(entry.Page, entry.Offset, entry.KeyLength);
    }

    public OptionalBytes ValueAt(int slot)
    {
        ref var entry = ref slots[slot];
        return entry.ValueLength < 0
            ? default(OptionalBytes)
            : new ReadOnlySpan<byte>(entry.Page, entry.Offset + entry.KeyLength, entry.ValueLength);
    }

    public void Set(ReadOnlySpan<byte> key, OptionalBytes value) => SetAt(FindOrAdd(key, value.Bytes.Length), value);

    /// <summary>Returns a key's slot. A new entry has no value, but has room for one of the given length.</summary>
    public int FindOrAdd(ReadOnlySpan<byte> key, int valueLength)
    {
        var hash = HashOf(key);
        var slot = Find(key, hash);
        if (slot >= 0)
        {
            return slot;
        }

        if (!freeSlots.TryPop(out slot))
        {
            if (SlotCount == slots.Length)
            {
                Grow();
            }

            slot = SlotCount++;
        }

        slots[slot] = new Slot { Hash = hash, KeyLength = key.Length, ValueLength = -1 };
        Link(slot);
        Place(ref slots[slot], key, key.Length + valueLength);
        return slot;
    }

    public void SetAt(int slot, OptionalBytes value)
    {
        ref var entry = ref slots[slot];
        var length = entry.KeyLength + value.Bytes.Length;
        if (length > entry.Capacity || (value.HasValue && length < entry.Capacity / 4))
        {
            // Aggregates tend to keep growing.
            garbageBytes += entry.Capacity;
            Place(ref entry, KeyAt(slot), length + (length / 8));
        }

        if (value.HasValue && entry.ValueLength < 0)
        {
            order?.Add(slot);
        }
        else if (!value.HasValue && entry.ValueLength >= 0)
        {
            order?.Remove(slot);
        }

        value.Bytes.CopyTo(entry.Page.AsSpan(entry.Offset + entry.KeyLength));
        entry.ValueLength = value.EncodedLength;
        CompactIfSparse();
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (Find(key) is >= 0 and var slot)
        {
            SetAt(slot, default);
            Free(slot);
            CompactIfSparse();
        }
    }

    public void RemoveBefore(ReadOnlySpan<byte> key)
    {
        order?.RemoveBefore(key);
        for (var slot = 0; slot < SlotCount; slot++)
        {
            if (slots[slot].Page is not null && KeyAt(slot).SequenceCompareTo(key) < 0)
            {
                Free(slot);
            }
        }

        CompactIfSparse();
    }

    /// <summary>Removes all entries, and retains the pages that they used for the next ones.</summary>
    public void Clear()
    {
        foreach (ref var entry in slots.AsSpan(0, SlotCount))
        {
            BucketOf(entry.Hash) = 0;
            entry = default;
        }

        sparePages.Clear();
        pages.ForEach(sparePages.Push);
        pages.Clear();
        freeSlots.Clear();
        (SlotCount, page, pageUsed, liveBytes, garbageBytes, order) = (0, [], 0, 0, 0, null);
    }

    private static int HashOf(ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    private ref int BucketOf(int hash) => ref buckets[hash & (buckets.Length - 1)];

    private int Find(ReadOnlySpan<byte> key, int hash)
    {
        var slot = BucketOf(hash) - 1;
        while (slot >= 0 && (slots[slot].Hash != hash || !KeyAt(slot).SequenceEqual(key)))
        {
            slot = slots[slot].Next - 1;
        }

        return slot;
    }

    private void Link(int slot)
    {
        ref var bucket = ref BucketOf(slots[slot].Hash);
        (slots[slot].Next, bucket) = (bucket, slot + 1);
    }

    private void Free(int slot)
    {
        ref var entry = ref slots[slot];
        ref var link = ref BucketOf(entry.Hash);
        while (link != slot + 1)
        {
            link = ref slots[link - 1].Next;
        }

        link = entry.Next;
        liveBytes -= entry.Capacity;
        garbageBytes += entry.Capacity;
        entry = new Slot { ValueLength = -1 };
        freeSlots.Push(slot);
    }

    private void Grow()
    {
        Array.Resize(ref slots, 2 * slots.Length);

        // In a large map, each step along a chain is a cache miss.
        buckets = new int[2 * slots.Length];
        for (var slot = 0; slot < SlotCount; slot++)
        {
            Link(slot);
        }
    }

    private void Place(ref Slot entry, ReadOnlySpan<byte> content, int capacity)
    {
        if (capacity > page.Length - pageUsed)
        {
            page = sparePages.TryPop(out var spare) && spare.Length >= capacity
                ? spare
                : GC.AllocateUninitializedArray<byte>(Math.Max(capacity, (int)Math.Clamp(liveBytes, MinPageBytes, MaxPageBytes)));
            pageUsed = 0;
            pages.Add(page);
        }

        content.CopyTo(page.AsSpan(pageUsed));
        liveBytes += capacity - entry.Capacity;
        (entry.Page, entry.Offset, entry.Capacity) = (page, pageUsed, capacity);
        pageUsed += capacity;
    }

    private void CompactIfSparse()
    {
        // The garbage must pay for both the copy and the visit to each slot.
        if (garbageBytes <= liveBytes + SlotCount + MinPageBytes)
        {
            return;
        }

        pages.Clear();
        (page, pageUsed, garbageBytes) = ([], 0, 0);
        foreach (ref var entry in slots.AsSpan(0, SlotCount))
        {
            if (entry.Page is not null)
            {
                Place(ref entry, entry.Page.AsSpan(entry.Offset, entry.Capacity), entry.Capacity);
            }
        }
    }

    private record struct Slot(byte[]? Page, int Offset, int Capacity, int KeyLength, int ValueLength, int Hash)
    {
        public int Next;
    }
}
